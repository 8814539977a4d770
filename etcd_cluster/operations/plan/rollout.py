"""Plans the steps for a cluster whose members were recorded as healthy before. Pure, and total."""

from statistics import mode

from etcd_cluster.operations.plan import downgrade, refusals
from etcd_cluster.operations.plan.down_members import (
    can_start,
    down_and_outdated,
    lacks_quorum,
    members_to_renew,
    plan_owner_repair,
    plan_start_outdated,
    refuse_alarms,
)
from etcd_cluster.operations.plan.join import refuse_moved, refuse_renamed
from etcd_cluster.operations.plan.lost_quorum import (
    refuse_minority,
    refuse_unreachable,
    restore_ways,
)
from etcd_cluster.operations.plan.membership import plan_membership
from etcd_cluster.operations.plan.pausing import split_restarts
from etcd_cluster.operations.plan.steps import (
    DisarmAlarms,
    MoveLeader,
    Pause,
    Plan,
    RecordMembers,
    Refusal,
    RenewCertificates,
    Roll,
    Start,
    Step,
    WaitHealthy,
)
from etcd_cluster.operations.plan.upgrade import first_of_minor, refuse_release
from etcd_cluster.operations.state import alarms
from etcd_cluster.operations.state.causes import damage_cause, failure_cause
from etcd_cluster.operations.state.desired import Desired, DesiredMember
from etcd_cluster.operations.state.health import (
    has_unrecorded_revision,
    health_issues,
    is_outdated,
    is_restart_needed,
    issue_of,
)
from etcd_cluster.operations.state.member_list import former_cluster_ids, has_new_cluster_id
from etcd_cluster.operations.state.observed import Observation, ObservedHost

MAX_ENTRIES_BEHIND = 1000  # log entries that a new leader may be behind the newest member; it applies them within moments


def plan_rollout(seen: Observation, desired: Desired) -> Plan | Refusal:
    """The steps from the running cluster to the desired one; none if they are the same."""
    wrong = (
        _wrong_identity(seen, desired)
        or refuse_renamed(seen, desired)
        or refuse_moved(seen, desired)
    )
    if refusal := wrong or refuse_release(seen, desired):
        return refusal
    idle = tuple(
        w.name for w in desired.members if w.name in seen.reached and can_start(seen, desired, w)
    )
    if (
        starts := (Start(members=idle, reason="not running"),)
        if idle
        else plan_owner_repair(seen, desired)
    ):
        return (*starts, *(_after(seen, desired) if idle else ()))
    down = down_and_outdated(seen, desired)
    if (expired := members_to_renew(seen, desired)) and not plan_start_outdated(seen, down):
        return (RenewCertificates(members=expired, reason="clients reject the current ones"),)
    changes = plan_membership(seen, desired)
    if changes:
        alarm = refuse_alarms(seen, desired) if seen.entries else None
        return (
            (plan_start_outdated(seen, down) or alarm or changes)
            if isinstance(changes, Refusal)
            else changes
        )
    # A single member that is down is rolled, with a health check. If several are down, none can become healthy before
    # the others are back.
    if (seen.entries is None or len(down) > 1) and (steps := plan_start_outdated(seen, down)):
        return (*steps, *_after(seen, desired))
    return (
        _unfit(seen, desired)
        or _restored(seen, desired)
        or _after(seen, desired)
        or _disarmed(seen, desired)
    )


