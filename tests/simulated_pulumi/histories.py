"""Histories of a stack with program.py, and a way to run them on the simulated engine."""

import json
import os
import shutil
import signal
import subprocess
from contextlib import chdir
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tests.simulated_pulumi.deployment import Verb
from tests.simulated_pulumi.providers import Call, Command, KilledError, OperationFailedError, Printed
from tests.simulated_pulumi.stack import Result, Stack

FOLDER = Path(__file__).parent
Described = dict[str, dict[str, Any]]


@dataclass(frozen=True)
class Step:
    """One command of Pulumi. `faults` are such as "fail create a" or "kill delete b"."""

    verb: Verb
    resources: Described | None = None  # None: a refresh or destroy without --run-program
    faults: tuple[str, ...] = field(default=(), kw_only=True)
    replaced: tuple[str, ...] = field(default=(), kw_only=True)  # the URNs of --replace

    def prepare(self, folder: Path) -> None:
        """Write the files with which the program in this folder runs the step."""
        shutil.copy(FOLDER / "program.py", folder / "__main__.py")
        shutil.copy(FOLDER / "operation.sh", folder)
        (folder / "resources.json").write_text(json.dumps(self.resources))
        for earlier in (*folder.glob("fail *"), *folder.glob("kill *")):
            earlier.unlink()
        for name in ("operations", "hooks", "pulumi.pid", *self.faults):
            (folder / name).write_text("")


def up(resources: Described, *faults: str) -> Step:
    return Step("up", resources, faults=faults)


def simulate(stack: Stack, step: Step, folder: Path, **options: Any) -> Result:
    step.prepare(folder)
    program = None if step.resources is None else folder / "__main__.py"
    with chdir(folder):
        providers = {"command:local:Command": Command(_run_in_shell)}
        return stack.run(step.verb, program, providers, replaced=step.replaced, **options)


def _run_in_shell(call: Call) -> Printed:
    environment = os.environ | call.environment
    done = subprocess.run(call.line.split(), input=call.stdin, env=environment, capture_output=True, text=True)
    if done.returncode == -signal.SIGKILL:
        raise KilledError
    if done.returncode:
        raise OperationFailedError(f"exit status {done.returncode}: running {call.line!r}")
    return Printed(done.stdout, done.stderr)


def chain(first: dict[str, Any], **keys: Any) -> Described:
    """Return four commands. b is replaced with a, c is updated after b, and d is replaced with c."""
    followers = {"b": {"trigger": "@a", "input": "@a"}, "c": {"input": "@b"}, "d": {"trigger": "@c"}}
    return {name: own | keys for name, own in ({"a": first} | followers).items()}


def group(text: str, **keys: Any) -> Described:
    """Return a component whose outputs wait for its second child, and an output of the stack for each child."""
    return {
        "g": {"kind": "component", "outputs": {"last": "@g-b"}} | keys,
        "g-a": {"parent": "g", "input": text},
        "g-b": {"parent": "g", "input": "@g-a"},
        "first": {"kind": "export", "input": "@g-a"},
        "second": {"kind": "export", "input": "@g-b"},
    }


def members(*names: str, **keys: Any) -> Described:
    sentinel = {"sentinel": {"kind": "stash", "input": "cluster"}}
    return sentinel | {name: {"deleted_with": "sentinel"} | keys for name in names}


def hooked(text: str) -> Described:
    kinds = [f"{when}_{verb}" for when in ("before", "after") for verb in ("create", "update")]
    return {"a": {"input": text, "hooks": [*kinds, "on_error"]}, "b": {"input": "@a"}}


