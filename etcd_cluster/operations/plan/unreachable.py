"""Refuses changes while the host of a member is unreachable, and has the ways out. Pure."""

from collections.abc import Collection

from etcd_cluster.operations.plan import refusals
from etcd_cluster.operations.plan.lost_quorum import restore_ways
from etcd_cluster.operations.plan.members import (
    can_repairs_bring_quorum,
    names_of,
    repairable_voters,
)
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, Fix, way
from etcd_cluster.operations.state.health import HealthIssue, health_issues, repair_action
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.unreachable import unreachable_fix


def refuse_unreachable(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal if the host of a member of an existing cluster is unreachable."""
    if not seen.unreachable:
        return None
    issues = issues_blocking_quorum(seen, desired)
    fix = ways_while_unreachable(seen, desired, seen.why_unreachable, issues)
    return refusals.unreachable_host(seen.unreachable_text, fix, issues, quorum=seen.has_quorum)


def ways_while_unreachable(
    seen: Observation, desired: Desired, names: Collection[str], issues: Collection[HealthIssue]
) -> Fix:
    """All ways out while these hosts are unreachable. A restore is the last one.

    `issues` are those of `issues_blocking_quorum`.
    """
    ways = unreachable_fix(seen, desired, names)
    if issues:
        ways += (way(repair_action(issues), AGAIN, when="the cluster must work before that"),)
    return ways + restore_ways(seen, desired)


def issues_blocking_quorum(seen: Observation, desired: Desired) -> list[HealthIssue]:
    """The issues after whose repair the reachable members have quorum.

    None if there is quorum, or no such repair.
    """
    if seen.has_quorum or not can_repairs_bring_quorum(seen, desired):
        return []
    voters = names_of(repairable_voters(seen))
    issues = health_issues(seen, desired)
    return [issue.without_journal() for issue in issues if issue.member in voters and issue.fix]
