"""The form of a case, and a user who can also write the keys and programs that a walk's `Configuration` lacks."""

import json
from collections.abc import Callable, Iterator
from contextlib import suppress
from copy import deepcopy
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from etcd_cluster.advice.actions import RemoveKey, SetKey
from etcd_cluster.advice.fixes import Action
from tests.walk.actions import work
from tests.walk.administrator import lead_out
from tests.walk.commands import UP, Line, Outcome, command
from tests.walk.configuration import Configuration, Declared
from tests.walk.etcd import settle
from tests.walk.new_worlds import new_world
from tests.walk.program import runs, stack_file
from tests.walk.world import World

Keys = dict[str, Any]
# With `in_program`, a program has the arguments of the cluster c as `keys`. `clusters` also has those of d.
PREAMBLE = """\
import pulumi
from etcd_cluster import Cluster, EtcdCluster, exit_on_error

clusters = pulumi.Config().require_object("clusters")
keys = clusters.get("c")
with exit_on_error():
"""


class User:
    """Causes a refusal, and then follows its fix."""

    world: World
    refusal: Outcome

    def __init__(self, patch: pytest.MonkeyPatch) -> None:
        self.patch = patch
        self.line: Line = UP  # the command that is refused
        self.edits: list[Callable[[Keys], object]] = []  # of the keys of the cluster c
        cluster_keys = stack_file._cluster_keys

        def edited_keys(configuration: Configuration, name: str) -> Keys:
            keys = deepcopy(cluster_keys(configuration, name))
            for edit in self.edits if name == "c" else ():
                edit(keys)
            return keys

        self._write_keys = edited_keys

    def edit(self, change: Callable[[Keys], object]) -> None:
        """Change the keys for all later commands. Get the cluster first, because tests share its first run."""
        self.patch.setattr(stack_file, "_cluster_keys", self._write_keys)
        self.edits.append(change)

    def set(self, path: str, value: object) -> None:
        self.edit(lambda keys: _put(keys, path.split("."), value))

    def remove(self, path: str) -> None:
        self.set(path, None)

    def write_program(self, *statements: str) -> None:
        """Replace the program of a world with `in_program`."""
        program = Path("program.py").absolute()
        program.write_text(PREAMBLE + "".join(f"    {statement}\n" for statement in statements))
        self.patch.setattr(runs, "OWN_PROGRAM", program)

    def lead_out(self) -> None:
        assert self.refusal.fix, f"the fix is not typed: {self.refusal.message}"
        lead_out(self.world, self.line)

    def follow(self, option: int) -> None:
        """Do the actions of one option of the printed fix, whatever its condition is."""
        for action in self.refusal.fix[option].actions:
            self.do(action)

    def do(self, action: Action) -> None:
        if isinstance(action, SetKey | RemoveKey):
            self.edit(lambda keys: _put(keys, action.key, _value(action)))
            return
        works = work(self.world, action, self.line)
        assert works is not None, f"this is not possible: {action}"
        for step in works:
            if callable(step):
                step()
            else:
                run(self.world, *step)
            settle(self.world)


History = Callable[[User], Iterator[World]]


class Case(NamedTuple):
    """A history that yields its world where the command is refused, and then follows the fix."""

    history: History
    sites: tuple[str, ...]  # the functions that build this error
    says: str  # a part of the error. For a fix in prose, it is the instruction that the history follows
    is_late: bool  # Pulumi can have recorded resources before the error. No host may have changed


CASES: list[Case] = []


def case(*sites: str, says: str, is_late: bool = False) -> Callable[[History], History]:
    def register(history: History) -> History:
        CASES.append(Case(history, sites, says, is_late))
        return history

    return register


def run(world: World, *line: str) -> None:
    """Run a command that must succeed."""
    outcome = command(world, *line)
    assert outcome.code == 0, outcome.message


def new_stack(**keys: Any) -> World:
    """Return the world before the first run of a cluster with one member."""
    return new_world(Configuration((Declared("m1"),), **keys))


def _value(action: SetKey | RemoveKey) -> object:
    if isinstance(action, RemoveKey):
        return None
    with suppress(ValueError):
        return json.loads(action.value)
    return action.value


def _put(keys: Any, place: Any, value: object) -> None:
    """Set a key, or remove it for None. A number in `place` adds an entry to a list."""
    first, *rest = place
    if rest:
        _put(keys.setdefault(first, [] if isinstance(rest[0], int) else {}), rest, value)
    elif isinstance(first, int):
        keys.insert(first, value)
    elif value is None:
        keys.pop(first, None)
    else:
        keys[first] = value
