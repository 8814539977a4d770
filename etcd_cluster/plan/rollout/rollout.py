"""Plans the steps for a cluster with recorded members. Pure, with a result for every input."""

from collections.abc import Collection, Iterable

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan import refusals
from etcd_cluster.plan.alarms import plan_disarm, refuse_alarms, refuse_small_quota
from etcd_cluster.plan.lost_quorum import restore_options
from etcd_cluster.plan.members.join import JoinRule, plan_moved, refuse_renamed
from etcd_cluster.plan.members.membership import plan_membership, refuse_minority
from etcd_cluster.plan.members.rebuild import plan_rebuilds, refuse_rebuild_of_only_member
from etcd_cluster.plan.members.room import refuse_full_disks
from etcd_cluster.plan.ownership import refuse_wrong_identity
from etcd_cluster.plan.questions import (
    has_healthy_majority,
    members_in_firewalls,
    names_of,
    outdated_members,
    reached_members,
    unhealthy_members,
)
from etcd_cluster.plan.rollout import downgrade
from etcd_cluster.plan.rollout.down_members import (
    can_start,
    down_and_outdated,
    plan_frozen_restart,
    plan_owner_repair,
    plan_renewal,
    plan_start_outdated,
)
from etcd_cluster.plan.rollout.upgrade import first_of_minor, refuse_other_minor, refuse_release
from etcd_cluster.plan.steps import (
    MoveLeader,
    Plan,
    RecordMembers,
    Refusal,
    Roll,
    Start,
    Step,
    WaitHealthy,
)
from etcd_cluster.plan.unreachable import can_skip_unreachable, refuse_unreachable
from etcd_cluster.state.causes import damage_cause, failure_cause, read_only_cause
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import (
    has_unrecorded_file_set,
    health_issues,
    is_restart_needed,
    issue_of,
)
from etcd_cluster.state.links import unlinked_members
from etcd_cluster.state.member_list import has_new_cluster_id, without_unreachable
from etcd_cluster.state.observed import Observation, ObservedHost

# How many log entries a new leader may lag behind the newest member. It applies them quickly.
MAX_ENTRIES_BEHIND = 1000


def plan_rollout(observation: Observation, desired: Desired, rule: JoinRule) -> Plan | Refusal:
    """Plan the steps that make an existing cluster match `desired`, or refuse.

    `rule` is an additional check that can refuse the join of a member.
    """
    planned = _plan_changes(observation, desired, rule)
    if isinstance(planned, Refusal) or observation.unreachable:
        return planned
    rebuilds = plan_rebuilds(observation, desired)
    rebuilt = {step.members[0] for step in rebuilds}
    # During a pause, no other member may run the minor version with which this one would join.
    lone = (refuse_other_minor(observation, desired, name) for name in rebuilt if desired.waiting)
    refusal = refuse_full_disks(observation, rebuilt) or next(filter(None, lone), None)
    return refusal or (*planned, *rebuilds)


def _plan_changes(observation: Observation, desired: Desired, rule: JoinRule) -> Plan | Refusal:
    first = (
        refuse_wrong_identity(observation, desired)
        or refuse_renamed(observation, desired)
        or plan_moved(observation, desired)
        or refuse_release(observation, desired)
        or refuse_rebuild_of_only_member(observation, desired)
        or refuse_small_quota(observation, desired)
    )
    if first:
        return first

    if restart := plan_frozen_restart(observation, desired):
        return (*restart, *_plan_file_sets(observation, desired))
    reached = reached_members(observation, desired)
    if stopped := names_of(target for target in reached if can_start(observation, desired, target)):
        return (
            Start(members=stopped, reason="not running"),
            *_plan_file_sets(observation, desired),
        )
    if repair := plan_owner_repair(observation, desired):
        return repair

    down = down_and_outdated(observation, desired)
    start_down = plan_start_outdated(observation, desired, down)
    if not start_down and (renewal := plan_renewal(observation, desired)):
        return renewal

    membership = plan_membership(observation, desired, rule)
    if isinstance(membership, Refusal):
        alarm = refuse_alarms(observation, desired) if observation.member_list else None
        return start_down or alarm or _plan_rollbacks(observation, desired) or membership
    if membership:
        return membership

    # With quorum, a single member that is down needs only its Roll.
    if start_down and not (observation.has_quorum and len(down) == 1):
        rolled = [step.members for step in start_down if isinstance(step, Roll)]
        later = _plan_file_sets(observation, desired)
        return (
            *start_down,
            *(step for step in later if not (isinstance(step, Roll) and step.members in rolled)),
        )

    # All members that can start were started. No step repairs what is refused here.
    if unreachable := refuse_unreachable(observation, desired):
        return _plan_without_unreachable(observation, desired, unreachable)
    return (
        _refuse_read_only(observation, desired)
        or refuse_minority(observation, desired)
        or refuse_alarms(observation, desired)
        or _refuse_change_without_quorum(observation, desired)
        # Another file set may read the data, for example after a downgrade that was not finished.
        or refuse_damaged(observation, desired, besides=outdated_members(observation, desired))
        or _plan_new_ids(observation, desired)
        or _plan_file_sets(observation, desired)
        or plan_disarm(observation, desired)
    )


