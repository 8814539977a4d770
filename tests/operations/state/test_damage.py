"""Damaged data of a member are recognised in its journal, and the text names the way to new data."""

import pytest

from etcd_cluster.operations.state.damage import damage
from etcd_cluster.operations.state.health import health_issues
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.service import Unit
from tests.operations.drawn import confirmed
from tests.operations.plan.test_planner import changed

CRASHES = Unit(load="loaded", active="activating", sub="auto-restart", restarts=2)
MISMATCH = "fatal: discovery failed: walpb: crc mismatch: expected: 0 computed: 725f7ca8: in file '0-0.wal'"


def crashed(journal: str, unit: Unit = CRASHES, *, quorum: bool = True) -> Observation:
    """m3 ends with this journal."""
    seen = changed(confirmed()[0], "m3", status=None, entries=None, unit=unit, journal=f"info: starting\n{journal}\n")
    return seen if quorum else changed(changed(seen, "m1", entries=None), "m2", entries=None)


def reason(seen: Observation) -> str:
    return damage(seen["m3"], seen)


def test_a_damaged_log_leads_to_the_rebuild_of_the_member() -> None:
    words = reason(crashed(MISMATCH))
    assert "the data of m3 are damaged (walpb: crc mismatch" in words
    assert "raise `rebuild` of m3" in words


def test_without_quorum_no_member_can_be_rebuilt() -> None:
    words = reason(crashed(MISMATCH, quorum=False))
    assert "rebuild" not in words
    assert "docs/recovery.md" in words


@pytest.mark.parametrize(
    "journal",
    [
        "fatal: failed to open WAL: wal: file not found which matches the snapshot index '12'",
        "fatal: failed to read WAL, cannot be repaired: walpb: crc mismatch",
        "panic: failed to recover v3 backend from snapshot: failed to find database snapshot file",
        "panic: failed to open database: invalid database",
        "panic: assertion failed: Page expected to be: 5, but self identifies as 6365935209750747224",
        "panic: tocommit(44) is out of range [lastIndex(0)]. Was the raft log corrupted, truncated, or lost?",
    ],
)
def test_every_part_of_the_data_can_be_damaged(journal: str) -> None:
    assert "rebuild" in reason(crashed(journal))


@pytest.mark.parametrize(
    "journal",
    [
        "fatal: failed to open WAL: open /opt/etcd/data/member/wal: permission denied",
        "fatal: failed to create WAL: write /opt/etcd/data/member/wal/0.tmp: no space left on device",
        "warn: walpb: crc mismatch",
    ],
)
def test_data_that_are_not_damaged_stay(journal: str) -> None:
    assert reason(crashed(journal)) == ""


def test_the_journal_of_former_data_does_not_count() -> None:
    """A rebuilt member starts with an empty log, and its journal still has the errors from before."""
    assert reason(crashed(MISMATCH, Unit(load="loaded", active="activating", sub="start"))) == ""


def test_the_health_check_does_not_wait_for_a_member_with_damaged_data() -> None:
    [issue] = health_issues(crashed(MISMATCH), confirmed()[1])
    assert issue.final
    assert "raise `rebuild` of m3" in issue.headline
