"""Stands in for SSH: the connections of one command to the simulated hosts."""

import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Self

from etcd_cluster.advice.errors import LOGIN_WORKED, UnreachableError
from etcd_cluster.ssh.dial import CLOSED, COMPARE_HOST_KEY, OTHER_HOST_KEY, REJECTED
from etcd_cluster.ssh.no_shell import no_shell_error
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredMember
from tests.simulated_pulumi.providers import KilledError
from tests.walk import client_hosts
from tests.walk.configuration import LIMITS, host_key
from tests.walk.scripts import READING, Shell
from tests.walk.world import READ_ONLY, Machine, Place, World

SLOW = 2.0  # seconds for a script on a slow host: more than limits.observe, and less than limits.step
SLEEP = 2.0  # the shortest sleep, in seconds: nothing happens meanwhile, so more looks would only cost time
STARTING = {"bootstrap", "start_learner", "prepare_restore", "start"}  # they make a host the one that its member uses


@dataclass
class Run:
    """One command of the administrator."""

    world: World
    changes: int | None = None  # it is killed after so many changes
    operations: int | None = None  # or after so many operations of Pulumi
    killed_when: Callable[[World], object] | None = None  # or as soon as this is true
    now: float = 0.0
    made_changes: int = 0
    is_killed: bool = False
    arguments: tuple[str, ...] = ("up",)  # of Pulumi, if it runs the command
    pid: int = 0  # of that process
    is_in_program: bool = False  # the program itself runs now. It is killed only between Pulumi's operations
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
        self.is_killed |= self.made_changes == self.changes
        self.survive()
        self.made_changes += 1

    def survive(self) -> None:
        """KilledError if the run is killed by now."""
        self.is_killed |= bool(self.killed_when and self.killed_when(self.world))
        if self.is_killed:
            raise KilledError


@dataclass
class Session:
    """A script that stays open. It answers only its first question."""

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
        self._logins = {target.name: target.host for target in targets}
        self._locked: set[str] = set()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        """No connection has to be closed."""

    def hand_over(self) -> None:
        """No connection is worth keeping."""

    def count_silence(self, *_: object) -> None:
        """No host is waited for."""

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(self._logins)

    def host(self, name: str) -> tuple[World, Place, Machine]:
        """Return the host at the address of this member. It can belong to the second cluster of the program."""
        world, address = self._run.world, self._logins[name].address
        if world.neighbour and world.neighbour.find(address):
            world = world.neighbour
        place = world.find(address)
        return world, place, world.machine_at(place) if place else Machine(power="lost")

    def obstacle(self, name: str, seconds: float | None = None) -> UnreachableError | None:
        """Return the error of a script with this timeout, which is limits.step by default."""
        if host := client_hosts.host_of(name):
            return None if self._run.world.nodes[host].power == "on" else UnreachableError(name, "no route to host")
        _, place, machine = self.host(name)
        if machine.power != "on":
            return UnreachableError(name, "no route to host")
        if machine.login == "closes connections":
            return UnreachableError(name, CLOSED, exists=True)
        if not place.uri and self._logins[name].host_key != host_key(place.name, machine.key):
            return UnreachableError(name, f"{OTHER_HOST_KEY}. {COMPARE_HOST_KEY}", has_other_host_key=True)
        if machine.login == "is slow":
            is_late = (seconds or LIMITS["step"]) < SLOW
            return UnreachableError(name, f"{LOGIN_WORKED} the script did not end", is_slow=True) if is_late else None
        if machine.login == "rejects sudo":
            return no_shell_error(name, "admin", "sudo: a password is required")
        return UnreachableError(name, REJECTED, refused=True) if machine.login else None

    async def is_port_open(self, name: str, _port: int) -> bool:
        """The operator's machine is in none of the `client_networks`."""
        *_, machine = self.host(name)
        is_allowed = "\ttcp dport 2379 accept" in machine.files and not machine.closed
        return machine.power == "on" and bool(machine.running) and is_allowed

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:
        if error := self.obstacle(name, seconds):
            raise error
        is_change = script.name not in READING and script.name not in client_hosts.READING
        if (is_change or self._run.is_killed) and not self._run.is_in_program:
            self._run.change()
        if client_hosts.host_of(name):
            unreachable = set(filter(self.obstacle, self.names))
            return client_hosts.ClientShell(self._run.world, name, script, unreachable).run()
        world, place, _ = self.host(name)
        if script.name in STARTING:
            world.use(place)
        if place not in world.spares:
            return Shell(world, place.name, script).run()
        elsewhere = world.copy()  # the model has the scripts only for the hosts that members use
        elsewhere.use(place)
        printed = Shell(elsewhere, place.name, script).run()
        if is_change:
            world.spares[place] = elsewhere.machines[place.name]
        return printed

    async def open_session(self, name: str, script: Script) -> Session | PreflightSession:
        printed = await self.run(name, script)
        return PreflightSession(printed) if script.name == "preflight" else Session(printed)

    async def lock(self, names: Iterable[str]) -> bool:
        taken = {name for name in names if not self.obstacle(name)} - self._locked
        self._locked |= taken
        return bool(taken)

    async def sleep(self, seconds: float) -> None:
        self._run.now += max(seconds, SLEEP)

    def clock(self) -> float:
        return self._run.now


class PreflightSession(Session):
    """The host has the right time, and opens no port for a test."""

    async def ask(self, question: str, *_: object) -> str:
        verb, *arguments = question.split()
        answers = {
            "facts": self.answer,
            "clock": str(time.time()),
            "reach": "".join(f"{destination} open\n" for destination in arguments),
            "lost_packets": "".join(f"round_trip {destination} 0.001\n" for destination in arguments),
        }
        return answers.get(verb, "")
