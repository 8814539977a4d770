"""The simulated engine and the real one give the same plans, operations and states."""

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest

from tests.simulated_pulumi.histories import HISTORIES, Step, simulate
from tests.simulated_pulumi.operations import NEWEST_FIRST
from tests.simulated_pulumi.stack import KILLED, Stack
from tests.simulated_pulumi.state import PROVIDER
from tests.toolchain import stack as real

pytestmark = pytest.mark.engine
DEFAULT_PROVIDER = "::default"
FIELDS = ("type", "custom", "inputs", "outputs", "parent", "protect", "deletedWith", "delete", "pendingReplacement")
VERBS = {"create-replacement": "create", "delete-replaced": "delete"}


@pytest.fixture
def pulumi(tmp_path: Path) -> real.Stack:
    built = subprocess.run([real.CHECKOUT / "toolchain/build"], stdout=subprocess.PIPE, check=True, text=True)
    return real.Stack(Path(built.stdout.strip()), tmp_path)


def comparable(exported: dict[str, Any]) -> dict[str, Any]:
    """Return the entries of a state without IDs and times. The simulated engine has no default providers."""
    entries = {}
    for one in exported["deployment"].get("resources", ()):
        entry = {key: one[key] for key in FIELDS if one.get(key)}
        entry["dependencies"] = sorted(one.get("dependencies", ()))
        entry["by property"] = {key: urns for key, urns in one.get("propertyDependencies", {}).items() if urns}
        provider = one.get("provider", DEFAULT_PROVIDER)
        entry["provider"] = "" if DEFAULT_PROVIDER in provider else provider.rpartition("::")[0]
        if not one["type"].startswith(PROVIDER):
            entries[f"{one['urn']} {one['outputs']['triggers']}" if one.get("delete") else one["urn"]] = entry
    return entries


def planned(pulumi: real.Stack) -> list[str]:
    text = pulumi.start("preview", "--json", "--show-replacement-steps").communicate(timeout=real.SECONDS)[0]
    steps = [one for one in json.loads(text[text.index("{\n") :])["steps"] if DEFAULT_PROVIDER not in one["urn"]]
    changes = [one for one in steps if one["op"] not in {"same", "replace", "remove-pending-replace"}]
    return sorted(f"{VERBS.get(one['op'], one['op'])} {real.name_of(one['urn'])}" for one in changes)


def run(pulumi: real.Stack, step: Step) -> tuple[int, str]:
    options = ["--run-program"] * (step.verb != "up" and step.resources is not None)
    options += [f"--replace={urn}" for urn in step.replaced]
    with pulumi.start(step.verb, "--yes", "--skip-preview", "--parallel=16", *options) as process:
        (pulumi.directory / "pulumi.pid").write_text(str(process.pid))
        text, _ = process.communicate(timeout=real.SECONDS)
    if process.returncode >= 0:
        return min(process.returncode, 1), text
    pulumi.run("cancel", "--yes")
    return KILLED, text


def logs(folder: Path) -> dict[str, list[str]]:
    return {name: (folder / name).read_text().splitlines() for name in ("operations", "hooks")}


@pytest.mark.parametrize("history", HISTORIES)
def test_pulumi_can_do_exactly_what_the_simulated_engine_does(history: str, pulumi: real.Stack, tmp_path: Path) -> None:
    """The simulated engine takes the newest operation first. operation.sh makes Pulumi follow, if it can."""
    stack = Stack("test", "test")
    for number, step in enumerate(HISTORIES[history], 1):
        step.prepare(pulumi.directory)
        if number == 2 and step.verb == "up" and not (plan := simulate(stack, step, tmp_path, is_preview=True)).code:
            assert sorted(map(str, plan.steps)) == planned(pulumi)

        result = simulate(stack, step, tmp_path, order=NEWEST_FIRST)
        (tmp_path / "operations").copy(pulumi.directory / "order")
        code, printed = run(pulumi, step)

        context = f"step {number}:\n{printed}\n{result.errors}"
        assert (result.code, logs(tmp_path)) == (code, logs(pulumi.directory)), context
        exported = json.loads(pulumi.run("stack", "export", "--show-secrets").text)
        assert comparable(stack.export()) == comparable(exported), context
