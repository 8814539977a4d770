"""Simulates hosts and etcd, runs the scripts of ssh/scripts/ on them, and asserts that no script is unsafe."""

import json
from dataclasses import dataclass, field

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.ssh.script import CHANGED, Script
from etcd_cluster.state.desired import FileSet
from tests.helpers.desired_states import desired, etcd
from tests.helpers.machines import Machine, hexadecimal, printed
from tests.helpers.minors import Minors
from tests.simulated_pulumi.providers import KilledError

TEXTS = ("HOSTS_BLOCK", "ENDPOINTS", "FIREWALL", "FIREWALL_SERVICE")


@dataclass
class World(Minors):
    """Implements `Hosts`. `cut` is the boundary at which the run is killed: 2n is before change n, 2n + 1 after it."""

    cut: int | None = None
    changes: int = 0
    loses_large_packets: bool = False
    translated_source = ""  # the address from which connections on `cut_routes` arrive
    cut_routes: set[tuple[str, str]] = field(default_factory=set)  # the first cannot connect to the second
    done: list[tuple[str, str]] = field(default_factory=list)

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(self.machines)

    def clock(self) -> float:
        return self.now

    async def sleep(self, seconds: float) -> None:
        self.now += seconds
        for name in self.machines:
            self.live(name)
        self.govern()

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:  # noqa: ARG002
        machine = self.machines[name]
        if not machine.reachable:
            raise UnreachableError(name, "switched off")
        if script.name == "try_packets":
            return "".join(f"{goal} 1500\n" for goal in script.values["TARGETS"].split() if self.loses_large_packets)
        if script.name == "try_links":
            closed = script.values["CLOSED"]
            stopped = [to for to, other in self.machines.items() if not other.running]
            dead = [to for to in stopped if f"{etcd(to).address}/" not in closed]
            dead += [to for source, to in self.cut_routes if source == name]
            addresses = {etcd(to).address for to in dead}
            return "\n".join(goal for goal in script.values["TARGETS"].split() if goal.split("/")[0] in addresses)
        if script.name == "try_peer_ports":
            return "".join(f"{self._port_answer(to)} {etcd(to).address}\n" for to in self.machines)
        if script.name == "watch_sources":
            return self.translated_source
        if script.name in {"inspect", "heard_peers"}:
            return ""
        if script.name in {"observe", "health", "received"}:
            self.live(name)
            return {"observe": self._seen, "health": self._healths, "received": str}[script.name](name)
        assert name in self.held, f"{script.name}: {name} is not locked"
        self._boundary(2 * self.changes)
        self.done.append((script.name, name))
        output = getattr(self, f"_{script.name}")(name, machine, script.values)
        self.changes += 1
        self.entries += 1
        self._boundary(2 * self.changes - 1)
        return output or ""

    def _port_answer(self, name: str) -> str:
        machine = self.machines[name]
        if machine.running:
            return "open"
        return "refused" if machine.reachable else "silent"

    async def is_port_open(self, name: str, _port: int) -> bool:
        return self.machines[name].reachable and self._port_answer(name) == "open"

    def _boundary(self, number: int) -> None:
        if self.cut is not None and number >= self.cut:
            raise KilledError

    # what the scripts do

    def _bootstrap(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        if machine.data or machine.identity:
            raise ScriptError(name, "bootstrap", CHANGED, "data is there")
        for other in self.machines.values():
            assert other.reachable, "bootstrap although a host is unreachable"
            assert not other.data, "bootstrap although a host has data"
            assert not other.identity, "bootstrap although a host has an identity"
        self.listed = {}
        self._update_firewall(name, machine, values)
        machine.wanted, machine.running, machine.initial = False, None, values["INITIAL"]
        self._activate(machine, values)

    def _update_firewall(self, name: str, machine: Machine, values: dict[str, str]) -> None:  # noqa: ARG002
        machine.files = "\n".join(values[text] for text in TEXTS)
        for other in self.listed:
            assert f"{etcd(other).address}" in values["FIREWALL"], f"the firewall blocks {other}, which is a member"

    def _activate(self, machine: Machine, values: dict[str, str]) -> None:
        machine.stored[values["REVISION"]] = values
        machine.current = values["REVISION"]

    def _switch_file_set(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        if values["RESTARTED"] == "yes":
            self.may_stop(name)
        self._activate(machine, values)
        if values["RESTARTED"] == "yes":
            self.launch(name, machine)

    def _rollback(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        assert values["REVISION"] == machine.last_good, "rollback to a file set that was never healthy"
        machine.current = values["REVISION"]
        if values["RESTARTED"] == "yes":
            self.launch(name, machine)

    def _start(self, name: str, machine: Machine, values: dict[str, str]) -> None:  # noqa: ARG002
        if not machine.wanted:
            self.launch(name, machine)

    _await_serving = _start

    def _stop(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        if "PEER_URL" in values:  # it is removed next
            assert len(self.voters()) > 2, "one of two members was stopped"
            self.may_stop(name)
        machine.wanted, machine.running = False, None

    def _etcdctl(self, name: str, machine: Machine, values: dict[str, str]) -> None:  # noqa: ARG002
        verb, *rest = values["ARGUMENTS"].split()
        if verb == "member":
            self.change_list(rest[0], rest[1] if rest[0] == "add" else self.called(rest[1]))
            return
        if verb == "downgrade":
            self.order(name, *rest)
            return
        assert verb == "move-leader", verb
        assert self.leader() in self.machines, "only a leader can move leadership"
        self.moved_to = self.called(rest[0])

    def _disconnect(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        """This simulation has no connections."""

    def _start_learner(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        if machine.data or machine.identity:
            raise ScriptError(name, "start_learner", CHANGED, "data is there")
        machine.initial = values["INITIAL"]
        self._activate(machine, values)
        self.launch(name, machine)

    def _archive_data(self, name: str, machine: Machine, values: dict[str, str]) -> None:  # noqa: ARG002
        assert machine.member not in self.listed.values(), f"the data of {name} are needed"
        machine.wanted, machine.running = False, None
        machine.data = machine.member = machine.initial = machine.identity = None

    def _record_member(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        assert self.healthy(name)
        machine.initial, machine.identity = values["INITIAL"], values["IDENTITY"]
        machine.last_good = values["LAST_GOOD"] or machine.last_good

    def _mark_last_good(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        assert self.healthy(name)
        machine.last_good = values["REVISION"]

    # what the scripts print

    def _seen(self, name: str) -> str:
        machine = self.machines[name]
        state = ("active", "running") if self.healthy(name) else ("activating", "start")
        active, sub = state if machine.wanted else ("inactive", "dead")
        stored = machine.stored.get(machine.running or "", {})
        current = machine.stored.get(machine.current or "", {})
        output = {
            "clock": str(self.now),
            "unit": f"LoadState=loaded\nActiveState={active}\nSubState={sub}\nNRestarts={machine.restarts}",
            "journal": "it crashed" if machine.restarts else "",
            **machine.links,
            "running": machine.running or "",
            "restart": stored.get("RESTART", ""),
            "settings": current.get("SETTINGS", ""),
            "credentials": current.get("CREDENTIALS", ""),
            "current_restart": current.get("RESTART", ""),
            "identity": machine.identity or "",
            "initial": machine.initial or "",
            "data": "there" if machine.data else "",
            "files": machine.files,
            "peers": machine.files,
            "disk": f"{100 << 30} {50 << 30}",
            "status": self._status(name) if self.answers(name) else "",
            "members": self._members() if self.answers(name) else "",
        }
        return printed(output)

    def _status(self, name: str) -> str:
        machine = self.machines[name]
        header = {"cluster_id": hexadecimal(machine.data or ""), "member_id": machine.member}
        leader = self.leader()
        status = {
            "header": header,
            "leader": self.listed[leader] if leader else 0,
            "isLearner": name in self.learners,
        } | self.told(name)
        return json.dumps([{"Status": status}])

    def _members(self) -> str:
        listed = [
            {
                "ID": member_id,
                "name": name if self.machines[name].member == member_id or name not in self.learners else "",
                "peerURLs": [etcd(name).peer_url],
                "clientURLs": [etcd(name).client_url],
                "isLearner": name in self.learners,
            }
            for name, member_id in self.listed.items()
        ]
        return json.dumps({"members": listed})

    def _healths(self, _: str) -> str:
        return json.dumps([{"endpoint": etcd(name).client_url, "health": self.healthy(name)} for name in self.listed])


def world(size: int, wanted: FileSet | None = None) -> World:
    """New machines: everything is uploaded, and nothing runs."""
    target = desired(size, wanted)
    return World(wanted=target, machines={member.name: Machine() for member in target.members})
