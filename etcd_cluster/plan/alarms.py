"""Refuses changes while the cause of an etcd alarm persists, then disarms the alarm. Pure."""

from etcd_cluster.advice.actions import UP, Command
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.units import size_text
from etcd_cluster.plan import refusals
from etcd_cluster.plan.questions import outdated_members
from etcd_cluster.plan.refusals import raise_quota_action
from etcd_cluster.plan.steps import DisarmAlarms, Plan, Refusal
from etcd_cluster.state.alarms import cluster_alarms, ended_alarms, is_alarm, lasting_alarms
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.space import database_sizes


def refuse_alarms(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if etcd has an alarm whose cause persists.

    The alarm makes all members unhealthy, and no fix for a single member helps.
    """
    alarms = lasting_alarms(observation, desired)
    if not alarms:
        return None
    size = max([desired.preflight.quota, *database_sizes(observation).values()])
    is_corrupt = any("CORRUPT" in alarm for alarm in cluster_alarms(observation))  # etcd's own text
    refusal = refusals.lasting_alarms(alarms, desired.stack, size, is_corrupt=is_corrupt)
    alarmed = [name for name, one in observation.statuses.items() if all(map(is_alarm, one.errors))]
    issues = health_issues(observation, desired)
    stated = tuple(issue for issue in issues if issue.member in alarmed and issue.alarms)
    return refusals.IssueRefusal(problem=refusal.problem, fix=refusal.fix, stated=stated)


def refuse_small_quota(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if a pending change would apply a quota that the database already fills.

    etcd would raise an alarm and reject all writes. A health check would not notice the problem,
    because etcd compares the size with the quota only at the next write. Return None if the cluster
    already has an alarm.
    """
    files = [host.database_file for host in observation.hosts]
    size = max(database_sizes(observation).values() or files, default=0)
    quota = desired.preflight.quota
    if (
        not 0 < quota <= size
        or cluster_alarms(observation)
        or not outdated_members(observation, desired)
    ):
        return None
    free_space = fix_option(
        Command(arguments=("free-space",), stack=desired.stack),
        UP,
        when="the current values fit into this quota",
    )
    return refusals.refusal(
        f"the database has {size_text(size)}, but settings.quota is {size_text(quota)}. "
        "With this quota, etcd accepts no writes.",
        fix_option(raise_quota_action(size), UP),
        *([free_space] if observation.has_quorum else []),
    )


def plan_disarm(observation: Observation, desired: Desired) -> Plan:
    """Plan to disarm the alarms whose causes are resolved.

    This step comes last, once all members have the desired quota. Until then, etcd rejects writes.
    """
    alarms = ended_alarms(observation, desired)
    if not alarms:
        return ()
    reason = f"the causes are resolved: {'; '.join(alarms)}"
    return (DisarmAlarms(members=desired.names, reason=reason),)
