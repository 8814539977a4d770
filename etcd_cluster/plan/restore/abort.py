"""Plans `restore --abort`: the members get their previous data back. Pure.

Each step completes on all hosts before the next starts, so no host finishes a restore that another
host aborts.
"""

from collections.abc import Collection

from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.plan.forced_cluster import refuse_forced_cluster
from etcd_cluster.plan.questions import restoring_members, with_only
from etcd_cluster.plan.refusals import refusal
from etcd_cluster.plan.restore.participants import refuse_unreachable_hosts, refuse_wrong_lost
from etcd_cluster.plan.restore.steps import BeginAbort, FinishAbort, ReturnPreviousData
from etcd_cluster.plan.restore.unfinished import (
    abort_obstacle,
    begun_restore,
    original_members,
    refuse_without_restore,
    restore_command,
    restore_participants,
    undo_state,
)
from etcd_cluster.plan.steps import Plan, Refusal, Step
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation, ObservedHost


def abort_participants(
    observation: Observation, desired: Desired, lost: Collection[str]
) -> Desired | Refusal:
    """Return `desired` limited to the restore's members that are not `lost`, or a refusal."""
    begun = begun_restore(observation)
    if begun is None:
        return refuse_without_restore(observation, desired, "abort")
    original = original_members(begun)
    usable = restore_participants(observation, begun.token)
    if wrong_lost := refuse_wrong_lost(
        observation, desired, lost, expected=original, usable=usable
    ):
        return wrong_lost
    return with_only(desired, usable)


def plan_abort(observation: Observation, desired: Desired) -> Plan | Refusal:
    """Plan the abort of an unfinished restore; no steps if there is none.

    `desired` must contain only the members that take part in that restore.
    """
    if observation.unreachable:
        return refuse_unreachable_hosts(observation, desired)
    if obstacle := abort_obstacle(observation):
        return refusal(
            f"the restore of {desired.cluster} cannot be aborted: {obstacle}.",
            fix_option(restore_command(desired, "--finish"), note="This finishes the restore."),
        )
    begun = restoring_members(observation)
    if not begun:
        return ()
    if forced := refuse_forced_cluster(observation):
        return forced
    waiting = tuple(name for name in begun if undo_state(observation[name]) != "returned")
    steps: list[Step] = []
    if running := tuple(name for name in waiting if not _is_stopped_for_abort(observation[name])):
        steps.append(BeginAbort(members=running))
    if waiting:
        steps.append(ReturnPreviousData(members=waiting))
    return (*steps, FinishAbort(members=begun))


def _is_stopped_for_abort(host: ObservedHost) -> bool:
    return undo_state(host) == "begun" and not host.unit.is_started
