"""Stands in for SSH: the connections of one command to the simulated hosts."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Self

from etcd_cluster.advice.errors import UnreachableError
from etcd_cluster.ssh.auth import OTHER_HOST_KEY
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredMember
from tests.helpers.world import KilledError
from tests.walk import client_hosts
from tests.walk.scripts import READING, Shell
from tests.walk.stack import host_key
from tests.walk.world import World

SLEEP = 2.0  # the shortest sleep, in seconds: nothing happens meanwhile, so more looks would only cost time


@dataclass
class Run:
    """One command of the administrator."""

    world: World
    changes: int | None = None  # it is killed after so many changes
    now: float = 0.0
    is_killed: bool = False
    verb: str = "up"  # if Pulumi runs it

    def change(self) -> None:
        """KilledError if the run does not live until its next change."""
        if self.changes is not None:
            self.changes -= 1
            self.is_killed = self.changes < 0
        if self.is_killed:
            raise KilledError


@dataclass
class Session:
    answer: str
    first_line: str = "there"

    async def ask(self, *_: object) -> str:
        answer, self.answer = self.answer, ""
        return answer

    async def end(self) -> None:
        """The script has ended already."""


class Connections:
    """Implements `Hosts`."""

    def __init__(self, run: Run, targets: Iterable[DesiredMember]) -> None:
        self._run = run
        self._keys = {target.name: target.host.host_key for target in targets}
        self._locked: set[str] = set()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        """No connection has to be closed."""

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(self._keys)

    def obstacle(self, name: str) -> UnreachableError | None:
        if host := client_hosts.host_of(name):
            return None if self._run.world.nodes[host].power == "on" else UnreachableError(name, "no route to host")
        machine = self._run.world.machines[name]
        if machine.power != "on":
            return UnreachableError(name, "no route to host")
        if self._keys[name] != host_key(name, machine.key):
            return UnreachableError(name, OTHER_HOST_KEY, has_other_host_key=True)
        return None

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:  # noqa: ARG002
        if error := self.obstacle(name):
            raise error
        if script.name not in READING | client_hosts.READING or self._run.is_killed:
            self._run.change()
        if client_hosts.host_of(name):
            unreachable = set(filter(self.obstacle, self.names))
            return client_hosts.ClientShell(self._run.world, name, script, unreachable).run()
        return Shell(self._run.world, name, script).run()

    async def open_session(self, name: str, script: Script) -> Session:
        return Session(await self.run(name, script))

    async def lock(self, names: Iterable[str]) -> bool:
        taken = {name for name in names if not self.obstacle(name)} - self._locked
        self._locked |= taken
        return bool(taken)

    async def sleep(self, seconds: float) -> None:
        self._run.now += max(seconds, SLEEP)

    def clock(self) -> float:
        return self._run.now
