"""Reports hosts that a `pulumi up` has not reached. Pure."""

from collections.abc import Iterator

from etcd_cluster.advice.actions import UP
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.state.finding import ClusterFinding, member_finding
from etcd_cluster.state.observed import Observation

MISSED = "missed a change of the backups, timers or time servers that other hosts have"


def missed_changes(observation: Observation) -> Iterator[ClusterFinding]:
    """Yield a finding for the hosts whose setup differs from that of the latest `install`.

    The plan shows all other missed changes, because it compares the hosts with the desired state.
    """
    setups = {name: one.setup for name, one in observation.inspections.items() if one.setup}
    latest = max(setups.values(), key=lambda setup: setup.time, default=None)
    if latest and (names := [name for name in setups if setups[name].digest != latest.digest]):
        yield member_finding("missed_change", tuple(sorted(names)), MISSED, (fix_option(UP),))
