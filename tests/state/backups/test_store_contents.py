"""`status` believes the store, and not what hosts remember of it."""

import asyncio

import pytest

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.store import SECONDS, with_store
from etcd_cluster.state.backups.reports import BackupSummary, HostBackups
from etcd_cluster.state.inspection import Inspection
from tests.helpers.generated_observations import confirmed

NEWEST = '{"id": "4f0c21ab", "time": 1000, "member": "m3", "cluster_id": "c1"}'
REPORT = f'{{"every": 3600, "backup": {{"time": 1000, "ended": "done", "newest": {NEWEST}}}}}'
GONE = ScriptError("m1", "open_store", 1, "the backup store has no repository: file does not exist")


class Answers:
    """Hosts that give these answers in turn, each after so many seconds."""

    def __init__(self, *answers: str | Exception, seconds: float = 1) -> None:
        self.answers = list(answers)
        self.seconds = seconds

    async def run(self, *_: object) -> str:
        answer = self.answers.pop(0)
        if isinstance(answer, Exception):
            raise answer
        return answer

    def clock(self) -> float:
        return -self.seconds * len(self.answers)


def summary_with(answers: Answers, *doubts: str, report_of_m3: str = REPORT) -> BackupSummary:
    seen, _ = confirmed()
    report = HostBackups.model_validate_json(REPORT)
    seen = seen.with_hosts(*(copy_with(host, backups=report, clock=1020) for host in seen.hosts))
    third = copy_with(seen["m3"], backups=HostBackups.model_validate_json(report_of_m3))
    seen = copy_with(seen, hosts=(*seen.hosts[:2], third), inspections={"m3": Inspection(store=doubts)})
    return asyncio.run(with_store(seen, answers)).backups


@pytest.mark.parametrize("stored", [NEWEST, NEWEST.replace("1000", "1010").replace("4f", "5e")])
def test_the_newest_backup_or_a_later_one_in_the_store_is_no_warning(stored: str) -> None:
    summary = summary_with(Answers(f"[{stored}]"))
    assert summary.warnings == ()
    assert str(summary).startswith("newest backup: 20 s ago")


@pytest.mark.parametrize("stored", ["", NEWEST.replace("1000", "900"), NEWEST.replace('"c1"', '"c2"')])
def test_a_backup_that_the_store_lacks_does_not_count(stored: str) -> None:
    summary = summary_with(Answers(f"[{stored}]"))
    assert summary.warnings[0].startswith("the store does not have the newest backup, 4f0c21ab")
    assert str(summary).startswith("newest backup: not in the store")


def test_a_store_that_is_gone_is_named_once() -> None:
    summary = summary_with(Answers(GONE, GONE, GONE))
    assert summary.warnings == (f"m1, m2, m3: {GONE.reason}",)
    assert list(summary.fixes) == ["no_repository"]


def test_another_host_confirms_the_backup_if_one_cannot_open_the_store() -> None:
    summary = summary_with(Answers(GONE, f"[{NEWEST}]"))
    assert len(summary.warnings) == 1
    assert str(summary).startswith("newest backup: 20 s ago")


@pytest.mark.parametrize("answer", [ScriptError("m1", "open_store", 124, ""), UnreachableError("m1", "lost"), "{"])
def test_a_check_without_a_result_is_not_well_and_a_slow_one_is_not_repeated(answer: str | Exception) -> None:
    summary = summary_with(Answers(answer, seconds=SECONDS))
    assert "the store was not checked" in summary.warnings[0]
    assert str(summary).startswith("newest backup: not checked")


POSTPONED = '{"every": 3600, "backup": {"time": 1000, "ended": "skipped", "reason": "a restore is not finished"}}'


@pytest.mark.parametrize(("doubts", "report"), [(("untried",), REPORT), (("unwritable",), REPORT), ((), POSTPONED)])
def test_a_host_that_has_not_shown_that_it_can_use_the_store_tries_it(doubts: tuple[str, ...], report: str) -> None:
    summary = summary_with(Answers(GONE, f"[{NEWEST}]"), *doubts, report_of_m3=report)
    assert summary.warnings == (f"m3: {GONE.reason}",)
    assert str(summary).startswith("newest backup: 20 s ago")


@pytest.mark.parametrize(
    ("doubt", "message"), [("unwritable", "root cannot write"), ("former_path", "an earlier release")]
)
def test_a_host_that_reads_the_store_can_still_have_a_warning(doubt: str, message: str) -> None:
    [warning] = summary_with(Answers(f"[{NEWEST}]"), doubt).warnings
    assert warning.startswith(f"m3: {message}")


def test_a_store_that_is_only_read_needs_no_write_access() -> None:
    read_only = '{"every": 3600, "read_only": true}'
    assert summary_with(Answers(f"[{NEWEST}]"), "untried", "unwritable", report_of_m3=read_only).warnings == ()
