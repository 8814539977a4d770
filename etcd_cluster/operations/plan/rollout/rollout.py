"""Plans the steps for a cluster with recorded members. Pure, with a result for every input."""

from collections.abc import Collection, Iterable

from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.operations.plan import refusals
from etcd_cluster.operations.plan.alarms import (
    plan_disarm,
    refuse_alarms,
    refuse_pause_in_alarm,
    refuse_small_quota,
)
from etcd_cluster.operations.plan.lost_quorum import restore_ways
from etcd_cluster.operations.plan.members.join import JoinRule, refuse_moved, refuse_renamed
from etcd_cluster.operations.plan.members.membership import plan_membership, refuse_minority
from etcd_cluster.operations.plan.members.rebuild import (
    plan_rebuilds,
    refuse_rebuild_of_only_member,
)
from etcd_cluster.operations.plan.ownership import refuse_wrong_identity
from etcd_cluster.operations.plan.questions import (
    has_healthy_majority,
    members_in_firewalls,
    names_of,
    outdated_members,
    reached_members,
    unhealthy_members,
)
from etcd_cluster.operations.plan.rollout import downgrade
from etcd_cluster.operations.plan.rollout.down_members import (
    can_start,
    down_and_outdated,
    members_to_renew,
    plan_frozen_restart,
    plan_owner_repair,
    plan_start_outdated,
)
from etcd_cluster.operations.plan.rollout.pausing import paused_members
from etcd_cluster.operations.plan.rollout.upgrade import first_of_minor, refuse_release
from etcd_cluster.operations.plan.steps import (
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
from etcd_cluster.operations.plan.unreachable import can_leave_out, refuse_unreachable
from etcd_cluster.operations.state.causes import damage_cause, failure_cause, read_only_cause
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import (
    has_unrecorded_file_set,
    health_issues,
    is_restart_needed,
    issue_of,
)
from etcd_cluster.operations.state.links import unlinked_members
from etcd_cluster.operations.state.member_list import has_new_cluster_id, without_unreachable
from etcd_cluster.operations.state.observed import Observation, ObservedHost

# How many log entries a new leader may lag behind the newest member. It applies them quickly.
MAX_ENTRIES_BEHIND = 1000


def plan_rollout(seen: Observation, desired: Desired, rule: JoinRule) -> Plan | Refusal:
    """Plan the steps from the running cluster to the desired one; none if they match."""
    planned = _plan_changes(seen, desired, rule)
    if isinstance(planned, Refusal) or seen.unreachable:
        return planned
    return (*planned, *plan_rebuilds(seen, desired))


def _plan_changes(seen: Observation, desired: Desired, rule: JoinRule) -> Plan | Refusal:
    refusal = (
        refuse_wrong_identity(seen, desired)
        or refuse_renamed(seen, desired)
        or refuse_moved(seen, desired)
        or refuse_release(seen, desired)
        or refuse_rebuild_of_only_member(seen, desired)
        or refuse_small_quota(seen, desired)
    )
    if refusal:
        return refusal

    if restart := plan_frozen_restart(seen, desired):
        return (*restart, *_plan_file_sets(seen, desired))
    reached = reached_members(seen, desired)
    if stopped := names_of(target for target in reached if can_start(seen, desired, target)):
        return (Start(members=stopped, reason="not running"), *_plan_file_sets(seen, desired))
    if repair := plan_owner_repair(seen, desired):
        return repair

    down = down_and_outdated(seen, desired)
    start_down = plan_start_outdated(seen, down)
    expired = members_to_renew(seen, desired)
    if expired and not start_down:
        return (RenewCertificates(members=expired, reason="clients reject the current ones"),)

    membership = plan_membership(seen, desired, rule)
    if isinstance(membership, Refusal):
        alarm = refuse_alarms(seen, desired) if seen.member_list else None
        return start_down or alarm or _plan_rollbacks(seen, desired) or membership
    if membership:
        return membership

    # A single member that is down is rolled, with a health check, unless it waits in a pause.
    # If several are down, none can become healthy before the others are back.
    is_rolled = len(down) == 1 and not _paused_members(seen, desired).issuperset(down)
    if start_down and not (seen.has_quorum and is_rolled):
        return (*start_down, *_plan_file_sets(seen, desired))

    # All members that can start were started. No step repairs what is refused here.
    if unreachable := refuse_unreachable(seen, desired):
        return _plan_without_unreachable(seen, desired, unreachable)
    return (
        _refuse_read_only(seen, desired)
        or refuse_minority(seen, desired)
        or refuse_alarms(seen, desired)
        or _refuse_change_without_quorum(seen, desired)
        or refuse_pause_in_alarm(seen, desired, _paused_members(seen, desired))
        # Another file set may read the data, for example after a downgrade that was not finished.
        or refuse_damaged(seen, desired, besides=outdated_members(seen, desired))
        or _plan_new_ids(seen, desired)
        or _plan_file_sets(seen, desired)
        or plan_disarm(seen, desired)
    )


def _plan_without_unreachable(
    seen: Observation, desired: Desired, refusal: Refusal
) -> Plan | Refusal:
    """Plan for the reachable members if none has to stop. Otherwise return the refusal."""
    is_recorded = all(map(_is_recorded, seen.hosts)) and not _plan_new_ids(seen, desired)
    if not is_recorded or not can_leave_out(seen, desired) or plan_rebuilds(seen, desired):
        return refusal
    others = copy_with(without_unreachable(seen, desired), pause_after=0)
    # Members are recorded only when all of them are healthy.
    steps = tuple(
        one for one in _plan_file_sets(seen, others) if not isinstance(one, RecordMembers)
    )
    disarm = plan_disarm(seen, others)
    may_restart = desired.may_interrupt and bool(disarm)
    if all(_can_go_on(step, may_restart=may_restart) for step in steps):
        return steps or disarm
    problem = f"the change waits, because it restarts members and {refusal.problem}"
    return copy_with(refusal, problem=problem)


def _can_go_on(step: Step, *, may_restart: bool) -> bool:
    if isinstance(step, Roll):
        return may_restart or not step.restarted
    return isinstance(step, MoveLeader)


def _refuse_change_without_quorum(seen: Observation, desired: Desired) -> Refusal | None:
    if not outdated_members(seen, desired):
        return None
    size = len(desired.members)
    # If the only configured member answers without quorum, the cluster has more members.
    answers_without_quorum = bool(seen.statuses) and not seen.has_quorum
    has_peers = answers_without_quorum or len(members_in_firewalls(seen)) > 1
    is_alone = size == 1 and not has_peers
    if is_alone or has_healthy_majority(seen, desired):
        return None
    return refusals.no_quorum(size, health_issues(seen, desired), restore_ways(seen, desired))


def refuse_damaged(
    seen: Observation, desired: Desired, besides: Collection[str] = ()
) -> Refusal | None:
    """Return a refusal if a member that is not in `besides` has damaged data."""
    issues = []
    for host in seen.hosts:
        cause = damage_cause(host, seen)
        if cause and host.name not in besides:
            issues.append(issue_of(host, cause))
    return refusals.needs_repair(issues, restore_ways(seen, desired)) if issues else None


def _refuse_read_only(seen: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if a member is down on a read-only host, which no step can change."""
    issues = [issue_of(host, cause) for host in seen.hosts if (cause := read_only_cause(host))]
    return refusals.needs_repair(issues, restore_ways(seen, desired)) if issues else None


def _plan_new_ids(seen: Observation, desired: Desired) -> Plan:
    """Plan to record the new IDs of members that were restored from a snapshot."""
    if any(map(has_new_cluster_id, seen.hosts)):
        return (RecordMembers(members=desired.names, reason="restored from a snapshot"),)
    return ()


def _plan_file_sets(seen: Observation, desired: Desired) -> Plan:
    """Plan the steps that leave all started members healthy and on the desired file set."""
    all_members = desired.names
    reached = names_of(reached_members(seen, desired))
    unhealthy = unhealthy_members(seen, desired)
    outdated = set(outdated_members(seen, desired))
    paused = _paused_members(seen, desired)
    switching = outdated - paused
    unrecorded = [
        name for name in reached if has_unrecorded_file_set(seen[name], desired.target(name))
    ]
    interrupted = _interrupted_members(seen, desired, unhealthy)
    # The user may have removed the cause since the last attempt. Only a start shows this.
    failing = {name for name in reached if failure_cause(seen[name])} - paused
    rolled = switching | interrupted | failing

    steps: list[Step] = []
    if starting := unhealthy - rolled:
        reason = f"not healthy yet: {refusals.comma_list(starting)}"
        steps.append(WaitHealthy(members=all_members, reason=reason))
    steps += downgrade.steps_before_restarts(seen, desired, unhealthy)
    # Members are recorded only if all are healthy, so the unhealthy ones are rolled before that.
    steps += _roll_steps(seen, desired, rolled & unhealthy, unhealthy)
    new_members = [name for name in reached if not _is_recorded(seen[name])]
    if new_members:
        reason = f"not recorded yet: {', '.join(new_members)}"
        steps.append(RecordMembers(members=all_members, reason=reason))
    steps += _roll_steps(seen, desired, rolled - unhealthy, unhealthy)
    pending = [name for name in unrecorded if name not in interrupted]
    if pending and not new_members:
        reason = f"new revision not recorded yet: {', '.join(pending)}"
        steps.append(RecordMembers(members=all_members, reason=reason))
    if paused:
        steps.append(Pause(members=tuple(sorted(paused))))
    elif switching:
        steps += downgrade.steps_after_restarts(seen, desired)
    return tuple(steps)


def _interrupted_members(seen: Observation, desired: Desired, among: Collection[str]) -> set[str]:
    """Return the members left on a new file set by an interrupted run. Only Roll reverts them."""
    targets = [target for target in reached_members(seen, desired) if target.name in among]
    hosts = [seen[one.name] for one in targets if has_unrecorded_file_set(seen[one.name], one)]
    return {host.name for host in hosts if host.last_good}


def _plan_rollbacks(seen: Observation, desired: Desired) -> Plan:
    """Plan Roll steps for members that keep failing after an interrupted change.

    A membership change waits for healthy members, so this repair must not wait for that change.
    """
    failing = [
        host.name for host in seen.hosts if host.unit.has_failed and not damage_cause(host, seen)
    ]
    members = _interrupted_members(seen, desired, failing) if seen.has_quorum else set()
    return _roll_steps(seen, desired, [name for name in members if seen[name].data], members)


def _is_recorded(host: ObservedHost) -> bool:
    """Return whether the RecordMembers step has written both of its files on this host."""
    is_existing = host.initial is not None and host.initial.state == "existing"
    return host.identity is not None and is_existing


def _paused_members(seen: Observation, desired: Desired) -> set[str]:
    order = restart_order(seen, outdated_members(seen, desired), unhealthy_members(seen, desired))
    restarts = [name for name in order if _needs_restart(seen, desired, name)]
    return paused_members(desired, restarts)


def _needs_restart(seen: Observation, desired: Desired, name: str) -> bool:
    """Return whether the member must restart to switch to the desired file set."""
    host = seen[name]
    if not host.unit.is_started or host.status is None:
        return True
    return is_restart_needed(host, desired.target(name))


def _roll_steps(
    seen: Observation, desired: Desired, names: Iterable[str], unhealthy: Collection[str]
) -> Plan:
    """Plan to roll these members one at a time, moving leadership before the leader restarts."""
    order = restart_order(seen, names, unhealthy)
    steps: list[Step] = []
    for name in order:
        restarts = _needs_restart(seen, desired, name)
        if restarts:
            steps += plan_leader_move(seen, name, unhealthy)
        reason = "unhealthy" if name in unhealthy else ""
        new_minor = first_of_minor(seen, desired.target(name)) if name == order[0] else ""
        steps.append(
            Roll(members=(name,), reason=reason, restarted=restarts, first_of_minor=new_minor)
        )
    return tuple(steps)


def restart_order(seen: Observation, names: Iterable[str], unhealthy: Collection[str]) -> list[str]:
    """Sort the members for a restart: unhealthy ones first, then followers, then the leader."""
    return sorted(names, key=lambda name: (name not in unhealthy, seen[name].is_leader, name))


def plan_leader_move(seen: Observation, name: str, unhealthy: Collection[str]) -> Plan:
    """Plan to move leadership away from this member, if it leads and has a successor."""
    if not seen[name].is_leader:
        return ()
    successor = new_leader(seen, name, unhealthy)
    return (MoveLeader(members=(name, successor)),) if successor else ()


def new_leader(seen: Observation, name: str, unhealthy: Collection[str]) -> str | None:
    """Return the first other healthy member that has no broken link and is not lagging.

    A small lag is tolerated, because the hosts are not read at the same instant.
    """
    healthy = seen.statuses.keys() - {name, *unhealthy}
    candidates = [other for other in healthy if not unlinked_members(seen, other)]
    applied = {other: seen.statuses[other].applied for other in candidates}
    least = max(applied.values(), default=0) - MAX_ENTRIES_BEHIND
    return min((other for other in candidates if applied[other] >= least), default=None)
