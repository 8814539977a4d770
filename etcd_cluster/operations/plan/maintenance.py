"""Plans `defrag`, `free-space` and `reboot`. Pure.

No observation shows that one of their steps is done, so each plan also gets the steps that this run has done.
"""

from collections.abc import Collection, Sequence

from etcd_cluster.operations.plan import refusals
from etcd_cluster.operations.plan.lost_quorum import refuse_unreachable, restore_ways
from etcd_cluster.operations.plan.maintenance_steps import (
    Compact,
    Defragment,
    Reboot,
    SaveSnapshot,
    TryWrite,
)
from etcd_cluster.operations.plan.ownership import refuse_foreign
from etcd_cluster.operations.plan.restore.planner import refuse_during_restore
from etcd_cluster.operations.plan.rollout import new_leader
from etcd_cluster.operations.plan.steps import DisarmAlarms, MoveLeader, Plan, Refusal, Step
from etcd_cluster.operations.state import alarms
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, UP, way
from etcd_cluster.operations.state.health import health_issues, repair_action
from etcd_cluster.operations.state.observed import Observation


def plan_defrag(
    seen: Observation, desired: Desired, names: Collection[str], done: Sequence[Step]
) -> Plan | Refusal:
    """Defragments these members. A full database is no obstacle."""
    left = remaining_members(Defragment, names, done)
    return _refuse_unhealthy(seen, alarms.without_quota(desired)) or _in_turn(
        Defragment, left, seen
    )


def plan_free_space(
    seen: Observation, desired: Desired, names: Collection[str], done: Sequence[Step]
) -> Plan | Refusal:
    """Makes the database as small as possible. The alarm stays if that is not enough."""
    members, kinds = tuple(sorted(names)), {type(step) for step in done}
    defragment = plan_defrag(seen, desired, names, done)
    if isinstance(defragment, Refusal):
        return defragment
    steps = [
        *(kind(members=members) for kind in (SaveSnapshot, Compact) if kind not in kinds),
        *defragment,
    ]
    if alarms.cluster_alarms(seen):
        if not steps and not alarms.ended_alarms(seen, desired):
            return ()
        steps.append(
            DisarmAlarms(members=members, reason="if the data fit into the quota" if steps else "")
        )
    return (*steps, *(() if TryWrite in kinds else (TryWrite(members=members),)))


def plan_reboot(
    seen: Observation, desired: Desired, names: Collection[str], done: Sequence[Step]
) -> Plan | Refusal:
    """Reboots the hosts of these members. One of them may be unhealthy if it is the only one: then it is the first."""
    left = remaining_members(Reboot, names, done)
    unhealthy = [issue.member for issue in health_issues(seen, desired)]
    first = unhealthy if len(unhealthy) == 1 and unhealthy[0] in {*left} & {*seen.reached} else []
    if refusal := _refuse_unhealthy(seen, desired, besides=first):
        return refusal
    if untested := [name for name in left if seen[name].current != seen[name].last_good]:
        return refusals.refusal(
            f"the last change of {refusals.comma_list(untested)} is not finished. After a reboot, etcd would start with a "
            "revision that has passed no health check.",
            way(UP, AGAIN),
        )
    return _in_turn(Reboot, left, seen, first)


def remaining_members(kind: type[Step], names: Collection[str], done: Sequence[Step]) -> list[str]:
    """The members for which no step of this kind is done."""
    return sorted({*names} - {step.members[0] for step in done if isinstance(step, kind)})


def _in_turn(
    kind: type[Step], names: Collection[str], seen: Observation, unhealthy: Collection[str] = ()
) -> Plan:
    """One step for each member. The leader is the last, and leadership moves before its step."""
    steps: list[Step] = []
    for name in sorted(names, key=lambda name: (name not in unhealthy, seen[name].is_leader, name)):
        if seen[name].is_leader and (successor := new_leader(seen, name, set(unhealthy))):
            steps.append(MoveLeader(members=(name, successor)))
        steps.append(kind(members=(name,), reason="unhealthy" if name in unhealthy else ""))
    return tuple(steps)


def _refuse_unhealthy(
    seen: Observation, desired: Desired, besides: Collection[str] = ()
) -> Refusal | None:
    if (
        refusal := refuse_during_restore(seen, desired)
        or refuse_foreign(seen, desired)
        or refuse_unreachable(seen, desired)
    ):
        return refusal
    if raised := alarms.lasting_alarms(seen, desired):
        return refusals.lasting_alarms(raised, desired.stack)
    if issues := [issue for issue in health_issues(seen, desired) if issue.member not in besides]:
        return refusals.refusal(
            "not all members are healthy, and this command would interrupt one more.",
            way(repair_action(issues) if any(issue.fix for issue in issues) else UP, AGAIN),
            *restore_ways(seen, desired),
            issues=issues,
        )
    return None
