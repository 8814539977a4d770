"""Adds the causes that `status` reports to the error of a run.

A health check does not read enough from the hosts to find them.
"""

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import with_other_action
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.inspection import inspect_hosts
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.causes import known_cause
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import issue_of, repair_action


async def add_inspected_causes(error: OperationError, desired: Desired, hosts: Hosts) -> None:
    """Inspect the hosts where etcd does not answer, and put any better cause into `error`."""
    silent = {issue.member for issue in error.issues if issue.is_silent}.intersection(desired.names)
    inspections = await inspect_hosts(sorted(silent), desired, hosts, whole=False)
    suspects = [name for name, one in inspections.items() if one.changed or one.unreadable]
    if not suspects:
        return
    members = tuple(map(desired.target, suspects))
    observation = await observe(copy_with(desired, members=members), hosts)
    inspected = copy_with(observation, inspections=inspections)
    for host in observation.hosts:
        cause = known_cause(host, inspected)
        if cause and cause != known_cause(host, observation):
            _replace_issue(error, issue_of(host, cause))


def _replace_issue(error: OperationError, better: HealthIssue) -> None:
    previous = next(issue for issue in error.issues if issue.member == better.member)
    parts = error.parts if previous in error.parts else (*error.parts, previous)
    problem = tuple(better if part == previous else part for part in parts)
    vague = repair_action(error.issues)
    error.issues = tuple(better if issue is previous else issue for issue in error.issues)
    error.reword(problem, *with_other_action(error.fix, vague, repair_action(error.issues)))
