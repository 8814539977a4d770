"""Pauses a change after its first members, until `pause_after` is raised or removed. Pure."""

from collections.abc import Sequence

from etcd_cluster.operations.state.desired import Desired, DesiredMember


def split_restarts(
    desired: Desired, restarts: Sequence[DesiredMember]
) -> tuple[list[DesiredMember], list[DesiredMember]]:
    """Splits `restarts` into members that restart now and members that wait for `pause_after`. Keeps their order.

    If a majority runs the desired revision, no member waits. So a pause never delays a return to the former revision.
    """
    size = len(desired.members)
    changed = size - len(restarts)
    if not desired.pause_after or changed > size // 2:
        return list(restarts), []
    room = max(0, desired.pause_after - changed)
    return list(restarts[:room]), list(restarts[room:])
