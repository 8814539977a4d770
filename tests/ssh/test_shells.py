"""The shell of a repeated script stays on its host. A real SSH server and real shells, on loopback."""

import asyncio
import os
import signal
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.ssh import script
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.script import Script
from tests.ssh.servers import host, run

# Prints the process ID of the shell that stays, and how many runs this one knows of.
COUNT = """\
runs=$((${runs:-0} + 1))
[[ ! -e "$ROOT/slow" ]] || sleep 1
[[ ! -e "$ROOT/fails" ]] || cat "$ROOT/missing"
echo "$$ $runs"
"""
REPEATED = Script("count", is_repeated=True)


@pytest.fixture(autouse=True)
def scripts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "count.sh").write_text(COUNT)
    monkeypatch.setattr(script, "FOLDER", tmp_path)
    monkeypatch.setitem(script.PLACES, "ROOT", str(tmp_path))


def with_host(use: Callable[[Connections], Awaitable[None]]) -> None:
    async def connect() -> None:
        async with host() as member, run("", member) as hosts:
            await use(hosts)

    asyncio.run(connect())


async def shell_of(hosts: Connections, counter: Script = REPEATED) -> int:
    process, runs = (await hosts.run("m1", counter)).split()
    assert runs == "1", "each run begins without the variables of the previous one"
    return int(process)


def is_running(process: int) -> bool:
    return Path(f"/proc/{process}").exists()


async def wait_for_end(process: int) -> None:
    async with asyncio.timeout(20):
        while is_running(process):  # noqa: ASYNC110  it is no child of this process
            await asyncio.sleep(0.02)


def test_one_shell_runs_the_script_again_and_ends_with_the_connection() -> None:
    async def use() -> None:
        async with host() as member:
            async with run("", member) as hosts:
                [shell] = {await shell_of(hosts) for _ in range(3)}
            await wait_for_end(shell)

    asyncio.run(use())


@pytest.mark.parametrize("other", [Script("count"), Script("count", {"MORE": "1"}, is_repeated=True)])
def test_the_shell_ends_before_another_script_begins(other: Script) -> None:
    async def use(hosts: Connections) -> None:
        first = await shell_of(hosts)
        assert await shell_of(hosts, other) != first
        assert not is_running(first)

    with_host(use)


def test_of_two_shells_at_the_same_time_only_one_stays() -> None:
    async def use(hosts: Connections) -> None:
        shells = await asyncio.gather(shell_of(hosts), shell_of(hosts))
        assert sorted(map(is_running, shells)) == [False, True]

    with_host(use)


def test_a_later_run_ends_at_its_first_error_and_reports_it(tmp_path: Path) -> None:
    async def use(hosts: Connections) -> None:
        await shell_of(hosts)
        (tmp_path / "fails").touch()
        with pytest.raises(ScriptError) as failed:
            await shell_of(hosts)
        assert (failed.value.code, failed.value.stderr) == (1, f"cat: {tmp_path}/missing: No such file or directory")
        (tmp_path / "fails").unlink()
        await shell_of(hosts)

    with_host(use)


def test_a_later_run_has_its_time_limit(tmp_path: Path) -> None:
    async def use(hosts: Connections) -> None:
        first = await shell_of(hosts)
        (tmp_path / "slow").touch()
        with pytest.raises(UnreachableError, match=r"'count' did not end within 0\.1 s"):
            await hosts.run("m1", REPEATED, seconds=0.1)
        assert await shell_of(hosts) != first

    with_host(use)


def test_a_connection_that_breaks_in_a_later_run_is_reported_like_any_other(tmp_path: Path) -> None:
    async def use(hosts: Connections) -> None:
        await shell_of(hosts)
        (tmp_path / "slow").touch()
        connection = hosts._shells["m1"]._waiting.process.get_extra_info("connection")
        asyncio.get_running_loop().call_later(0.1, connection.abort)
        with pytest.raises(UnreachableError, match="the connection was lost while 'count' ran"):
            await shell_of(hosts)
        await shell_of(hosts)

    with_host(use)


@pytest.mark.parametrize("end", ["idle", "killed"])
def test_a_shell_that_has_ended_is_replaced(end: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(script, "IDLE_SECONDS", 0.2 if end == "idle" else 60)

    async def use(hosts: Connections) -> None:
        first = await shell_of(hosts)
        if end == "killed":
            os.kill(first, signal.SIGKILL)
        await wait_for_end(first)
        assert await shell_of(hosts) != first

    with_host(use)
