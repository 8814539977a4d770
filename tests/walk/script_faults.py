"""Lets a script on a simulated host fail, print something else, or coincide with an event."""

from collections.abc import Callable
from dataclasses import replace

import pytest

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.ssh.script import Script
from tests.helpers.wrapping import one_line
from tests.walk.commands import ending
from tests.walk.hosts import Connections
from tests.walk.world import Machine, World

# It gets the host and the script before that runs. If it returns a text, the script prints this and does nothing.
Interception = Callable[[str, Script], str | None]


def intercept(monkeypatch: pytest.MonkeyPatch, script_name: str, interception: Interception) -> None:
    """Call `interception` before each run of this script."""
    run = Connections.run

    async def intercepted(hosts: Connections, name: str, script: Script, seconds: float | None = None) -> str:
        printed = interception(name, script) if script.name == script_name else None
        return await run(hosts, name, script, seconds) if printed is None else printed

    monkeypatch.setattr(Connections, "run", intercepted)


def fail(monkeypatch: pytest.MonkeyPatch, script_name: str, error: str, code: int = 1, request: str = "") -> list[str]:
    """Let the script fail, or only this request of etcdctl. Return a list that gets the host of each attempt."""
    attempts = []

    def raise_error(name: str, script: Script) -> None:
        if request in script.values.get("ARGUMENTS", ""):
            attempts.append(name)
            raise ScriptError(name, script_name, code, error)

    intercept(monkeypatch, script_name, raise_error)
    return attempts


def once_before(monkeypatch: pytest.MonkeyPatch, script_name: str, event: Callable[[str], object]) -> None:
    """Call `event` with the host before the first run of this script."""
    events = [event]

    def happen(name: str, _: Script) -> None:
        if events:
            events.pop()(name)

    intercept(monkeypatch, script_name, happen)


def typed(world: World, *line: str) -> tuple[int, str]:
    """Return a command's exit code and output. The laws are not checked: they would blame it for an event."""
    code, output = ending(world, *line, "--stack", "s")
    return code, one_line(output)


def stops(world: World) -> dict[str, int]:
    """Return how often etcd was stopped on each host."""
    return {name: machine.stops for name, machine in world.machines.items()}


def without_writes(world: World) -> dict[str, Machine]:
    """Return the hosts without what the client has written, which it does after every command."""
    return {
        name: replace(machine, data=machine.data and machine.data._replace(writes=frozenset()))
        for name, machine in world.machines.items()
    }
