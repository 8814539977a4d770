"""Refuses to change hosts that belong to another cluster. Pure."""

from etcd_cluster.operations.plan import refusals
from etcd_cluster.operations.plan.lost_quorum import newest_member
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.causes import mount_cause
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import issue_of
from etcd_cluster.operations.state.member_list import unrestored_hosts
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.unreachable import fix_before_new_cluster


def refuse_hosts(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal if a host belongs to another cluster, or if this cannot be read."""
    return refuse_foreign(seen, desired) or refuse_former_data(seen) or refuse_unmounted(seen)


def refuse_foreign(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal if another stack bootstrapped the cluster of a host."""
    foreign = seen.foreign(desired.token_prefix, desired.known_cluster, desired.restored_cluster)
    if not foreign:
        return None
    theirs = Observation(hosts=tuple(seen[name] for name in foreign))
    source = theirs.reached.get(newest_member(theirs))
    move = refusals.into_new_stack(
        foreign, source, desired.stack, has_backups=theirs.backups is not None
    )
    return refusals.foreign_cluster(
        foreign, fix_before_new_cluster(seen, desired) or (move,), _left_out(theirs, desired)
    )


def _left_out(theirs: Observation, desired: Desired) -> tuple[str, ...]:
    """The members of the other cluster that are not configured. If all its hosts were found, only names differ."""
    members = {name for host in theirs.hosts for name in host.peers}
    if len(members) <= len(theirs.hosts):
        return ()
    return tuple(sorted(members - {target.name for target in desired.members}))


def refuse_former_data(seen: Observation) -> Refusal | None:
    """The refusal if a host that was lost during a restore has returned with its former data."""
    left = unrestored_hosts(seen)
    return refusals.data_from_before_restore(left) if left else None


def refuse_unmounted(seen: Observation) -> Refusal | None:
    """The refusal if the identity of a member can be on a disk that is not mounted. Its host only looks empty."""
    hidden = [
        issue_of(host, found)
        for host in seen.hosts
        if not host.identity and (found := mount_cause(host))
    ]
    return refusals.needs_repair(hidden) if hidden else None
