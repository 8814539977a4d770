"""Reports hosts whose backups, timers or time servers are not those of the last run. Pure."""

from collections.abc import Iterator, Mapping

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.finding import ClusterFinding, member_finding
from etcd_cluster.state.inspection import HostSetup
from etcd_cluster.state.observed import Observation

MISSED = "missed a change of the backups, timers or time servers that other hosts have"
UNFINISHED = "got other backups, timers or time servers from a 'pulumi up' that has not finished"


def missed_changes(observation: Observation, desired: Desired) -> Iterator[ClusterFinding]:
    """Yield a finding for hosts whose setup differs from the latest one, or from the last run's.

    The plan shows all other missed changes, because it compares the hosts with the desired state.
    """
    setups = {name: one.setup for name, one in observation.inspections.items() if one.setup}
    if names := outdated_hosts(setups):
        yield member_finding("missed_change", names, MISSED, (fix_option(UP),))
    elif names := tuple(one for one in sorted(setups) if _is_unfinished(one, observation, desired)):
        yield member_finding("missed_change", names, UNFINISHED, (fix_option(UP),))


def outdated_hosts(setups: Mapping[str, HostSetup]) -> tuple[str, ...]:
    """Return the sorted names of the hosts whose setup differs from the most recent one."""
    latest = max(setups.values(), key=lambda setup: setup.time, default=None)
    return tuple(name for name in sorted(setups) if latest and setups[name].digest != latest.digest)


def _is_unfinished(name: str, observation: Observation, desired: Desired) -> bool:
    last, setup = desired.last_run, observation.inspections[name].setup
    if last and last.setup_digest and setup:
        return setup.digest != last.setup_digest
    return bool(last and last.has_backups and not observation[name].backups)  # as 0.9.0 recorded it
