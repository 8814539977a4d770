"""Plans the steps of a minor version change other than the restarts. Pure.

All members need data of the same version. The steps depend only on the status that members report,
so a killed run needs no saved progress. A downgrade that is not configured is cancelled: an upgrade
to 3.7 starts one for its raft snapshots.
"""

from collections.abc import Collection

from etcd_cluster.etcd.versions import minor_version, version_numbers
from etcd_cluster.plan.questions import names_of
from etcd_cluster.plan.steps import CancelDowngrade, Downgrade, FinishVersionChange, Plan
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

WITHOUT_DATA_VERSION = {"", "3.5"}  # minor versions that do not report the version of their data


def downgrade_target(observation: Observation) -> str:
    """Return the target minor version of etcd's enabled downgrade, or "" if none is enabled."""
    for status in observation.statuses.values():
        if status.downgrade:
            return minor_version(status.downgrade)
    return ""


def steps_before_join(observation: Observation) -> Plan:
    """Plan to cancel etcd's downgrade mode if enabled, because no new member can start in it.

    See `allowedVersionRange` in etcdserver/cluster_util.go. The downgrade can continue after the
    join, because the data stays at the older version as long as one member runs that version.
    """
    serving = Observation(hosts=tuple(observation.hosts_with_quorum))
    target = downgrade_target(serving)
    if not target:
        return ()
    reason = "no member can join while it is enabled"
    return (CancelDowngrade(members=names_of(serving.hosts), minor=target, reason=reason),)


def steps_before_restarts(
    observation: Observation, desired: Desired, unhealthy: Collection[str]
) -> Plan:
    """Plan to start, cancel or finish etcd's data migration before a release change, if needed."""
    names = desired.names
    wanted = _desired_minor(desired)
    running = _running_minors(observation)
    if not running or not wanted:
        return ()
    target = downgrade_target(observation)
    if target and target != wanted:
        reason = f"the desired version is {wanted}"
        return (CancelDowngrade(members=names, minor=target, reason=reason),)
    downgrade = Downgrade(members=names, minor=wanted)
    is_downgrade = all(version_numbers(minor) > version_numbers(wanted) for minor in running)
    if is_downgrade and target:
        return () if _data_minors(observation) <= {wanted} else (downgrade,)
    # While a member is down, etcd does not migrate any data.
    can_migrate = not unhealthy and len(running) == 1
    if can_migrate and (target or not _are_data_migrated(observation, wanted)):
        [minor] = running
        reason = "a change of the version was interrupted"
        return (FinishVersionChange(members=names, minor=minor, reason=reason),)
    return (downgrade,) if is_downgrade else ()


def steps_after_restarts(observation: Observation, desired: Desired) -> Plan:
    """Plan the wait for the data migration after a minor version change, if there is one."""
    wanted = _desired_minor(desired)
    if wanted in WITHOUT_DATA_VERSION or _running_minors(observation) <= {wanted}:
        return ()
    return (FinishVersionChange(members=desired.names, minor=wanted),)


def _are_data_migrated(observation: Observation, wanted: str) -> bool:
    """Return whether etcd's storage version has caught up with its running minor version.

    The cluster can change to another minor version only after that. If all members were created
    with the minor version `wanted` and still run it, the result is True, because their storage
    version catches up within seconds.
    """
    running = _running_minors(observation)
    if running <= WITHOUT_DATA_VERSION or _data_minors(observation) <= running:
        return True
    began_with_wanted = all(
        host.identity and host.identity.minor == wanted for host in observation.hosts
    )
    return running == {wanted} and began_with_wanted


def _running_minors(observation: Observation) -> set[str]:
    return {status.minor for status in observation.statuses.values()}


def _data_minors(observation: Observation) -> set[str]:
    return {minor_version(status.storage) for status in observation.statuses.values()}


def _desired_minor(desired: Desired) -> str:
    """Return the desired minor version of all members, or "" if it is not known yet."""
    minor = minor_version(desired.version)
    return minor if minor.replace(".", "").isdigit() else ""
