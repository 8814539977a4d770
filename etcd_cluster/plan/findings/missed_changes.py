"""Reports hosts that a `pulumi up` has not reached. Pure."""

from collections.abc import Iterator, Mapping

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.state.finding import ClusterFinding, member_finding
from etcd_cluster.state.inspection import HostSetup
from etcd_cluster.state.observed import Observation

MISSED = "missed a change of the backups, timers or time servers that other hosts have"


def missed_changes(observation: Observation) -> Iterator[ClusterFinding]:
    """Yield a finding for the hosts whose setup differs from that of the latest `install`.

    The plan shows all other missed changes, because it compares the hosts with the desired state.
    """
    setups = {name: one.setup for name, one in observation.inspections.items() if one.setup}
    if names := outdated_hosts(setups):
        yield member_finding("missed_change", names, MISSED, (fix_option(UP),))


def outdated_hosts(setups: Mapping[str, HostSetup]) -> tuple[str, ...]:
    """Return the sorted names of the hosts whose setup differs from the most recent one."""
    latest = max(setups.values(), key=lambda setup: setup.time, default=None)
    return tuple(name for name in sorted(setups) if latest and setups[name].digest != latest.digest)