def _plan_without_unreachable(
    observation: Observation, desired: Desired, refusal: Refusal
) -> Plan | Refusal:
    """Plan the changes that are safe without the unreachable members, or return `refusal`."""
    is_recorded = all(map(_is_recorded, observation.hosts)) and not _plan_new_ids(
        observation, desired
    )
    if (
        not is_recorded
        or not can_skip_unreachable(observation, desired)
        or plan_rebuilds(observation, desired)
    ):
        return refusal
    others = without_unreachable(observation, desired)
    # Members are recorded only when all of them are healthy.
    steps = tuple(
        one for one in _plan_file_sets(observation, others) if not isinstance(one, RecordMembers)
    )
    disarm = plan_disarm(observation, others)
    may_restart = desired.may_interrupt and bool(disarm)
    if all(_can_go_on(step, may_restart=may_restart) for step in steps):
        return steps or disarm
    problem = f"the change waits, because it restarts members and {refusal.problem}"
    return copy_with(refusal, problem=problem)


def _can_go_on(step: Step, *, may_restart: bool) -> bool:
    if isinstance(step, Roll):
        return may_restart or not step.restarted
    return isinstance(step, MoveLeader)


def _refuse_change_without_quorum(observation: Observation, desired: Desired) -> Refusal | None:
    if not outdated_members(observation, desired):
        return None
    size = len(desired.members)
    # If the only configured member answers without quorum, the cluster has more members.
    answers_without_quorum = bool(observation.statuses) and not observation.has_quorum
    has_peers = answers_without_quorum or len(members_in_firewalls(observation)) > 1
    is_alone = size == 1 and not has_peers
    if is_alone or has_healthy_majority(observation, desired):
        return None
    return refusals.no_quorum(
        size, health_issues(observation, desired), restore_options(observation, desired)
    )


def refuse_damaged(
    observation: Observation, desired: Desired, besides: Collection[str] = ()
) -> Refusal | None:
    """Return a refusal if a member that is not in `besides` has damaged data."""
    issues = []
    for host in observation.hosts:
        cause = damage_cause(host, observation)
        if cause and host.name not in besides:
            issues.append(issue_of(host, cause))
    return refusals.needs_repair(issues, restore_options(observation, desired)) if issues else None


