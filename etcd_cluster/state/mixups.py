"""Recognizes SSH settings of one member that lead to the host of another member. Pure.

This happens when forwarded ports change. Both hosts can be healthy, so the fix changes neither.
"""

from collections.abc import Collection, Iterable

from etcd_cluster.advice.actions import UP, ByHand
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.observed import Unreachable


def owner_of_key(host_key: str, member: DesiredMember, members: Iterable[DesiredMember]) -> str:
    """Return the name of another member that has this SSH host key, or an empty string.

    A member with the same address as `member` is skipped: it is the same member under another name.
    """
    for other in members:
        is_other = other.name != member.name and other.address != member.address
        if is_other and other.host.host_key.split()[:2] == host_key.split()[:2]:
            return other.name
    return ""


def owner_of_addresses(addresses: Collection[str], name: str, desired: Desired) -> str:
    """Return the member that owns one of a host's IP `addresses`; "" if `name` or nobody does."""
    if desired.target(name).address in addresses:
        return ""
    members = (*desired.members, *desired.departed)
    return next((other.name for other in members if other.address in addresses), "")


def mixed_up_host(name: str, owner: str) -> Unreachable:
    """Return an Unreachable entry for a member whose SSH settings lead to the host of `owner`."""
    reason = f"the SSH settings of {name} lead to the host of {owner}"
    return Unreachable(name=name, reason=reason, refused=True, host_of=owner)


def mixup_fix(names: Iterable[str]) -> Fix:
    """Return the fix for members whose SSH settings lead to another member's host."""
    members = tuple(sorted(names))
    keys = "`address`, `ssh_address`, `port` and `host_key`"
    text = f"correct {keys} of {', '.join(members)}, so that each member has its own host"
    correct = ByHand(task="correct_addresses", text=text, members=members)
    note = "If one host is a clone of another, give it new SSH host keys first."
    return (fix_option(correct, UP, note=note),)
