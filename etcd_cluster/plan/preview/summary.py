"""Summarizes the state of a cluster and its plan as text. Pure."""

from collections.abc import Collection, Sequence

from etcd_cluster.advice.actions import UP, RevertKeys
from etcd_cluster.advice.fixes import CONTINUE_AFTER_PAUSE, Fix, fix_option
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.text_layout import with_lines
from etcd_cluster.plan.adoption.steps import TakeOver
from etcd_cluster.plan.preview.plan_text import PlanText
from etcd_cluster.plan.questions import names_of, quorum_of, voting_entries
from etcd_cluster.plan.refusals import comma_list
from etcd_cluster.plan.steps import Restart, Roll, Step
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.links import broken_pairs
from etcd_cluster.state.member_list import (
    unconfigured_entries,
    with_joined_members,
    without_members,
)
from etcd_cluster.state.observed import Observation

GONE = "etcd does not answer, and the member is not in the configuration"


def describe_cluster(
    observation: Observation, desired: Desired, besides: Collection[HealthIssue] = ()
) -> str:
    """Return one line with the cluster's name, state and health issues, except `besides`."""
    parts = [f"{desired.cluster}: {health_summary(observation, desired)}"]
    if observation.has_member_files:
        parts += _voter_problems(observation, desired)
    learners = _listed_members(observation, desired, learner=True)
    parts += [
        issue.headline for issue in health_issues(observation, desired) if issue.member in learners
    ]
    stated = {issue.headline for issue in besides}
    return "; ".join(part for part in parts if part not in stated)


def describe_evidence(
    observation: Observation, desired: Desired, besides: Collection[HealthIssue]
) -> list[str]:
    """Return the journal lines of each unhealthy member, unless `besides` has its health issue."""
    stated = {issue.member for issue in besides}
    return [
        with_lines(f"The latest warnings and errors of {issue.member}", *issue.evidence)
        for issue in health_issues(observation, desired)
        if issue.evidence and issue.member not in stated
    ]


def health_summary(observation: Observation, desired: Desired) -> str:
    """Return one line with the number of healthy members, the leader and the etcd version."""
    if (
        any(host.has_other_etcd and not host.status for host in observation.hosts)
        and not observation.identities
    ):
        return "the hosts have an etcd that this stack does not run"
    if not observation.has_member_files and not observation.has_quorum:
        if observation.unreachable and desired.known_cluster:
            return "its state is unknown, because not every host was read"
        if observation.unreachable:
            return "no cluster was found, but not every host was read"
        if desired.known_cluster:
            return "no host has data of the cluster"
        return "no cluster yet"
    size = len(_voters(observation, desired)) + len(
        voting_entries(unconfigured_entries(observation, desired))
    )
    healthy = size - len(_voter_problems(observation, desired))
    learners = _listed_members(observation, desired, learner=True)
    noun = "voters" if learners else "members"
    parts = [f"{healthy} of {size} {noun} healthy"]
    if unread := observation.unread_voters:
        serving = f"{healthy + len(unread)} of {size} {noun} serving"
        parts = [f"{serving} ({comma_list(unread)} not checked)"]
    parts += [
        f"broken link between {one} and {other}"
        for one, other in broken_pairs(observation.known_broken_links)
    ]
    parts += [f"learner {name}" for name in sorted(learners)]
    leader_ids = {host.status.leader for host in observation.hosts_with_quorum if host.status}
    leaders = names_of(host for host in observation.hosts_with_quorum if host.is_leader) or [
        entry.name for entry in observation.member_list if entry.id in leader_ids
    ]
    if leaders or not unread:
        parts.append(f"leader {leaders[0]}" if leaders else "no leader")
    if versions := {status.version for status in observation.statuses.values()}:
        parts.append(f"etcd {' and '.join(sorted(versions))}")
    return ", ".join(parts)


def only_voters(observation: Observation, desired: Desired) -> Desired:
    """Return the desired state without learners and members that have not joined yet."""
    if not observation.member_list:
        return desired
    learners = _listed_members(observation, desired, learner=True)
    return without_members(observation, with_joined_members(observation, desired, ""), learners)


def _listed_members(observation: Observation, desired: Desired, *, learner: bool) -> frozenset[str]:
    """Return the configured members that etcd lists as learners (if `learner`) or as voters."""
    urls = {entry.peer_url for entry in observation.member_list if entry.learner == learner}
    return frozenset(member.name for member in desired.voters if member.peer_url in urls)


def _voters(observation: Observation, desired: Desired) -> frozenset[str]:
    """Return the configured members that currently vote, or all of them without quorum."""
    if not observation.has_quorum:
        return frozenset(desired.names)
    return _listed_members(observation, desired, learner=False)


def _voter_problems(observation: Observation, desired: Desired) -> list[str]:
    joined = only_voters(observation, desired)
    lost = _voters(observation, desired).difference(names_of(joined.members))
    problems = [f"{name}: the data is missing" for name in sorted(lost)]
    problems += [issue.headline for issue in health_issues(observation, joined)]
    others = voting_entries(unconfigured_entries(observation, desired))
    failed = [one.name or one.peer_url for one in others if one.peer_url in observation.failed]
    problems += [f"{name}: {GONE}" for name in failed]
    return problems


def describe_steps(steps: Sequence[Step], size: int) -> PlanText:
    """Return the text of the steps, and how restarts affect a cluster of `size` members."""
    texts = tuple(text for step in steps for text in step.texts)
    return PlanText(texts, _effect_of_restarts(size) if any(map(_is_restart, steps)) else "")


def stops_service(steps: Sequence[Step], size: int) -> bool:
    """Return whether a restart among these steps costs a cluster of `size` members its quorum."""
    return size - 1 < quorum_of(size) and any(map(_is_restart, steps))


def _is_restart(step: Step) -> bool:
    return isinstance(step, Restart | TakeOver) or (isinstance(step, Roll) and step.restarted)


def _effect_of_restarts(size: int) -> str:
    if size == 1:
        return "the cluster is unavailable while its only member restarts"
    quorum = quorum_of(size)
    if size - 1 < quorum:
        return (
            "one member restarts at a time, "
            f"and the cluster LOSES its quorum ({quorum} of {size}) during each restart"
        )
    return f"one member restarts at a time, and the cluster keeps its quorum ({quorum} of {size})"


def pause_message(desired: Desired, names: Sequence[str]) -> str:
    """Return the message that a change is paused and these members are waiting."""
    problem = (
        f"{desired.cluster} is paused: {comma_list(names)} wait. "
        "Check the members that were changed."
    )
    return problem_with_fix(problem, options_to_unpause(desired))


def options_to_unpause(desired: Desired) -> Fix:
    """Return the fix options that continue or undo a paused change."""
    note = f"A value above {desired.pause_after} continues too, and pauses again."
    return (
        copy_with(CONTINUE_AFTER_PAUSE, note=note),
        fix_option(RevertKeys(), UP, when="you want to undo the change"),
    )
