"""The actions that undo the removal or replacement of a member in the configuration. Pure."""

from collections.abc import Iterable

from etcd_cluster.advice.actions import ByHand, RevertKeys, SetKey
from etcd_cluster.state.desired import Desired, DesiredMember


def add_again_action(members: Iterable[str], desired: Desired) -> ByHand:
    """Return the manual task of adding these removed members back to the configuration."""
    names = tuple(sorted(members))
    text = f"add {', '.join(names)} to the configuration again"
    values = [_values_text(member) for member in desired.departed if member.name in names]
    if values:
        text += f" ({'; '.join(values)})"
    return ByHand(task="add_former_members", text=text, members=names)


def _values_text(member: DesiredMember) -> str:
    text = f"{member.name} with the address {member.address}"
    if member.rebuild:
        text += f", rebuild {member.rebuild}"
    return text if member.data_volume else f'{text} and the host_key "{member.host.host_key}"'


def set_back_action(member: DesiredMember) -> RevertKeys:
    """Return the configuration edit that reverts a member to the machine described in `member`."""
    key = ("members", member.name)
    if member.data_volume:
        return RevertKeys(keys=(key, ("image",), ("machine",)))
    address = SetKey(key=(*key, "address"), value=member.address)
    host_key = SetKey(key=(*key, "host_key"), value=member.host.host_key)
    return RevertKeys(keys=(key,), values=(address, host_key))
