"""Observations in which one member is not healthy."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.observed import Observation, Unit
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed

CRASHES = Unit(load="loaded", active="activating", sub="auto-restart", restarts=2)

MISMATCH = "fatal: discovery failed: walpb: crc mismatch: expected: 0 computed: 725f7ca8: in file '0-0.wal'"


def crashed(journal: str, unit: Unit = CRASHES, *, quorum: bool = True) -> Observation:
    """m3 ends with this journal."""
    seen = changed(confirmed()[0], "m3", status=None, entries=None, unit=unit, journal=f"info: starting\n{journal}\n")
    return seen if quorum else changed(changed(seen, "m1", entries=None), "m2", entries=None)


def with_status(seen: Observation, name: str, **fields: object) -> Observation:
    status = seen[name].status
    assert status is not None
    fresh = copy_with(seen[name], status=copy_with(status, **fields))
    return Observation(hosts=tuple(fresh if host.name == name else host for host in seen.hosts))
