"""Pauses a change after its first members, until `pause_after` is increased or removed. Pure."""

from collections.abc import Sequence

from etcd_cluster.plan.questions import quorum_of
from etcd_cluster.state.desired import Desired


def paused_members(desired: Desired, restarts: Sequence[str]) -> set[str]:
    """Return the members in `restarts` that must wait because of the setting `pause_after`.

    `restarts` lists, in order, the members that still need a change. `pause_after` is the number of
    members that get it before the rollout pauses. No member waits if a majority already has the
    desired configuration, so undoing a paused change is never paused itself.
    """
    size = len(desired.members)
    changed = size - len(restarts)
    if not desired.pause_after or changed >= quorum_of(size):
        return set()
    allowed = max(0, desired.pause_after - changed)
    return set(restarts[allowed:])
