"""Plans `defrag`, `free-space`, `reboot` and `restart`. Pure.

An observation does not show whether these steps are done, so each planner also receives the steps
that this run has completed. A second run repeats them, which is harmless. Their scripts are sent
over SSH, so they also work on a cluster of an earlier version whose full database blocks `pulumi
up`.
"""

from collections.abc import Collection, Sequence

from etcd_cluster.advice.actions import AGAIN, UP
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan import refusals
from etcd_cluster.plan.alarms import refuse_alarms
from etcd_cluster.plan.forced_cluster import refuse_forced_cluster
from etcd_cluster.plan.links import unless_links_block
from etcd_cluster.plan.lost_quorum import restore_options
from etcd_cluster.plan.maintenance.steps import Compact, Defragment, Reboot, SaveSnapshot, TryWrite
from etcd_cluster.plan.planner import refuse_any_change, refuse_foreign
from etcd_cluster.plan.questions import unhealthy_members
from etcd_cluster.plan.restore.unfinished import refuse_during_restore
from etcd_cluster.plan.rollout.restarts import may_interrupt_one, one_at_a_time
from etcd_cluster.plan.steps import DisarmAlarms, Interruption, Plan, Refusal, Restart, Step
from etcd_cluster.plan.unreachable import can_skip_unreachable, refuse_unreachable
from etcd_cluster.state.alarms import cluster_alarms, ended_alarms, without_quota
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues, repair_action
from etcd_cluster.state.member_list import running_without_data, without_unreachable
from etcd_cluster.state.observed import Observation


def plan_defrag(
    observation: Observation, desired: Desired, names: Collection[str], done: Sequence[Step]
) -> Plan | Refusal:
    """Plan to defragment the members in `names` one at a time, skipping those in `done`.

    Refuse if the cluster is unhealthy. A full database alone does not count as unhealthy.
    """
    if unreachable := refuse_unreachable(observation, desired):
        may_pause = may_interrupt_one(observation, desired)
        names = observation.reached.keys() & names
        if not (names and may_pause and can_skip_unreachable(observation, without_quota(desired))):
            return refuse_any_change(observation, desired) or unreachable
        desired = without_unreachable(observation, desired)
        observation = copy_with(observation, unreachable=())
    if refusal := _refuse_unhealthy(observation, without_quota(desired)):
        return refusal
    steps = one_at_a_time(Defragment, remaining_members(Defragment, names, done), observation)
    return unless_links_block(steps, observation)


def plan_free_space(
    observation: Observation, desired: Desired, names: Collection[str], done: Sequence[Step]
) -> Plan | Refusal:
    """Plan a snapshot, compaction, defragmentation and test write, skipping steps in `done`.

    An alarm is disarmed only if the data then fits into the quota.
    """
    defrag = plan_defrag(observation, desired, names, done)
    if isinstance(defrag, Refusal):
        return defrag
    members = tuple(sorted(observation.reached.keys() & names))
    done_kinds = set(map(type, done))
    steps: list[Step] = []
    if SaveSnapshot not in done_kinds:
        steps.append(SaveSnapshot(members=members))
    if Compact not in done_kinds:
        steps.append(Compact(members=members))
    steps += defrag
    if cluster_alarms(observation):
        if steps:
            steps.append(DisarmAlarms(members=members, reason="if the data fits into the quota"))
        elif ended_alarms(observation, desired):
            steps.append(DisarmAlarms(members=members))
        else:
            return ()
    if TryWrite not in done_kinds:
        steps.append(TryWrite(members=members))
    return tuple(steps)


def plan_reboot(
    observation: Observation,
    desired: Desired,
    names: Collection[str],
    done: Sequence[Step],
    danger: Refusal | None = None,
) -> Plan | Refusal:
    """Plan to reboot the hosts of `names` one at a time, skipping those in `done`, or refuse.

    `danger` is a refusal from an earlier inspection of the hosts, and replaces the plan.
    """
    return _plan_stops(Reboot, remaining_members(Reboot, names, done), observation, desired, danger)


def plan_restart(
    observation: Observation,
    desired: Desired,
    names: Collection[str],
    done: Sequence[Step],
    danger: Refusal | None = None,
) -> Plan | Refusal:
    """Plan to restart the members in `names`, as `plan_reboot` does for their hosts.

    The hosts of other members may be unreachable, if the rest keeps quorum during each restart.
    """
    remaining = remaining_members(Restart, names, done)
    if unreachable := refuse_unreachable(observation, desired):
        if observation.why_unreachable.keys() & remaining:
            return unreachable
        if not can_skip_unreachable(observation, desired):
            return refuse_any_change(observation, desired) or unreachable
        if remaining and not may_interrupt_one(observation, desired):
            problem = f"the cluster would lose quorum in a restart, because {unreachable.problem}"
            return copy_with(unreachable, problem=problem)
        desired = without_unreachable(observation, desired)
        observation = copy_with(observation, unreachable=())
    return _plan_stops(Restart, remaining, observation, desired, danger)


def _plan_stops(
    kind: type[Interruption],
    remaining: Collection[str],
    observation: Observation,
    desired: Desired,
    danger: Refusal | None,
) -> Plan | Refusal:
    """Plan one step of this kind for each of the `remaining` members, or refuse.

    The cluster must be healthy, except for at most one of these members, which then goes first.
    """
    unhealthy = unhealthy_members(observation, desired)
    tolerated: set[str] = set()
    if len(unhealthy) == 1:
        # Without a file set, as on a reinstalled host, etcd has nothing to start with.
        startable = [host.name for host in observation.hosts if host.current]
        tolerated = unhealthy.intersection(remaining, startable)
    refusal = _refuse_unhealthy(observation, desired, tolerated)
    if refusal := refusal or refuse_forced_cluster(observation):
        return refusal
    if untested := [
        name for name in remaining if observation[name].current != observation[name].last_good
    ]:
        return refusals.refusal(
            f"the last change of {refusals.comma_list(untested)} is not finished. "
            "etcd would start again with a file set that has passed no health check.",
            fix_option(UP, AGAIN),
        )
    steps = one_at_a_time(kind, remaining, observation, tolerated)
    return danger or unless_links_block(steps, observation)


def remaining_members(kind: type[Step], names: Collection[str], done: Sequence[Step]) -> list[str]:
    """Return the sorted `names` that have no step of type `kind` in `done`."""
    finished = {step.members[0] for step in done if isinstance(step, kind)}
    return sorted(set(names) - finished)


def _refuse_unhealthy(
    observation: Observation, desired: Desired, tolerated: Collection[str] = ()
) -> Refusal | None:
    refusal = (
        refuse_during_restore(observation, desired)
        or refuse_foreign(observation, desired)
        or refuse_unreachable(observation, desired)
        or refuse_alarms(observation, desired)
    )
    if refusal:
        return refusal
    issues = [
        issue for issue in health_issues(observation, desired) if issue.member not in tolerated
    ]
    if not issues:
        return _refuse_missing_data(observation, desired)
    has_fix = any(issue.fix for issue in issues)
    return refusals.refusal(
        "not all members are healthy, and this command would interrupt one more.",
        fix_option(repair_action(issues) if has_fix else UP, AGAIN),
        *restore_options(observation, desired),
        issues=issues,
    )


def _refuse_missing_data(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if a member runs without data on its disk. It passes the health check."""
    names = running_without_data(observation, desired)
    if not names:
        return None
    return refusals.refusal(
        f"the data of {refusals.comma_list(names)} is missing on disk. "
        "Do not stop etcd: it cannot start again, and its process may have the only copy.",
        fix_option(UP, AGAIN),
    )
