"""Alarms of etcd, and whether their causes have ended. Every member reports all alarms of the cluster. Pure."""

from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.names import group_by_text
from etcd_cluster.operations.state.observed import EndpointStatus, Observation, ObservedHost

ROOM = 0.9  # of the quota: with a larger database, the next writes would raise the alarm again
ALARM_PREFIX = "alarm:"


def reported_alarms(status: EndpointStatus) -> tuple[str, ...]:
    """The alarms among the errors that the member reports. A missing leader is an error, but no alarm."""
    return tuple(error.strip() for error in status.errors if ALARM_PREFIX in error)


def lasting_errors(host: ObservedHost, desired: Desired) -> tuple[str, ...]:
    """The errors that the member reports, without NOSPACE if the database fits into the desired quota."""
    status = host.status
    return (
        tuple(error for error in status.errors if not _ended(error, status, desired))
        if status
        else ()
    )


def cluster_alarms(seen: Observation) -> tuple[str, ...]:
    """All alarms that any member reports."""
    return tuple(
        sorted(
            {alarm for host in seen.hosts if host.status for alarm in reported_alarms(host.status)}
        )
    )


def lasting_alarms(seen: Observation, desired: Desired) -> list[str]:
    """The alarms whose causes have not ended, each with the names of the members that report it."""
    reports = [
        (host.name, error.strip()) for host in seen.hosts for error in lasting_errors(host, desired)
    ]
    return group_by_text((name, error) for name, error in reports if ALARM_PREFIX in error)


def ended_alarms(seen: Observation, desired: Desired) -> tuple[str, ...]:
    """The alarms to disarm, if the causes of all alarms have ended; none otherwise."""
    return () if lasting_alarms(seen, desired) else cluster_alarms(seen)


def without_quota(desired: Desired) -> Desired:
    """A desired state in which a member with a full database is healthy: it still reads, votes and leads."""
    return desired.model_copy(
        update={"preflight": desired.preflight.model_copy(update={"quota": 1 << 63})}
    )


def _ended(error: str, status: EndpointStatus, desired: Desired) -> bool:
    return "NOSPACE" in error and status.db_size < ROOM * desired.preflight.quota