def _refuse_read_only(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if a member is down on a read-only host, which no step can change."""
    issues = [
        issue_of(host, cause) for host in observation.hosts if (cause := read_only_cause(host))
    ]
    return refusals.needs_repair(issues, restore_options(observation, desired)) if issues else None


def _plan_new_ids(observation: Observation, desired: Desired) -> Plan:
    """Plan to record the new IDs of members that were restored from a snapshot."""
    if any(map(has_new_cluster_id, observation.hosts)):
        return (RecordMembers(members=desired.names, reason="restored from a snapshot"),)
    return ()


def _plan_file_sets(observation: Observation, desired: Desired) -> Plan:
    """Plan to switch outdated members to the desired file set, and to restart failing ones.

    A file set is a member's etcd release, settings and certificates.
    """
    all_members = desired.names
    reached = names_of(reached_members(observation, desired))
    unhealthy = unhealthy_members(observation, desired)
    outdated = set(outdated_members(observation, desired))
    unrecorded = [
        name for name in reached if has_unrecorded_file_set(observation[name], desired.target(name))
    ]
    interrupted = _interrupted_members(observation, desired, unhealthy)
    # The user may have removed the cause since the last attempt. Only a start shows this.
    failing = {name for name in reached if failure_cause(observation[name])}
    rolled = outdated | interrupted | failing

    steps: list[Step] = []
    if starting := unhealthy - rolled:
        reason = f"not healthy yet: {refusals.comma_list(starting)}"
        steps.append(WaitHealthy(members=all_members, reason=reason))
    steps += downgrade.steps_before_restarts(observation, desired, unhealthy)
    # Members are recorded only if all are healthy, so the unhealthy ones are rolled before that.
    steps += _roll_steps(observation, desired, rolled & unhealthy, unhealthy)
    new_members = [name for name in reached if not _is_recorded(observation[name])]
    if new_members:
        reason = f"not recorded yet: {', '.join(new_members)}"
        steps.append(RecordMembers(members=all_members, reason=reason))
    steps += _roll_steps(observation, desired, rolled - unhealthy, unhealthy)
    pending = [name for name in unrecorded if name not in interrupted]
    if pending and not new_members:
        reason = f"new revision not recorded yet: {', '.join(pending)}"
        steps.append(RecordMembers(members=all_members, reason=reason))
    if outdated and not desired.waiting:
        steps += downgrade.steps_after_restarts(observation, desired)
    return tuple(steps)


def _interrupted_members(
    observation: Observation, desired: Desired, among: Collection[str]
) -> set[str]:
    """Return the members in `among` whose change was interrupted before its health check passed.

    Only members with an earlier healthy release, settings and certificates to return to are
    included. They need a Roll step, because no other step rolls a member back.
    """
    targets = [target for target in reached_members(observation, desired) if target.name in among]
    hosts = [
        observation[one.name]
        for one in targets
        if has_unrecorded_file_set(observation[one.name], one)
    ]
    return {host.name for host in hosts if host.last_good}


def _plan_rollbacks(observation: Observation, desired: Desired) -> Plan:
    """Plan to retry or roll back members that keep failing after an interrupted change.

    This repair must not wait for a pending addition or removal of members, because that change in
    turn waits until the members are healthy.
    """
    failing = [
        host.name
        for host in observation.hosts
        if host.unit.has_failed and not damage_cause(host, observation)
    ]
    members = (
        _interrupted_members(observation, desired, failing) if observation.has_quorum else set()
    )
    return _roll_steps(
        observation, desired, [name for name in members if observation[name].data], members
    )


def _is_recorded(host: ObservedHost) -> bool:
    """Return whether the host has a member identity and the initial cluster state `existing`."""
    is_existing = host.initial is not None and host.initial.state == "existing"
    return host.identity is not None and is_existing


def _needs_restart(observation: Observation, desired: Desired, name: str) -> bool:
    """Return whether the member must restart to switch to the desired file set."""
    host = observation[name]
    if not host.unit.is_started or host.status is None:
        return True
    return is_restart_needed(host, desired.target(name))


def _roll_steps(
    observation: Observation, desired: Desired, names: Iterable[str], unhealthy: Collection[str]
) -> Plan:
    """Plan to switch these members to their desired files, one at a time.

    Leadership moves to another member before the leader restarts.
    """
    order = restart_order(observation, names, unhealthy)
    steps: list[Step] = []
    for name in order:
        restarts = _needs_restart(observation, desired, name)
        if restarts:
            steps += plan_leader_move(observation, name, unhealthy)
        reason = "unhealthy" if name in unhealthy else ""
        new_minor = first_of_minor(observation, desired.target(name)) if name == order[0] else ""
        steps.append(
            Roll(members=(name,), reason=reason, restarted=restarts, first_of_minor=new_minor)
        )
    return tuple(steps)


def restart_order(
    observation: Observation, names: Iterable[str], unhealthy: Collection[str]
) -> list[str]:
    """Sort the members for a restart: unhealthy ones first, then followers, then the leader."""
    return sorted(
        names, key=lambda name: (name not in unhealthy, observation[name].is_leader, name)
    )


def plan_leader_move(observation: Observation, name: str, unhealthy: Collection[str]) -> Plan:
    """Plan to move leadership away from this member, if it leads and has a successor."""
    if not observation[name].is_leader:
        return ()
    successor = new_leader(observation, name, unhealthy)
    return (MoveLeader(members=(name, successor)),) if successor else ()


def new_leader(observation: Observation, name: str, unhealthy: Collection[str]) -> str | None:
    """Return a healthy successor for the leader `name` with no lag or broken link, or None.

    A small lag is tolerated, because the hosts are not read at the same instant.
    """
    healthy = observation.statuses.keys() - {name, *unhealthy}
    candidates = [other for other in healthy if not unlinked_members(observation, other)]
    applied = {other: observation.statuses[other].applied for other in candidates}
    least = max(applied.values(), default=0) - MAX_ENTRIES_BEHIND
    return min((other for other in candidates if applied[other] >= least), default=None)