ONE, TWO = ({"input": text, "trigger": text} for text in "12")
FIRST = {"delete_before_replace": True}
# z has no dependents, but it is deleted in the last group, with a.
FORKED: Described = {
    "a": {},
    "b": {"depends_on": ["a"]},
    "c": {"depends_on": ["b"]},
    "d": {"depends_on": ["a"]},
    "z": {},
}
DESTROY = Step("destroy")
STASHES = {"kept": {"kind": "stash"}, "renewed": {"kind": "stash", "replace_on_changes": ["input"]}}
RENAMED: Described = {
    "h": {"kind": "component", "aliases": [{"name": "g"}]},
    "h-a": {"parent": "h", "input": "2"},
    "h-b": {"parent": "h", "input": "@h-a"},
}

HISTORIES: dict[str, list[Step]] = {
    "updates and secrets": [up(group("1")), up(group("!2")), up(group("!2")), up({})],
    "order of creates and deletes": [up(FORKED), up({"a": {}, "z": {}, "new": {}}), up(FORKED), DESTROY],
    "replacement before deletion": [up(chain(ONE)), up(chain(TWO), "fail create d"), up(chain(TWO))],
    "deletion before replacement": [up(chain(ONE, **FIRST)), up(chain(TWO, **FIRST))],
    "failed replacement, then a revert": [
        up(chain(ONE, **FIRST)),
        up(chain(TWO, **FIRST), "fail create a"),
        Step("refresh"),
        up(chain(ONE, **FIRST)),
    ],
    "failed replacement, then a destroy": [up(chain(ONE, **FIRST)), up(chain(TWO, **FIRST), "fail create b"), DESTROY],
    "failed deletion for a replacement": [
        up(chain(ONE, **FIRST)),
        up(chain(TWO, **FIRST), "fail delete a"),
        up(chain(ONE, **FIRST)),
    ],
    "killed destroy": [up(chain(ONE)), Step("destroy", faults=("kill delete b",)), up(chain(ONE)), DESTROY],
    "killed update": [up(group("1")), up(group("2"), "kill update g-b"), up(group("1"))],
    "outputs of a failed run": [
        up(group("1") | {"old": {"kind": "export", "input": "x"}}),
        up(group("2"), "fail update g-b"),
        up(group("3", input="other"), "fail update g-b"),
    ],
    "protection": [
        up(FORKED | {"d": {"depends_on": ["a"], "protect": True}}),
        up(FORKED | {"d": {"depends_on": ["a", "b"], "protect": True} | ONE}),
        DESTROY,
    ],
    "inherited protection": [up(group("1", protect=True)), up({}), up(group("1")), DESTROY],
    "deleted with": [up(members("a", "b")), up(members("a")), DESTROY],
    "hooks": [
        up(hooked("1"), "fail before_create a"),
        up(hooked("1")),
        up(hooked("2"), "fail update a"),
        up(hooked("2"), "fail after_update a"),
    ],
    "ignored changes": [
        up({"a": ONE, "b": ONE}),
        up({"a": TWO | {"is_frozen": True}, "b": {"input": "2", "trigger": "1", "ignore_changes": ["stdin"]}}),
        up({"a": ONE, "b": TWO | {"ignore_changes": ["stdin"]}}),
    ],
    "other reasons for a replacement": [
        up({name: one | {"input": "1"} for name, one in STASHES.items()} | {"a": {"replacement_trigger": 1}, "b": {}}),
        up(
            {name: one | {"input": "2"} for name, one in STASHES.items()}
            | {"p": {"kind": "provider"}, "a": {"replacement_trigger": 2}, "b": {"provider": "p"}}
        ),
    ],
    "a replacement on request": [
        up(chain(ONE, **FIRST)),
        up(chain(ONE, **FIRST)),
        Step("up", chain(ONE, **FIRST), replaced=("urn:pulumi:test::test::command:local:Command::a",)),
    ],
    "aliases": [up(group("1")), up(RENAMED, "fail update h-a"), up(RENAMED)],
    "the program in a refresh and a destroy": [
        up(group("1")),
        Step("refresh", group("2", outputs={"last": "changed"}) | {"new": {}, "h": {"kind": "component"}}),
        Step("destroy", group("2") | {"new": {}}),
    ],
}