def _wrong_identity(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal if hosts have files of different clusters: no member is started with such files."""
    [cluster_id, *others] = seen.cluster_ids
    recorded = {host.identity.cluster_id for host in seen.hosts if host.identity}
    if others or cluster_id != desired.restored_cluster:
        if others or len(recorded) > 1:
            return _two_clusters(seen, desired)
        if unknown := {*recorded, desired.known_cluster} - {
            cluster_id,
            "",
            *former_cluster_ids(seen),
        }:
            return refusals.other_cluster(cluster_id, refusals.comma_list(unknown))
    [token, *_] = [host.identity.token for host in seen.hosts if host.identity]
    if strange := [
        host.name for host in seen.hosts if host.has_member_files and host.token != token
    ]:
        return refusals.other_bootstrap(strange)
    return None


def _two_clusters(seen: Observation, desired: Desired) -> Refusal:
    clusters = {host.name: _cluster(host) for host in seen.hosts if _cluster(host)}
    ours = (
        desired.known_cluster
        if desired.known_cluster in clusters.values()
        else mode(clusters.values())
    )
    others = [name for name, cluster in clusters.items() if cluster != ours]
    return refusals.two_clusters(
        (f"{name} to {cluster}" for name, cluster in clusters.items()), others
    )


def _cluster(host: ObservedHost) -> str:
    source = host.identity or host.status
    reported = (
        f" (etcd reports {host.status.cluster_id})"
        if host.status and has_new_cluster_id(host)
        else ""
    )
    return f"{source.cluster_id}{reported}" if source else ""


def _restored(seen: Observation, desired: Desired) -> Plan:
    """Records the new IDs of members that were restored from a snapshot, before any member changes."""
    names = tuple(target.name for target in desired.members)
    restored = any(map(has_new_cluster_id, seen.hosts))
    return (RecordMembers(members=names, reason="restored from a snapshot"),) if restored else ()


def _unfit(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal if no step can repair the cluster, after all members that can start were started."""
    if (
        refusal := refuse_unreachable(seen, desired)
        or refuse_minority(seen, desired)
        or refuse_alarms(seen, desired)
    ):
        return refusal
    changed = [target.name for target in desired.members if is_outdated(seen[target.name], target)]
    size = len(desired.members)
    alone = size == 1 and not (seen.entries is None and any(host.status for host in seen.hosts))
    if changed and not alone and lacks_quorum(seen, desired):
        return refusals.no_quorum(size, health_issues(seen, desired), restore_ways(seen, desired))
    # Another revision may be able to read the data, for example after a downgrade that was not finished.
    unchanged = [host for host in seen.hosts if host.name not in changed]
    if damaged := [
        issue_of(host, found) for host in unchanged if (found := damage_cause(host, seen))
    ]:
        return refusals.needs_repair(damaged, restore_ways(seen, desired))
    return None


def _after(seen: Observation, desired: Desired) -> Plan:
    """All steps after the members were started."""
    names = tuple(target.name for target in desired.members)
    unhealthy = {issue.member for issue in health_issues(seen, desired)}
    reached = [target for target in desired.members if target.name in seen.reached]
    unwritten = [
        w.name
        for w in reached
        if seen[w.name].identity is None
        or (i := seen[w.name].initial) is None
        or i.state != "existing"
    ]
    late = [target for target in reached if has_unrecorded_revision(seen[target.name], target)]
    # An interrupted run left these members unhealthy on a new revision. Only the step Roll can roll them back.
    cut = [target for target in late if target.name in unhealthy and seen[target.name].last_good]
    changed, paused = _turns(
        seen,
        desired,
        [target for target in reached if is_outdated(seen[target.name], target)],
        unhealthy,
    )
    # The user may have removed the cause since the last attempt. Only a start shows this.
    failing = [
        target
        for target in reached
        if failure_cause(seen[target.name]) and target not in (*cut, *changed)
    ]
    failing = [target for target in failing if target.name not in paused]
    waiting = unhealthy - {target.name for target in (*cut, *changed, *failing)}
    steps: list[Step] = []
    if waiting:
        steps.append(
            WaitHealthy(members=names, reason=f"not healthy yet: {', '.join(sorted(waiting))}")
        )
    steps += downgrade.steps_before_restarts(seen, desired, unhealthy)
    order = _in_order(seen, [*cut, *changed, *failing], unhealthy)
    # Members are recorded only if all are healthy, so the unhealthy ones are rolled before that.
    steps += _roll(seen, [target for target in order if target.name in unhealthy], unhealthy)
    if unwritten:
        steps.append(
            RecordMembers(members=names, reason=f"not recorded yet: {', '.join(unwritten)}")
        )
    steps += _roll(seen, [target for target in order if target.name not in unhealthy], unhealthy)
    if late and not unwritten and late != cut:
        pending = ", ".join(target.name for target in late if target not in cut)
        steps.append(
            RecordMembers(members=names, reason=f"new revision not recorded yet: {pending}")
        )
    if paused:
        steps.append(Pause(members=tuple(paused)))
    elif changed:
        steps += downgrade.steps_after_restarts(seen, desired)
    return tuple(steps)


def _disarmed(seen: Observation, desired: Desired) -> Plan:
    """The last step, after all members run with the desired quota. Until then, etcd accepts no writes."""
    names = tuple(target.name for target in desired.members)
    ended = alarms.ended_alarms(seen, desired)
    return (
        (DisarmAlarms(members=names, reason=f"the causes have ended: {'; '.join(ended)}"),)
        if ended
        else ()
    )


def _in_order(
    seen: Observation, changed: list[DesiredMember], unhealthy: set[str]
) -> list[DesiredMember]:
    """Unhealthy members first, then followers, the leader last."""
    return sorted(
        changed,
        key=lambda target: (target.name not in unhealthy, seen[target.name].is_leader, target.name),
    )


def _turns(
    seen: Observation, desired: Desired, changed: list[DesiredMember], unhealthy: set[str]
) -> tuple[list[DesiredMember], list[str]]:
    """The members that switch their revision now, and the names of those that wait for `pause_after`."""
    again = [
        target
        for target in _in_order(seen, changed, unhealthy)
        if _again(seen[target.name], target)
    ]
    paused = split_restarts(desired, again)[1]
    return [target for target in changed if target not in paused], sorted(
        target.name for target in paused
    )


def _again(host: ObservedHost, target: DesiredMember) -> bool:
    """Whether the member restarts when it switches to the desired revision."""
    return is_restart_needed(host, target) or not host.unit.started or host.status is None


def _roll(seen: Observation, order: list[DesiredMember], unhealthy: set[str]) -> Plan:
    """Rolls one member at a time. Before the leader restarts, leadership moves to another member."""
    steps: list[Step] = []
    for target in order:
        host = seen[target.name]
        again = _again(host, target)
        successor = new_leader(seen, target.name, unhealthy)
        if again and host.is_leader and successor:
            steps.append(MoveLeader(members=(target.name, successor)))
        reason = "unhealthy" if target.name in unhealthy else ""
        first = first_of_minor(seen, target) if target is order[0] else ""
        steps.append(
            Roll(members=(target.name,), reason=reason, restarted=again, first_of_minor=first)
        )
    return tuple(steps)


def new_leader(seen: Observation, name: str, unhealthy: set[str]) -> str | None:
    """The first healthy other member that is not behind. Hosts are not read at the same instant."""
    others = {
        h.name: h.status
        for h in seen.hosts
        if h.status and h.name != name and h.name not in unhealthy
    }
    newest = max((status.applied for status in others.values()), default=0)
    return min(
        (
            other
            for other, status in others.items()
            if status.applied >= newest - MAX_ENTRIES_BEHIND
        ),
        default=None,
    )
