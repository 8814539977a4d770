"""Simulates databases and reboots, and asserts that no step interrupts the leader or a second member."""

import asyncio
from dataclasses import dataclass, field

from etcd_cluster.advice.errors import UnreachableError
from etcd_cluster.apply.converge import converge
from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.desired import DesiredLimits, DesiredPreflight
from tests.cli.calls import answer_on
from tests.helpers.world import World, world

MIB = 1 << 20
QUOTA = 100 * MIB


@dataclass
class Maintained(World):
    """A cluster whose databases are as large as their quota."""

    current: int = 10 * MIB  # bytes of the current values
    sizes: dict[str, int] = field(default_factory=dict)
    compacted: set[str] = field(default_factory=set)
    alarm: str = ""
    backup_until: float = 0
    boots: dict[str, int] = field(default_factory=dict)
    boot_seconds: dict[str, float] = field(default_factory=dict)
    back_at: dict[str, float] = field(default_factory=dict)
    keys: set[str] = field(default_factory=set)

    def command(self, *arguments, cut=None):
        self.held, self.cut = set(), None if cut is None else 2 * self.changes + cut
        return asyncio.run(answer_on(self, self.wanted, *arguments))

    def ran(self, script):
        return [name for done, name in self.done if done == script]

    async def sleep(self, seconds):
        for name in [name for name, at in self.back_at.items() if at <= self.now + seconds]:
            del self.back_at[name]
            self.machines[name].reachable = True
            self.launch(name, self.machines[name])
        await super().sleep(seconds)

    async def run(self, name, script, seconds=None):
        if script.name == "is_busy":
            return "busy" if name == "m3" and self.now < self.backup_until else ""
        if script.name == "key_sizes":
            return f"L2EvYg== {self.current}\n1\n"
        printed = await super().run(name, script, seconds)
        if script.name == "reboot":
            raise UnreachableError(name, "the connection was lost")
        return printed

    def told(self, name):
        errors = [f"memberID:1 alarm:{self.alarm} "] if self.alarm else []
        return super().told(name) | {"dbSize": self.sizes.get(name, QUOTA), "errors": errors}

    def _seen(self, name):
        return super()._seen(name).replace("\nmark end\n", f"\nmark boot\n{self.boots.get(name, 0)}\nmark end\n")

    def _interrupt(self, name):
        assert all(self.healthy(other) for other in self.machines if other != name), "two members are away"
        assert self.leader() != name or len(self.machines) == 1, "the leader is interrupted"
        assert self.now >= self.backup_until, "a backup runs"

    def _compact(self, name, *_):
        assert self.ran("snapshot"), "previous values are removed without a snapshot"
        self.compacted.add(name)

    def _defrag(self, name, *_):
        self._interrupt(name)
        self.sizes[name] = self.current if name in self.compacted else 95 * MIB

    def _reboot(self, name, machine, _):
        self._interrupt(name)
        machine.wanted, machine.running, machine.reachable = False, None, False
        self.held.discard(name)
        self.boots[name] = self.boots.get(name, 0) + 1
        self.back_at[name] = self.now + self.boot_seconds.get(name, 10)

    def _etcdctl(self, name, machine, values):
        match values["ARGUMENTS"].split():
            case ["alarm", "disarm"]:
                assert all(self.sizes.get(one, QUOTA) < 0.9 * QUOTA for one in self.machines), "the alarm returns"
                self.alarm = ""
            case ["put", key, _]:
                assert not self.alarm
                self.keys.add(key)
            case ["del", key]:
                self.keys.remove(key)
            case _:
                super()._etcdctl(name, machine, values)


def maintained(size=3, **state):
    """A healthy cluster whose leader is m1."""
    made = world(size)
    wanted = copy_with(made.wanted, preflight=DesiredPreflight(quota=QUOTA), limits=DesiredLimits(step=6, whole=200))
    place = Maintained(wanted=wanted, machines=made.machines)
    asyncio.run(converge(wanted, place))
    vars(place).update(state, done=[])
    return place
