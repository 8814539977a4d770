"""Interrupts of a run."""

import asyncio
import os
import signal
import subprocess
import sys
import textwrap

import pytest

from etcd_cluster.advice.errors import NotHealthyError, StoppedError
from etcd_cluster.apply.converge import converge
from etcd_cluster.common.copies import copy_with
from etcd_cluster.ssh.script import Script
from tests.helpers.desired_states import desired, file_set
from tests.helpers.world import World, world


def rolling() -> World:
    place = world(3)
    asyncio.run(converge(place.wanted, place))
    place.wanted = desired(3, file_set("faster"))
    return place


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_after_an_interrupt_the_current_step_and_its_health_check_are_finished(
    number: signal.Signals, monkeypatch: pytest.MonkeyPatch
) -> None:
    place = rolling()
    run = World.run

    async def signalled(self: World, name: str, script: Script, seconds: float | None = None) -> str:
        if script.name == "switch_file_set":
            os.kill(os.getpid(), number)
            await asyncio.sleep(0.05)
        return await run(self, name, script, seconds)

    monkeypatch.setattr(World, "run", signalled)
    before = len(place.done)
    with pytest.raises(StoppedError, match="between two steps"):
        asyncio.run(converge(place.wanted, place))
    assert place.done[before:] == [("switch_file_set", "m2"), ("mark_last_good", "m2")]


def test_after_a_run_a_signal_does_the_same_as_before() -> None:
    before = signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        rolling()
        assert signal.getsignal(signal.SIGTERM) is signal.default_int_handler
    finally:
        signal.signal(signal.SIGTERM, before)


def test_a_run_that_waits_for_another_run_stops_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    place = rolling()

    async def waiting(*_: object) -> bool:
        os.kill(os.getpid(), signal.SIGINT)
        await asyncio.sleep(60)
        return True

    monkeypatch.setattr(World, "lock", waiting)
    before = len(place.done)
    with pytest.raises(StoppedError, match="stopped while it waited"):
        asyncio.run(converge(place.wanted, place))
    assert len(place.done) == before


def test_the_second_signal_interrupts_the_step(monkeypatch: pytest.MonkeyPatch) -> None:
    place = rolling()

    async def signalled(self: World, seconds: float) -> None:  # noqa: ARG001
        os.kill(os.getpid(), signal.SIGINT)
        await asyncio.sleep(0.01)
        os.kill(os.getpid(), signal.SIGTERM)
        await asyncio.sleep(60)

    monkeypatch.setattr(World, "sleep", signalled)
    before = len(place.done)
    with pytest.raises(StoppedError, match="stopped in the middle of a step"):
        asyncio.run(converge(place.wanted, place))
    assert place.done[before:] == [("switch_file_set", "m2")]


DETACHED = """
    import os, signal, sys, time
    from etcd_cluster.local.detach import detach

    def work():
        received = []

        def handle(number, _):
            received.append(number)
            os.write(1, b"interrupted\\n")  # print() fails if the signal arrives during another print()

        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, handle)
        os.write(1, b"started\\n")
        while not received:
            time.sleep(0.05)
        time.sleep(0.2)
        return 7

    sys.exit(detach(work))
    """


def detached() -> subprocess.Popen[str]:
    process = subprocess.Popen([sys.executable, "-c", textwrap.dedent(DETACHED)], stdout=subprocess.PIPE, text=True)
    assert process.stdout
    assert process.stdout.readline() == "started\n"
    return process


def test_the_step_of_a_killed_command_is_finished() -> None:
    with detached() as process:
        process.kill()
        assert process.stdout
        assert process.stdout.read() == "interrupted\n"


def test_an_interrupt_and_the_kill_by_pulumi_after_it_count_as_one_signal() -> None:
    with detached() as process:
        process.send_signal(signal.SIGINT)
        assert process.stdout
        assert process.stdout.readline() == "interrupted\n"
        process.kill()
        assert process.stdout.read() == ""


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_an_interrupted_command_forwards_the_signal_and_returns_the_exit_code_of_its_work(
    number: signal.Signals,
) -> None:
    with detached() as process:
        process.send_signal(number)
        assert process.wait() == 7


def test_no_step_starts_after_limits_whole() -> None:
    place = rolling()
    limits = copy_with(place.wanted.limits, whole=1.0)
    place.wanted = copy_with(place.wanted, limits=limits)
    before = len(place.done)
    with pytest.raises(NotHealthyError, match=r"limits\.whole, 1 s"):
        asyncio.run(converge(place.wanted, place))
    assert {name for _, name in place.done[before:]} == {"m2"}
