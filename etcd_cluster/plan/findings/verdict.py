"""Decides whether a cluster is healthy, for `status` and after every change. Pure."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum

from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.common.invocation import command_line
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.plan.findings.findings import findings, is_trouble
from etcd_cluster.plan.preview.plan_text import NO_STEPS
from etcd_cluster.plan.preview.preview import Preview, preview
from etcd_cluster.plan.preview.summary import health_summary, only_voters
from etcd_cluster.state.alarms import reported_alarms
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.finding import ClusterFinding
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.member_list import running_without_data, without_members
from etcd_cluster.state.observed import Observation

EXIT_NEEDS_ATTENTION = 4  # the exit code
MISMATCH = "the cluster does not match the configuration"
RUNS_WITHOUT_DATA = "etcd still runs, but its data is missing on the disk"


class FatalProblem(StrEnum):
    """A problem that makes a command fail although it completed its work."""

    CLOSED_PORT = "a client port is closed"


AFTER_BOOT = "a member does not survive a reboot"
TROUBLES = {
    "broken_link": "a link is broken",
    "client_port": FatalProblem.CLOSED_PORT,
    "changed_files": "files were changed on a host",
    "denied": "etcd denies a certificate",
    "open_gateway": "the gateway needs no password",
    "open_watches": "a client that lost access may have an open watch",
    "client_host": "the host of a client has a problem",
    "not_checked": "a check could not run",
    "disabled": AFTER_BOOT,
    "unreadable_files": AFTER_BOOT,
    "passing_mount": AFTER_BOOT,
    "passing_rule": AFTER_BOOT,
    "unfinished_destroy": "a destroy is not finished",
    "missed_change": "a host has missed a change",
}


@dataclass(frozen=True, kw_only=True)
class Verdict:
    """The state, health issues, findings and plan derived from one inspected observation."""

    state: str  # one line
    issues: Mapping[str, HealthIssue]  # by member
    findings: tuple[ClusterFinding, ...]
    preview: Preview
    problems: tuple[str, ...]  # short reasons why the cluster needs attention


def judge_cluster(observation: Observation, desired: Desired) -> Verdict:
    """Return the cluster's health summary, member issues, findings and pending plan."""
    issues = _issues_by_member(observation, desired)
    found = findings(observation, desired)
    planned = preview(observation, desired)
    problems = [*_member_problems(observation, issues)]
    problems += [TROUBLES[finding.kind] for finding in found if is_trouble(finding)]
    if not problems and planned.plan != NO_STEPS:
        problems.append(MISMATCH)
    return Verdict(
        state=health_summary(observation, desired),
        issues=issues,
        findings=found,
        preview=planned,
        problems=tuple(dict.fromkeys(problems)),
    )


def verdict_text(verdict: Verdict, desired: Desired) -> str:
    """Return the message that the cluster is healthy, or why it needs attention."""
    if not verdict.problems:
        return f"{desired.cluster} is healthy: {verdict.state}"
    problems = "; ".join(verdict.problems)
    return f"{desired.cluster} needs attention: {problems}. {status_advice(desired)}"


def status_advice(desired: Desired, lead: str = "For the cause and the fix, run") -> str:
    """Return the advice to run `status`."""
    return with_commands(lead, command_line("status", desired.stack)).rstrip()


def state_text(verdict: Verdict, desired: Desired) -> str:
    """Return the state of the cluster after a failed command, without advice."""
    if problems := [problem for problem in verdict.problems if problem != MISMATCH]:
        return f"{desired.cluster} needs attention: {'; '.join(problems)} ({verdict.state})"
    return f"{desired.cluster} is {'serving' if verdict.problems else 'healthy'}: {verdict.state}"


def code_after_change(problems: Sequence[str]) -> int:
    """Return the exit code of a completed command: 4 if a client port is closed, else 0.

    Other `problems` do not count, because the user may have asked for them, as with a paused change
    or a skipped member. Pass the problems of a Verdict object: a closed port is recognized by the
    type FatalProblem, which strings parsed from JSON do not have.
    """
    return (
        EXIT_NEEDS_ATTENTION
        if any(isinstance(problem, FatalProblem) for problem in problems)
        else 0
    )


def _member_problems(observation: Observation, issues: Mapping[str, HealthIssue]) -> Iterator[str]:
    if any(map(reported_alarms, observation.statuses.values())):
        yield "etcd reports an alarm"
    unchecked = sorted(host.name for host in observation.unreachable if host.etcd_answers)
    if unhealthy := sorted(issues.keys() - unchecked):
        verb = "is" if len(unhealthy) == 1 else "are"
        yield f"{', '.join(unhealthy)} {verb} unhealthy"
    if unchecked:
        yield f"{', '.join(unchecked)} cannot be checked"


def _issues_by_member(observation: Observation, desired: Desired) -> dict[str, HealthIssue]:
    """Return the health issue of each unhealthy member, by name.

    Voters are checked separately from members that are still joining. Otherwise, the voters would
    count as unhealthy because etcd's member list differs from the configured one.
    """
    voters = only_voters(observation, desired)
    others = without_members(observation, desired, frozenset(voters.names))
    issues = [*health_issues(observation, voters), *health_issues(observation, others)]
    by_member = {issue.member: issue for issue in issues}
    for name in running_without_data(observation, others):
        by_member.setdefault(name, HealthIssue(member=name, message=RUNS_WITHOUT_DATA))
    return by_member
