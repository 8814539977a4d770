"""Decides what can continue while a host is unreachable, and builds the fix options. Pure."""

from collections.abc import Collection

from etcd_cluster.advice.actions import AGAIN, UP, Command
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan import refusals
from etcd_cluster.plan.lost_quorum import restore_options
from etcd_cluster.plan.questions import (
    can_repairs_bring_quorum,
    names_of,
    quorum_of,
    repairable_voters,
    restoring_members,
)
from etcd_cluster.plan.rollout.down_members import plan_starts
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.alarms import cluster_alarms, ended_alarms, without_quota
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues, repair_action
from etcd_cluster.state.member_list import leaving_urls, listed_entry, without_unreachable
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.unreachable import unreachable_fix

ALLOW_INTERRUPTION = "--allow-interruption"


def can_skip_unreachable(observation: Observation, desired: Desired) -> bool:
    """Return whether a run can continue without the unreachable members.

    They must all be voters, the others must be a healthy quorum, no member may be leaving, and no
    restore may be unfinished.
    """
    if restoring_members(observation):
        return False
    entries = [listed_entry(observation, desired, name) for name in observation.why_unreachable]
    if not all(entry and not entry.learner for entry in entries) or leaving_urls(
        observation, desired
    ):
        return False
    return not health_issues(observation, without_unreachable(observation, desired))


def has_spare_member(observation: Observation, desired: Desired) -> bool:
    """Return whether the reachable members keep quorum while one of them is interrupted."""
    return len(observation.hosts) > quorum_of(len(desired.members))


def left_out_text(observation: Observation) -> str:
    """Return the message that reports which unreachable hosts a run skipped."""
    return (
        f"these hosts are unreachable, and were skipped: {observation.unreachable_text}. "
        "The next 'pulumi up' that reaches them brings them up to date."
    )


def left_out_warning(observation: Observation, desired: Desired) -> str:
    """Return the message about skipped hosts, followed by the fix."""
    return problem_with_fix(
        left_out_text(observation), unreachable_fix(observation, desired, again=False)
    )


def refuse_unreachable(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if any member's host is unreachable."""
    if not observation.unreachable:
        return None
    issues = issues_blocking_quorum(observation, desired)
    fix = options_while_unreachable(observation, desired, observation.why_unreachable, issues)
    return refusals.unreachable_host(observation, fix, issues)


def options_while_unreachable(
    observation: Observation,
    desired: Desired,
    names: Collection[str],
    issues: Collection[HealthIssue],
) -> Fix:
    """Return all fix options for these unreachable hosts, with a restore last.

    `issues` is the result of `issues_blocking_quorum`.
    """
    fix_options = unreachable_fix(observation, desired, names)
    if observation.unread_voters and (starts := plan_starts(observation, desired)):
        note = f"That run starts {refusals.comma_list(starts[0].members)}."
        fix_options = (fix_option(UP, note=note), *fix_options)
    if issues:
        fix_options += (
            fix_option(repair_action(issues), AGAIN, when="the cluster must work before that"),
        )
    return (
        fix_options
        + _options_to_accept_writes(observation, desired)
        + restore_options(observation, desired)
    )


def _options_to_accept_writes(observation: Observation, desired: Desired) -> Fix:
    """Return the option that makes a full database writable without the unreachable hosts."""
    if not cluster_alarms(observation) or not can_skip_unreachable(
        observation, without_quota(desired)
    ):
        return ()
    if ended_alarms(observation, desired):
        verb, pause = "converge", "restarts with the larger quota"
    else:
        verb, pause = "free-space", "is defragmented"
    clients = (
        "Its clients" if has_spare_member(observation, desired) else "All clients, also readers,"
    )
    return (
        fix_option(
            Command(arguments=(verb, ALLOW_INTERRUPTION), stack=desired.stack),
            when="the full database must accept writes before that",
            note=f"Each member in turn {pause}. {clients} may get no answer during that time.",
        ),
    )


def issues_blocking_quorum(observation: Observation, desired: Desired) -> list[HealthIssue]:
    """Return the health issues whose repair would give the reachable members quorum.

    The list is empty if the cluster has quorum, or if no repair can restore it.
    """
    if observation.has_quorum or not can_repairs_bring_quorum(observation, desired):
        return []
    voters = names_of(repairable_voters(observation))
    issues = [issue for issue in health_issues(observation, desired) if issue.member in voters]
    # A member without a fix only waits for the others, unless no cause is known at all.
    return [issue for issue in issues if issue.fix] or issues


def with_quorum_repair(refusal: Refusal, observation: Observation, desired: Desired) -> Refusal:
    """Put the repair that can bring quorum back before the restore that `refusal` advises."""
    restore = restore_options(observation, desired)
    if refusal.issues or not restore or restore[0] not in refusal.fix or not restore[0].loses_data:
        return refusal
    issues = issues_blocking_quorum(observation, desired)
    issues = [issue for issue in issues if not set(issue.fix).intersection(refusal.fix)]
    if not issues:
        return refusal
    repair = fix_option(repair_action(issues), AGAIN, note="That can bring quorum back.")
    return copy_with(refusal, fix=(repair, *refusal.fix), issues=tuple(issues))
