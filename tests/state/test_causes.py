"""Why etcd does not run: each known cause is named with its fix, no cause is guessed, and no plan waits for it."""

import pytest

from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.invocation import SUBJECT, Subject
from etcd_cluster.plan.lost_quorum import restore_options
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.preview.preview import preview
from etcd_cluster.state.causes import damage_cause
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Observation, Unit
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed
from tests.helpers.symptoms import CRASHES, MISMATCH, crashed

REBUILD = "pulumi config set --path etcd-cluster:members.m3.rebuild 3 &&\n  pulumi up"


@pytest.fixture(autouse=True)
def _rebuilt_twice(_no_subject: None) -> None:
    SUBJECT.set(Subject(read_value=lambda _: "2"))


def reason(seen: Observation) -> str:
    found = damage_cause(seen["m3"], seen)
    return problem_with_fix(found.message, found.fix) if found else ""


def test_a_damaged_log_leads_to_the_rebuild_of_the_member() -> None:
    message = reason(crashed(MISMATCH))
    assert "the data of m3 is damaged (walpb: crc mismatch" in message
    assert REBUILD in message


def test_the_errors_of_archived_data_count_for_nothing() -> None:
    assert reason(changed(crashed(MISMATCH), "m3", data=False, identity=None, initial=None)) == ""


def test_without_quorum_no_member_can_be_rebuilt() -> None:
    message = str(plan(crashed(MISMATCH, quorum=False), confirmed()[1]))
    assert "rebuild" not in message
    assert "restore --from m1" in message


@pytest.mark.parametrize(
    "journal",
    [
        "fatal: failed to open WAL: wal: file not found which matches the snapshot index '12'",
        "fatal: failed to read WAL, cannot be repaired: walpb: crc mismatch",
        "panic: failed to recover v3 backend from snapshot: failed to find database snapshot file",
        "fatal: discovery failed: proto: wrong wireType = 2 for field Type",
        "panic: failed to open database: invalid database",
        "unexpected fault address 0x7f3a\nfatal error: fault\n[signal SIGBUS: bus error code=0x2 addr=0x7f3a]",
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


def test_the_journal_of_previous_data_does_not_count() -> None:
    """A rebuilt member starts with an empty log, and its journal still has the errors from before."""
    assert reason(crashed(MISMATCH, Unit(load="loaded", active="activating", sub="start"))) == ""


def test_the_health_check_does_not_wait_for_a_member_with_damaged_data() -> None:
    [issue] = health_issues(crashed(MISMATCH), confirmed()[1])
    assert issue.final
    assert REBUILD in str(issue)


def named(seen: Observation) -> str:
    [issue] = health_issues(seen, confirmed()[1])
    return issue.message


@pytest.mark.parametrize(
    ("journal", "message"),
    [
        ("fatal: failed to commit tx: write /opt/etcd/data/member/snap/db: no space left on device", "is full"),
        ("fatal: discovery failed: open /opt/etcd/data/member/.touch: read-only file system", "is read-only"),
        ("fatal: failed to save Raft hard state and entries: input/output error", "a disk reports errors"),
        ("fatal: discovery failed: listen tcp 192.0.2.3:2380: bind: address already in use", "uses the port 2380"),
        ("fatal: discovery failed: listen tcp 192.0.2.3:2380: bind: cannot assign requested address", "192.0.2.3."),
        ("panic: failed to open database: open /opt/etcd/data/member/snap/db: permission denied", "chown -R etcd:"),
        ("etcd does not start: [...], but /opt/etcd/data/member/wal is empty.", "chown -R etcd:"),
        ("fatal error: runtime: out of memory", "too little memory"),
    ],
)
def test_a_fault_of_the_host_is_named_and_the_plan_tries_a_start(journal: str, message: str) -> None:
    seen = crashed(journal)
    [issue] = health_issues(seen, confirmed()[1])
    assert message in problem_with_fix(issue.message, issue.fix)
    assert preview(seen, confirmed()[1]).advice == str(issue.fix[0])
    assert [str(step) for step in plan(seen, confirmed()[1])] == ["restart m3 (unhealthy)"]


def test_an_unknown_error_is_quoted_and_an_earlier_attempt_does_not_count() -> None:
    earlier = f"{MISMATCH}\nfatal: no space left on device\nStarting etcd.service - etcd..."
    seen = crashed(f"{earlier}\nfatal: something new\netcd.service: Main process exited, code=exited, status=1/FAILURE")
    assert named(seen) == f"etcd does not answer clients ({CRASHES}; fatal: something new)"


def test_a_member_that_starts_again_is_not_blamed_for_its_previous_failure() -> None:
    starting = Unit(load="loaded", active="activating", sub="start", restarts=3)
    assert "full" not in named(crashed("fatal: no space left on device", starting))


def test_damaged_data_are_refused_but_not_the_rebuild_that_the_refusal_advises() -> None:
    seen, wanted = crashed(MISMATCH), confirmed()[1]
    assert REBUILD in preview(seen, wanted).refusal
    assert preview(seen, wanted, joining=["m3"]).steps.startswith("m3 leaves, and joins again without data")


def test_a_member_whose_disk_is_not_mounted_is_started_and_never_replaced() -> None:
    seen = changed(crashed("", Unit(load="loaded")), "m3", unmounted="/opt/etcd/data")
    assert "/opt/etcd/data is not mounted" in named(seen)
    assert str(plan(seen, confirmed()[1])[0]) == "start m3 (not running)"
    looks_empty = changed(seen, "m3", unmounted="/opt", data=False, identity=None, initial=None, current=None)
    assert "m3: etcd cannot start, because /opt is not mounted" in str(plan(looks_empty, confirmed()[1]))


def test_an_unknown_error_points_to_the_journal_and_offers_no_rebuild() -> None:
    advice = preview(crashed("fatal: something new"), confirmed()[1]).advice
    assert "journalctl -u etcd" in advice
    assert "rebuild" not in advice


def test_after_an_unknown_crash_the_rebuild_is_the_last_way() -> None:
    [issue] = health_issues(crashed("panic: runtime error: index out of range"), confirmed()[1])
    read, rebuild = map(str, issue.fix)
    assert "journalctl -u etcd" in read
    assert REBUILD in rebuild


def test_an_empty_journal_is_named_and_nobody_is_sent_to_read_it() -> None:
    [issue] = health_issues(changed(crashed(""), "m3", journal=""), confirmed()[1])
    assert "the journal is empty" in issue.message
    assert "Storage=auto" in str(issue)
    assert "journalctl" not in str(issue)


def test_a_snapshot_comes_before_the_data_of_a_removed_member() -> None:
    seen = crashed("warn: server error: the member has been permanently removed from the cluster", quorum=False)
    assert "--from m3" not in problem_with_fix("", restore_options(seen, confirmed()[1]))
    for name in ("m1", "m2"):
        seen = changed(seen, name, data=False, status=None)
    first, last = map(str, restore_options(seen, confirmed()[1]))
    assert "--from FILE" in first
    assert "m3 was removed from the cluster, and lacks all writes" in last
