"""Pauses a change after its first members, until `pause_after` is increased or removed. Pure."""

from collections.abc import Sequence

from etcd_cluster.plan.questions import quorum_of
from etcd_cluster.state.desired import Desired


def paused_members(desired: Desired, restarts: Sequence[str]) -> set[str]:
    """Return the members that `pause_after` holds back, out of the ordered `restarts`.

    If a majority runs the desired file set, no member waits.
    So a pause never delays a return to the previous file set.
    """
    size = len(desired.members)
    changed = size - len(restarts)
    if not desired.pause_after or changed >= quorum_of(size):
        return set()
    allowed = max(0, desired.pause_after - changed)
    return set(restarts[allowed:])
