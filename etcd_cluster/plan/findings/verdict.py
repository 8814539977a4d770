"""Decides whether a cluster is healthy, for `status` and after every change. Pure."""

from collections.abc import Mapping
from dataclasses import dataclass

from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.common.invocation import command_line
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.plan.findings.differences import (
    MISMATCH,
    ClusterDifference,
    Request,
    find_differences,
)
from etcd_cluster.plan.findings.findings import findings
from etcd_cluster.plan.preview.plan_text import NO_STEPS
from etcd_cluster.plan.preview.preview import Preview, preview
from etcd_cluster.plan.preview.summary import health_summary, only_voters
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.finding import ClusterFinding
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.member_list import running_without_data, without_members
from etcd_cluster.state.observed import Observation

EXIT_NEEDS_ATTENTION = 4  # the exit code
RUNS_WITHOUT_DATA = "etcd still runs, but its data is missing on the disk"


@dataclass(frozen=True, kw_only=True)
class Verdict:
    """The state, health issues, findings and plan derived from one inspected observation."""

    state: str  # one line
    issues: Mapping[str, HealthIssue]  # by member
    findings: tuple[ClusterFinding, ...]
    preview: Preview
    differences: tuple[ClusterDifference, ...]

    @property
    def problems(self) -> tuple[str, ...]:
        """Short reasons why the cluster needs attention. A mismatch is named only by itself."""
        problems = dict.fromkeys(one.problem for one in self.differences)
        if others := tuple(problem for problem in problems if problem != MISMATCH):
            return others
        return (MISMATCH,) if problems or self.preview.plan != NO_STEPS else ()

    def failures(self, request: Request) -> list[str]:
        """Return the details of the differences that no rule allows after such a command."""
        return [one.detail for one in self.differences if request in one.fails]


def judge_cluster(observation: Observation, desired: Desired) -> Verdict:
    """Return the cluster's health summary, member issues, findings and pending plan."""
    issues = _issues_by_member(observation, desired)
    found = findings(observation, desired)
    return Verdict(
        state=health_summary(observation, desired),
        issues=issues,
        findings=found,
        preview=preview(observation, desired),
        differences=find_differences(observation, desired, issues, found),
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
