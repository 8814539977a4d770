"""Runs that lock the same hosts, with real SSH servers on loopback, real shells and real locks."""

import asyncio
import json
import signal
import sys
import textwrap
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import RefusalError, UnreachableError
from etcd_cluster.ssh import host_lock, script
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired, DesiredMember
from tests.cli.calls import answer_on
from tests.ssh.servers import USER, host, private, run, target

PROJECT = Path(__file__).parents[2]
CHANGE = Script("mark_last_good", {"REVISION": "1"})
OTHER_RUN = """
    import asyncio, json, sys
    from etcd_cluster.advice.errors import OperationError
    from etcd_cluster.ssh import host_lock, script
    from etcd_cluster.ssh.connections import Connections
    from etcd_cluster.ssh.script import Script
    from etcd_cluster.state.desired import DesiredLimits, DesiredMember

    async def run():
        script.PLACES.update(json.loads(sys.argv[1]))
        host_lock.HEARTBEAT_TIMEOUT = int(sys.argv[2])
        target = DesiredMember.model_validate_json(sys.stdin.readline())
        async with Connections((target,), DesiredLimits(), patience=0, run="other@elsewhere") as hosts:
            assert await hosts.lock(["m1"])
            print("held", flush=True)
            await asyncio.to_thread(sys.stdin.readline)
            try:
                await hosts.run("m1", Script("mark_last_good", {"REVISION": "1"}))
            except OperationError as error:
                print(error, flush=True)

    asyncio.run(run())
    """


@pytest.fixture(autouse=True)
def places(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A directory replaces the host."""
    for place in ("HELD", "LOCK", "ROOT"):
        monkeypatch.setitem(script.PLACES, place, str(tmp_path / place))
    (tmp_path / "ROOT").mkdir()


def test_a_host_is_locked_for_a_second_run_until_the_first_run_ends() -> None:
    async def use() -> None:
        async with host() as there:
            async with run("one@here", there) as first, run("two@there", there, seconds=0) as second:
                assert await first.lock(["m1"])
                with pytest.raises(RefusalError, match=r"m1 is locked by one@here\.\nWait until that run ends"):
                    await second.lock(["m1"])
                assert not await first.lock(["m1"]), "a lock that the run already has is not new"
                await first.run("m1", CHANGE)
            async with run("two@there", there, seconds=0) as second:
                assert await second.lock(["m1"])

    asyncio.run(use())


@asynccontextmanager
async def elsewhere(there: DesiredMember) -> AsyncIterator[asyncio.subprocess.Process]:
    """A process that has locked the host. It changes the host after it has read a line."""
    pipe = asyncio.subprocess.PIPE
    code = textwrap.dedent(OTHER_RUN)
    given = (json.dumps(script.PLACES), str(host_lock.HEARTBEAT_TIMEOUT))
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-c", code, *given, cwd=PROJECT, stdin=pipe, stdout=pipe
    )
    assert process.stdin
    assert process.stdout
    shown = there.model_dump(mode="json")
    shown["host"]["private_key"] = private(USER).get_secret_value()
    process.stdin.write(json.dumps(shown).encode() + b"\n")
    assert await process.stdout.readline() == b"held\n"
    try:
        yield process
    finally:
        if process.returncode is None:
            process.kill()
        await process.communicate()


@pytest.mark.slow
def test_a_killed_run_locks_no_host_any_more() -> None:
    async def use() -> None:
        async with host() as there, elsewhere(there) as other, run("one@here", there) as own:
            waiting = asyncio.create_task(own.lock(["m1"]))
            await asyncio.sleep(3 * host_lock.PAUSE)
            assert not waiting.done()
            other.kill()
            assert await waiting

    asyncio.run(use())


@pytest.mark.slow
def test_a_suspended_run_loses_its_locks_and_changes_nothing_after_another_run_had_them(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(host_lock, "HEARTBEAT_TIMEOUT", 1)

    async def use() -> None:
        async with host() as there, elsewhere(there) as other:
            other.send_signal(signal.SIGSTOP)
            async with run("one@here", there, seconds=60) as own:
                assert await own.lock(["m1"])
            other.send_signal(signal.SIGCONT)
            output, _ = await other.communicate(b"continue\n")
            assert "this run has lost its lock to one@here" in output.decode()

    asyncio.run(use())


def test_an_unreachable_host_is_not_waited_for() -> None:
    async def use() -> None:
        async with host() as there, run("one@here", target("m0", 1), there) as own:
            assert await own.lock(["m0", "m1"])
            assert not await own.lock(["m0", "m1"])

    asyncio.run(use())


def test_a_run_locks_a_host_again_after_a_broken_connection() -> None:
    async def use() -> None:
        async with host() as there, run("one@here", there) as own:
            assert await own.lock(["m1"])
            with pytest.raises(UnreachableError):
                await own.run("m1", CHANGE, seconds=0)
            assert await own.lock(["m1"])
            await own.run("m1", CHANGE)

    asyncio.run(use())


@pytest.mark.slow
@pytest.mark.parametrize("command", ["status", "plan", "observe", "logs m1 --lines 1"])
def test_commands_that_change_nothing_do_not_wait_for_locks(command: str, tmp_path, monkeypatch) -> None:
    (tmp_path / "journalctl").write_text("#!/bin/sh\n")  # an ordinary user may not read the real journal
    (tmp_path / "journalctl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")

    async def use() -> None:
        async with host() as there, elsewhere(there) as other:
            async with run("two@there", there, seconds=0) as own:
                await answer_on(own, Desired(cluster="c", stack="s", members=(there,)), *command.split())
            other.kill()
            async with run("three@there", there) as own:
                assert await own.lock(["m1"])

    asyncio.run(use())
