"""etcd alarms, and whether their causes are resolved. Pure.

Every member reports all alarms of the cluster.
"""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.names import group_by_text
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import EndpointStatus, Observation, ObservedHost

# Fraction of the quota above which the next writes would raise the alarm again.
FITTING_SHARE = 0.9
ENDLESS_QUOTA = 1 << 63


def is_alarm(error: str) -> bool:
    """Return whether an error in a member's status is an alarm. A missing leader is not."""
    return "alarm:" in error


def reported_alarms(status: EndpointStatus) -> tuple[str, ...]:
    """Return the alarms among the errors that the member reports."""
    return tuple(error.strip() for error in status.errors if is_alarm(error))


def lasting_errors(host: ObservedHost, desired: Desired) -> tuple[str, ...]:
    """Return the member's errors, without NOSPACE if its database is far below the quota again."""
    status = host.status
    if status is None:
        return ()
    if status.db_size >= FITTING_SHARE * desired.preflight.quota:
        return status.errors
    return tuple(error for error in status.errors if "NOSPACE" not in error)


def cluster_alarms(observation: Observation) -> tuple[str, ...]:
    """Return all alarms that any member reports."""
    alarms = {
        alarm for status in observation.statuses.values() for alarm in reported_alarms(status)
    }
    return tuple(sorted(alarms))


def lasting_alarms(observation: Observation, desired: Desired) -> list[str]:
    """Return the alarms as "members: alarm", except NOSPACE of databases well below the quota."""
    return group_by_text(
        (host.name, error.strip())
        for host in observation.hosts
        for error in lasting_errors(host, desired)
        if is_alarm(error)
    )


def ended_alarms(observation: Observation, desired: Desired) -> tuple[str, ...]:
    """Return the alarms to disarm: all if they are NOSPACE and the databases fit again, else ()."""
    if lasting_alarms(observation, desired):
        return ()
    return cluster_alarms(observation)


def without_quota(desired: Desired) -> Desired:
    """Return the desired state with an unlimited quota, so a full database counts as healthy.

    Such a member still reads, votes and leads.
    """
    preflight = copy_with(desired.preflight, quota=ENDLESS_QUOTA)
    return copy_with(desired, preflight=preflight)
