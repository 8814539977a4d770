"""Plans `defrag`, `free-space` and `reboot`. Pure.

An observation does not show whether these steps are done, so each planner also receives the steps
that this run has completed. A second run repeats them, which is harmless. Their scripts are sent
over SSH, so they also work on a cluster of an earlier version whose full database blocks `pulumi
up`.
"""

from collections.abc import Collection, Sequence

from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.operations.plan import refusals
from etcd_cluster.operations.plan.alarms import refuse_alarms
from etcd_cluster.operations.plan.links import unless_links_block
from etcd_cluster.operations.plan.lost_quorum import restore_ways
from etcd_cluster.operations.plan.maintenance.steps import (
    Compact,
    Defragment,
    Reboot,
    SaveSnapshot,
    TryWrite,
)
from etcd_cluster.operations.plan.planner import refuse_any_change, refuse_foreign
from etcd_cluster.operations.plan.questions import unhealthy_members
from etcd_cluster.operations.plan.restore.unfinished import refuse_during_restore
from etcd_cluster.operations.plan.rollout.rollout import plan_leader_move, restart_order
from etcd_cluster.operations.plan.steps import DisarmAlarms, Plan, Refusal, Step
from etcd_cluster.operations.plan.unreachable import (
    can_leave_out,
    has_spare_member,
    refuse_unreachable,
)
from etcd_cluster.operations.state.alarms import cluster_alarms, ended_alarms, without_quota
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, UP, way
from etcd_cluster.operations.state.health import health_issues, repair_action
from etcd_cluster.operations.state.member_list import without_unreachable
from etcd_cluster.operations.state.observed import Observation


def plan_defrag(
    seen: Observation, desired: Desired, names: Collection[str], done: Sequence[Step]
) -> Plan | Refusal:
    """Plan to defragment these members one at a time, even if the database is full."""
    if unreachable := refuse_unreachable(seen, desired):
        may_pause = desired.may_interrupt or has_spare_member(seen, desired)
        names = seen.reached.keys() & names
        if not (names and may_pause and can_leave_out(seen, without_quota(desired))):
            return refuse_any_change(seen, desired) or unreachable
        desired = without_unreachable(seen, desired)
        seen = copy_with(seen, unreachable=())
    if refusal := _refuse_unhealthy(seen, without_quota(desired)):
        return refusal
    return _one_at_a_time(Defragment, remaining_members(Defragment, names, done), seen)


def plan_free_space(
    seen: Observation, desired: Desired, names: Collection[str], done: Sequence[Step]
) -> Plan | Refusal:
    """Plan a snapshot, compaction and defragmentation. An alarm stays if that is not enough."""
    defrag = plan_defrag(seen, desired, names, done)
    if isinstance(defrag, Refusal):
        return defrag
    members = tuple(sorted(seen.reached.keys() & names))
    done_kinds = set(map(type, done))
    steps: list[Step] = []
    if SaveSnapshot not in done_kinds:
        steps.append(SaveSnapshot(members=members))
    if Compact not in done_kinds:
        steps.append(Compact(members=members))
    steps += defrag
    if cluster_alarms(seen):
        if steps:
            steps.append(DisarmAlarms(members=members, reason="if the data fits into the quota"))
        elif ended_alarms(seen, desired):
            steps.append(DisarmAlarms(members=members))
        else:
            return ()
    if TryWrite not in done_kinds:
        steps.append(TryWrite(members=members))
    return tuple(steps)


def plan_reboot(
    seen: Observation,
    desired: Desired,
    names: Collection[str],
    done: Sequence[Step],
    danger: Refusal | None = None,
) -> Plan | Refusal:
    """Plan to reboot these members' hosts, or return `danger`, a refusal from the inspection.

    One of them may be unhealthy if all other members are healthy. It is then rebooted first.
    """
    remaining = remaining_members(Reboot, names, done)
    unhealthy = unhealthy_members(seen, desired)
    tolerated: set[str] = set()
    if len(unhealthy) == 1:
        tolerated = unhealthy.intersection(remaining, seen.reached)
    if refusal := _refuse_unhealthy(seen, desired, tolerated):
        return refusal
    if untested := [name for name in remaining if seen[name].current != seen[name].last_good]:
        return refusals.refusal(
            f"the last change of {refusals.comma_list(untested)} is not finished. "
            "After a reboot, etcd would start with a file set that has passed no health check.",
            way(UP, AGAIN),
        )
    return danger or _one_at_a_time(Reboot, remaining, seen, tolerated)


def remaining_members(kind: type[Step], names: Collection[str], done: Sequence[Step]) -> list[str]:
    """Return the sorted members for which no step of this kind is done yet."""
    finished = {step.members[0] for step in done if isinstance(step, kind)}
    return sorted(set(names) - finished)


def _one_at_a_time(
    kind: type[Step], names: Collection[str], seen: Observation, unhealthy: Collection[str] = ()
) -> Plan | Refusal:
    """Plan one step per member. The leader comes last, after leadership has moved."""
    steps: list[Step] = []
    for name in restart_order(seen, names, unhealthy):
        steps += plan_leader_move(seen, name, unhealthy)
        steps.append(kind(members=(name,), reason="unhealthy" if name in unhealthy else ""))
    return unless_links_block(tuple(steps), seen)


def _refuse_unhealthy(
    seen: Observation, desired: Desired, tolerated: Collection[str] = ()
) -> Refusal | None:
    refusal = (
        refuse_during_restore(seen, desired)
        or refuse_foreign(seen, desired)
        or refuse_unreachable(seen, desired)
        or refuse_alarms(seen, desired)
    )
    if refusal:
        return refusal
    issues = [issue for issue in health_issues(seen, desired) if issue.member not in tolerated]
    if not issues:
        return None
    has_fix = any(issue.fix for issue in issues)
    return refusals.refusal(
        "not all members are healthy, and this command would interrupt one more.",
        way(repair_action(issues) if has_fix else UP, AGAIN),
        *restore_ways(seen, desired),
        issues=issues,
    )
