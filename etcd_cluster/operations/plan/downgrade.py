"""Steps of a minor version change besides restarts: all members need data of the same version. Pure."""

from collections.abc import Collection

from etcd_cluster.operations.plan.steps import CancelDowngrade, Downgrade, FinishVersionChange, Plan
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import EndpointStatus, Observation, minor_version

WITHOUT_DATA_VERSION = {"", "3.5"}  # minor versions that do not report the version of their data


def downgrade_target(seen: Observation) -> str:
    """The target of etcd's enabled downgrade, as a minor version; empty if no downgrade is enabled."""
    return next(
        (minor_version(status.downgrade) for status in _known(seen) if status.downgrade), ""
    )


def steps_before_restarts(seen: Observation, desired: Desired, unhealthy: Collection[str]) -> Plan:
    """The step before any member switches to another release; at most one."""
    names, wanted = _names(desired), _wanted(desired)
    target, running = downgrade_target(seen), {status.minor for status in _known(seen)}
    if not running or not wanted:
        return ()
    if target and target != wanted:
        return (
            CancelDowngrade(members=names, minor=target, reason=f"the desired version is {wanted}"),
        )
    down = all(_later(one, wanted) for one in running)
    if down and target:
        return () if _data(seen) <= {wanted} else _lower(names, wanted)
    # Another minor version can only start on data of the running version. The data of new members reach this version
    # within seconds, and only this step waits for them. While a member is down, etcd does not migrate any data.
    fresh = running == {wanted} and all(
        host.identity and {host.identity.minor} == running for host in seen.hosts
    )
    whole = running <= WITHOUT_DATA_VERSION or fresh or _data(seen) <= running
    if not unhealthy and len(running) == 1 and (target or not whole):
        return (
            FinishVersionChange(
                members=names, minor=running.pop(), reason="a change of the version was interrupted"
            ),
        )
    return _lower(names, wanted) if down else ()


def _lower(names: tuple[str, ...], wanted: str) -> Plan:
    return (Downgrade(members=names, minor=wanted),)


def steps_after_restarts(seen: Observation, desired: Desired) -> Plan:
    """The step after all members have switched to another minor version; none if the version stays the same."""
    wanted = _wanted(desired)
    if wanted in WITHOUT_DATA_VERSION or all(status.minor == wanted for status in _known(seen)):
        return ()
    return (FinishVersionChange(members=_names(desired), minor=wanted),)


def _known(seen: Observation) -> list[EndpointStatus]:
    return [host.status for host in seen.hosts if host.status]


def _data(seen: Observation) -> set[str]:
    return {minor_version(status.storage) for status in _known(seen)}


def _names(desired: Desired) -> tuple[str, ...]:
    return tuple(target.name for target in desired.members)


def _wanted(desired: Desired) -> str:
    """The desired minor version of all members; empty if it is not known yet."""
    version = minor_version(desired.members[0].revision.version)
    return version if version.replace(".", "").isdigit() else ""


def _later(one: str, other: str) -> bool:
    return tuple(map(int, one.split("."))) > tuple(map(int, other.split(".")))
