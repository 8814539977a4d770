"""Stands in for SSH: the connections of one command to the simulated hosts."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Self

from etcd_cluster.advice.errors import LOGIN_WORKED, UnreachableError
from etcd_cluster.ssh.auth import OTHER_HOST_KEY, REJECTED
from etcd_cluster.ssh.failure_kinds import FailureKind
from etcd_cluster.ssh.no_shell import no_shell_error
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredMember
from tests.helpers.world import KilledError
from tests.walk import client_hosts
from tests.walk.scripts import READING, Shell
from tests.walk.stack import LIMITS, host_key
from tests.walk.world import READ_ONLY, World

SLOW = 2.0  # seconds for a script on a slow host: more than limits.observe, and less than limits.step
SLEEP = 2.0  # the shortest sleep, in seconds: nothing happens meanwhile, so more looks would only cost time


@dataclass
class Run:
    """One command of the administrator."""

    world: World
    changes: int | None = None  # it is killed after so many changes
    now: float = 0.0
    is_killed: bool = False
    verb: str = "up"  # if Pulumi runs it
    started_at: float = 0.0  # when that process began; 0: its commands share no notes
    processes: int = 0  # that Pulumi has started for its resources
    has_shifted: bool = False

    def start_process(self) -> None:
        """Let the faults begin and end that are due before the next process of a resource."""
        for shift in self.world.shifts:
            machine = self.world.machines[shift.name]
            if shift.after == self.processes and machine.read_only != READ_ONLY:  # its end would start etcd
                machine.set_fault(shift.fault)
                self.world.history.append(f"during the run, the host of {shift.name} {shift.fault or 'is repaired'}")
                self.has_shifted = True
        self.processes += 1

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

    def hand_over(self) -> None:
        """No connection is worth keeping."""

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(self._keys)

    def obstacle(self, name: str, seconds: float | None = None) -> UnreachableError | None:
        """Return the error of a script with this timeout, which is limits.step by default."""
        if host := client_hosts.host_of(name):
            return None if self._run.world.nodes[host].power == "on" else UnreachableError(name, "no route to host")
        machine = self._run.world.machines[name]
        if machine.power != "on":
            return UnreachableError(name, "no route to host")
        if machine.login == "closes connections":
            return UnreachableError(name, "the host closes connections", exists=True, kind=FailureKind.CLOSED_BY_HOST)
        keys = {machine.key, self._run.world.successors.get(name, machine.key)}
        if self._keys[name] not in [host_key(name, key) for key in keys]:
            return UnreachableError(name, OTHER_HOST_KEY, has_other_host_key=True)
        if machine.login == "is slow":
            is_late = (seconds or LIMITS["step"]) < SLOW
            return UnreachableError(name, f"{LOGIN_WORKED} the script did not end", is_slow=True) if is_late else None
        if machine.login == "rejects sudo":
            return no_shell_error(name, "admin", "sudo: a password is required")
        return UnreachableError(name, REJECTED, refused=True, kind=FailureKind.REJECTED) if machine.login else None

    async def is_port_open(self, name: str, _port: int) -> bool:
        """The operator's machine is in none of the `client_networks`."""
        machine = self._run.world.machines[name]
        is_allowed = "\ttcp dport 2379 accept" in machine.files and not machine.closed
        return machine.power == "on" and bool(machine.running) and is_allowed

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:
        if error := self.obstacle(name, seconds):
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
