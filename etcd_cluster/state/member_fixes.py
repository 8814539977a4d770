"""The fixes for a member whose removal or replacement is refused or fails. Pure."""

from collections.abc import Iterable

from etcd_cluster.advice.actions import ByHand, Command, RevertKeys, SetKey
from etcd_cluster.advice.fixes import FixOption, fix_option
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


def find_cause_option(stack: str) -> FixOption:
    """Return the fix option of a command that has read too few hosts to name a cause."""
    status = Command(arguments=("status",), stack=stack)
    return fix_option(status, note="It shows why a member is not healthy, and the fix.")


def set_back_action(member: DesiredMember) -> RevertKeys:
    """Return the configuration edit that reverts a member to the machine described in `member`."""
    key = ("members", member.name)
    if member.data_volume:
        return RevertKeys(keys=(key, ("image",), ("machine",)))
    address = SetKey(key=(*key, "address"), value=member.address)
    host_key = SetKey(key=(*key, "host_key"), value=member.host.host_key)
    return RevertKeys(keys=(key,), values=(address, host_key))
