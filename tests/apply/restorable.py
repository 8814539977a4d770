"""Simulates the scripts of a restore, and asserts that no client writes to a cluster that is not complete."""

import json
from dataclasses import dataclass, field, replace

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.ssh.script import CHANGED
from tests.helpers.machines import Machine, hexadecimal, printed
from tests.helpers.world import TEXTS, World, world


def ids(name: str, token: str) -> dict[str, str]:
    return {"cluster_id": f"{hexadecimal(token):x}", "member_id": f"{hexadecimal(name, token):x}"}


@dataclass
class Restorable(World):
    """Machines whose data can be replaced by a snapshot."""

    prepared: dict[str, str] = field(default_factory=dict)  # records, by the name of the member
    begun: dict[str, str] = field(default_factory=dict)
    beside: dict[str, str] = field(default_factory=dict)  # the tokens of restored data that are not in place yet
    previous: dict[str, list[str | None]] = field(default_factory=dict)  # data that were moved aside
    undo: dict[str, str] = field(default_factory=dict)
    saved: dict[str, Machine] = field(default_factory=dict)  # the hosts when the restore began
    previous_list: dict[str, int] = field(default_factory=dict)

    @property
    def members(self) -> set[str]:
        """The members with which the cluster is restored."""
        return {target.name for target in self.wanted.members}

    def _prepare_restore(self, name: str, _: Machine, values: dict[str, str]) -> None:
        if name in self.begun and json.loads(self.begun[name])["token"] != values["TOKEN"]:
            raise ScriptError(name, "prepare_restore", CHANGED, "another restore has begun")
        self.prepared[name] = json.dumps(json.loads(values["RECORD"]) | ids(name, values["TOKEN"]))
        self.beside[name] = values["TOKEN"]

    def _begin_restore(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        for other in self.members:
            assert other in {*self.prepared, *self.begun} or self.machines[other].data in self.beside.values()
        if name in self.prepared:
            if name not in self.begun:
                self.undo[name], self.saved[name], self.previous_list = "possible", replace(machine), self.listed
            self.begun[name] = self.prepared.pop(name)
        machine.files = "\n".join(values[text] for text in TEXTS)
        machine.wanted, machine.running = False, None

    def _replace_data(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        token = values["TOKEN"]
        for other in self.members:
            assert other in self.begun, f"the data of {name} are replaced, but {other} does not know of the restore"
            running = self.machines[other].running
            assert not running or self.machines[other].data == token, f"{other} runs with its previous data"
        if name in self.beside:
            assert self.beside.pop(name) == token
            self.previous.setdefault(name, []).append(machine.data)
        machine.data, machine.member = token, hexadecimal(name, token)
        machine.initial, machine.identity = values["INITIAL"], values["IDENTITY"]
        self.listed = {other: hexadecimal(other, token) for other in self.members}
        self._activate(machine, values)

    def _commit_restore(self, name: str, *_: object) -> None:
        assert self.undo[name] in {"possible", "impossible"}
        self.undo[name] = "impossible"

    def _begin_abort(self, name: str, machine: Machine, _: dict[str, str]) -> None:
        assert "impossible" not in self.undo.values(), "a client port may have been open"
        self.undo[name] = "begun"
        machine.wanted, machine.running = False, None

    def _return_previous_data(self, name: str, machine: Machine, _: dict[str, str]) -> None:
        assert "possible" not in self.undo.values(), "a host can still finish the restore"
        assert not machine.wanted
        if self.previous.get(name):
            machine.data = self.previous[name].pop()
        for part in ("member", "initial", "identity", "current", "last_good"):
            setattr(machine, part, getattr(self.saved[name], part))
        self.undo[name], self.listed = "returned", self.previous_list

    def _finish_abort(self, name: str, machine: Machine, _: dict[str, str]) -> None:
        assert set(self.undo.values()) == {"returned"}, "a previous member starts beside restored data"
        machine.files = self.saved[name].files
        self.launch(name, machine)
        del self.begun[name], self.undo[name]
        self.beside.pop(name, None)

    def _abandon_restore(self, name: str, *_: object) -> None:
        del self.prepared[name], self.beside[name]

    def _finish_restore(self, name: str, machine: Machine, values: dict[str, str]) -> None:
        assert self.begun.keys() < self.members or all(map(self.healthy, self.members)), "clients came in too early"
        assert set(self.undo.values()) == {"impossible"}, "a port opens, but a host can still give the restore up"
        machine.files = "\n".join(values[text] for text in TEXTS)
        self.begun.pop(name, None)

    def _seen(self, name: str) -> str:
        records = {"prepared": self.prepared.get(name, ""), "begun": self.begun.get(name, "")}
        records["undo"] = self.undo.get(name, "")
        records |= {"beside": "there"} if name in self.beside else {}
        return super()._seen(name).replace("\nmark end\n", printed(records).removeprefix("mark").rstrip("\n") + "\n")


def restorable(size: int) -> Restorable:
    made = world(size)
    return Restorable(wanted=made.wanted, machines=made.machines)
