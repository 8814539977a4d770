"""When an installation counts as stalled, and what stopping it leaves behind."""

import asyncio
import os
import signal
import subprocess
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from types import SimpleNamespace

import pytest

from etcd_cluster.components.engine import messages
from etcd_cluster.components.members import deadline
from etcd_cluster.components.members.deadline import CHECKS, Activity, Deadline, has_progressed
from etcd_cluster.components.remote import stages
from etcd_cluster.components.remote.commands import script_text
from etcd_cluster.components.remote.shell_input import READER_MARK, shell_input
from etcd_cluster.config.limits import Limits
from etcd_cluster.shell import library
from tests.helpers.directory import Place


def activity(written: int = 0, cpu_seconds: float = 0) -> Activity:
    return Activity(written=written, cpu_seconds=cpu_seconds, programs="dnf")


@pytest.mark.parametrize(
    ("now", "elapsed", "expected"),
    [
        pytest.param(activity(), 100, False, id="asleep"),
        pytest.param(activity(cpu_seconds=0.5), 100, False, id="polls for a lock"),
        pytest.param(activity(written=1), 100_000, True, id="slow download"),
        pytest.param(activity(cpu_seconds=50), 1000, True, id="emulated VM"),
        pytest.param(activity(cpu_seconds=50), 4000, False, id="endless loop"),
    ],
)
def test_what_counts_as_progress(now: Activity, elapsed: float, expected: bool) -> None:
    assert has_progressed(activity(), now, elapsed, Limits()) == expected


def watched(monkeypatch: pytest.MonkeyPatch, readings: list[Activity | None]) -> list[str]:
    """What the watch prints and does, if the host gives these readings and the work then ends."""
    events: list[str] = []

    async def read(_: Deadline, **values: str) -> Activity | None:
        events.extend(values)
        if not values and not readings:
            raise asyncio.CancelledError
        return None if values else readings.pop(0)

    monkeypatch.setattr(Deadline, "_read_activity", read)
    monkeypatch.setattr(messages, "report_error", events.append)
    monkeypatch.setattr(messages, "warn", events.append)
    monkeypatch.setattr(deadline, "asyncio", SimpleNamespace(Lock=asyncio.Lock, sleep=lambda _: asyncio.sleep(0)))
    with suppress(asyncio.CancelledError):
        asyncio.run(Deadline(SimpleNamespace(name="m2"), Limits()).watch())
    return events


def test_work_is_stopped_only_after_a_whole_limit_without_progress(monkeypatch: pytest.MonkeyPatch) -> None:
    assert watched(monkeypatch, [activity(written) for written in range(9) for _ in range(CHECKS)]) == []
    error, stop = watched(monkeypatch, [activity()] * (CHECKS + 1))
    assert error.startswith("m2: the installation made no progress within limits.step, 300 s")
    assert stop == "STOP"


def test_work_that_cannot_be_observed_gets_one_warning_and_may_continue(monkeypatch: pytest.MonkeyPatch) -> None:
    [warning] = watched(monkeypatch, [activity(), *[None] * (3 * CHECKS), activity(1)])
    assert "cannot be stopped" in warning


@pytest.fixture
def installation(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[subprocess.Popen[str]]:
    """An installation with the argument `tmp_path`. It hangs in a program that ignores SIGTERM."""
    hang = """begin_staging ./store; sh -c 'trap "" TERM; echo hangs; exec sleep 600'"""
    (tmp_path / "time.sh").write_text(f"{library.source_line('staging')}{hang}\n")
    monkeypatch.setattr(stages, "SCRIPTS", tmp_path)
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    with subprocess.Popen(["bash", "-s", "--", tmp_path], text=True, cwd=tmp_path, process_group=0, **pipes) as shell:
        try:
            shell.stdin.write(shell_input(script_text("time.sh", INSTALL_MEMBER="m2"), ""))
            shell.stdin.close()
            assert shell.stdout.readline() == "hangs\n"
            yield shell
        finally:
            with suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)


@pytest.mark.slow
def test_a_stopped_installation_names_its_stage_and_leaves_nothing(
    installation: subprocess.Popen[str], tmp_path: Path
) -> None:
    assert READER_MARK in Path(f"/proc/{installation.pid}/cmdline").read_text()
    place = Place(tmp_path)
    values = {"UPLOAD": "", "MARK": str(tmp_path)}  # READER_MARK would also match the shells of other tests
    first, second = (Activity.read(place.run("watch_work", **values).stdout) for _ in range(2))
    assert (first.written, second.programs, installation.poll()) == (second.written, "sleep", None)
    assert list(tmp_path.glob(".incoming.*"))

    assert place.run("watch_work", STOP="yes", **values).returncode == 0
    assert "on the host of m2 failed while configuring the time servers" in installation.stderr.read()
    assert not list(tmp_path.glob(".incoming.*"))
    assert Activity.read(place.run("watch_work", **values).stdout) is None
