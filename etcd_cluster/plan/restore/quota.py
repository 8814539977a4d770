"""Compares the database of a snapshot with the quota that the members start with. Pure."""

import re
from collections.abc import Mapping

from etcd_cluster.advice.actions import AGAIN, UP, Again, RemoveKey, SetKey
from etcd_cluster.advice.fixes import Action, fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.units import KIB, size_text
from etcd_cluster.plan.refusals import refusal
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.alarms import cluster_alarms
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.restores import LastGood
from etcd_cluster.state.space import NEAR_QUOTA, roomy_size_text

QUOTA_LINE = re.compile(r"^quota-backend-bytes: (\d+)$", re.MULTILINE)
GROWTH = 256 * KIB  # the restore and the first start write to the database too


def starting_quota(restored: Desired, last_good: Mapping[str, LastGood]) -> int:
    """Return the lowest database quota, in bytes, that a member starts with after a restore."""
    quotas = []
    for member in restored.members:
        previous = last_good.get(member.name)
        kept = previous.configuration if previous and previous.file_set == member.file_set else ""
        line = QUOTA_LINE.search(kept)
        quotas.append(int(line[1]) if line else restored.preflight.quota)
    return min(quotas)


def refuse_full_database(
    size: int, quota: int, observation: Observation, desired: Desired
) -> Refusal | None:
    """Return a refusal if a snapshot of `size` bytes would fill the database `quota`.

    Only a cluster that still accepts writes is refused. One that has an alarm or no quorum gets a
    warning from `quota_warning` instead. Without quorum, the quota cannot be raised before the
    restore.
    """
    if not _is_full(size, quota) or not observation.has_quorum or cluster_alarms(observation):
        return None
    problem = _comparison(size, quota)
    fix_options = [fix_option(*larger_quota_actions(size, desired), AGAIN)]
    if not _is_full(size, desired.preflight.quota):
        as_configured = Again(add=("--as-configured",))
        fix_options.append(
            fix_option(as_configured, when="'pulumi up' cannot restart the members now")
        )
    return refusal(problem, *fix_options)


def quota_warning(size: int, quota: int, desired: Desired) -> str:
    """Return a warning if a restored database of `size` bytes nears or exceeds `quota`, or ""."""
    if not quota or size < NEAR_QUOTA * quota:
        return ""
    note = "Do this after the restore."
    later = fix_option(*larger_quota_actions(size, desired), when="you continue", note=note)
    return problem_with_fix(f"Warning: {_comparison(size, quota)}", (later,))


def larger_quota_actions(size: int, desired: Desired) -> list[Action]:
    """Return the actions that give all members enough quota for a database of this size."""
    actions: list[Action] = []
    if size >= NEAR_QUOTA * desired.preflight.quota:  # otherwise it only needs a rollout
        actions.append(SetKey(key=("settings", "quota"), value=roomy_size_text(size)))
    if desired.pause_after:
        actions.append(RemoveKey(key=("pause_after",)))
    return [*actions, UP]


def _is_full(size: int, quota: int) -> bool:
    return 0 < quota <= size + GROWTH


def _comparison(size: int, quota: int) -> str:
    effect = "accepts no writes" if _is_full(size, quota) else "is nearly full"
    return (
        f"the database of the snapshot has {size_text(size)}, and members start with a quota of "
        f"{size_text(quota)}. With this quota, the restored database {effect}."
    )
