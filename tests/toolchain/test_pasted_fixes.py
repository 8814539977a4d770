"""Printed edits in a difficult project: another stack is selected, there is an organization, and keys are shared."""

import ast
import json
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from etcd_cluster.config.namespace import NAMESPACE, Place
from tests.helpers.sources import PROJECT, parse_file, source_files
from tests.toolchain.cloud import Cloud
from tests.toolchain.stack import PROJECT as PROJECT_FILE
from tests.toolchain.stack import Stack

STAGING, PRODUCTION = "acme/staging", "acme/production"
DOTTED = "db1.example.org"
SHARED = {"settings": {"quota": "2GiB", "snapshot_count": 5}, "certificates": {"names": ["a"]}, "pause_after": "m1"}
OWN = {"members": {DOTTED: {"address": "192.0.2.1"}, "m2": {"address": "192.0.2.2"}}, "probe": False}
PROGRAM = """
    import json, pulumi
    from etcd_cluster.advice.actions import DESTROY, RemoveKey, SetKey
    from etcd_cluster.advice.fixes import fix_option
    from etcd_cluster.components.stack.neighbours import advice_for_stack

    with advice_for_stack():
        edits = [SetKey(key=key, value=value) if value else RemoveKey(key=key) for key, value in json.loads({edits!r})]
        with open("printed.json", "w") as file:
            json.dump([str(fix_option(action)) for action in [*edits, DESTROY]], file)
"""
EDITS = [
    (("members", DOTTED, "rebuild"), "one"),
    (("members", DOTTED, "address"), None),
    (("members", "m2"), None),
    (("settings", "quota"), "4GiB"),
    (("settings", "snapshot_count"), None),
    (("certificates", "copied", DOTTED), "a date"),
    (("pause_after",), None),
    (("pause_after",), "m2"),
    (("limits", "observe"), "-it's"),
]


def keys_of_all_fixes() -> list[Place]:
    """Every key that the source passes to an edit as a path. A name that is not constant contains dots."""
    sources = [
        path for path in source_files() if path.suffix == ".py" and "tests" not in path.relative_to(PROJECT).parts
    ]
    return sorted(
        {
            tuple(
                getattr(step, "value", None) if isinstance(step, ast.Constant) else DOTTED for step in option.value.elts
            )
            for path in sources
            for call in ast.walk(parse_file(path))
            if isinstance(call, ast.Call) and getattr(call.func, "id", "") in {"SetKey", "RaiseKey", "RemoveKey"}
            for option in call.keywords
            if option.arg == "key" and isinstance(option.value, ast.Tuple)
            if isinstance(option.value.elts[0], ast.Constant)
        }
    )


def config_text(values: dict, wrap=lambda value: value) -> str:
    return yaml.safe_dump({"config": {f"{NAMESPACE}:{key}": wrap(value) for key, value in values.items()}})


@pytest.fixture
def project(binaries: Path, tmp_path: Path) -> Iterator[Stack]:
    stack = Stack(binaries, tmp_path)
    with Cloud() as cloud:
        cloud.deployments = {f"acme/test/{name}": {} for name in ("staging", "production")}
        stack.environment |= cloud.environment
        (stack.directory / "Pulumi.yaml").write_text(PROJECT_FILE + config_text(SHARED, lambda value: {"value": value}))
        for name in ("Pulumi.staging.yaml", "Pulumi.production.yaml", "my config.yaml"):
            (stack.directory / name).write_text(config_text(OWN))
        stack.run("stack", "select", PRODUCTION)
        yield stack


def effective(project: Stack, *options: str) -> dict:
    entries = json.loads(project.run("config", "--json", *options).text)
    return {key.partition(":")[2]: entry.get("objectValue", entry["value"]) for key, entry in entries.items()}


def with_edit(values: dict, key: Place, value: str | None) -> dict:
    first, *rest = key
    if rest:
        return values | {first: with_edit(values.get(first, {}), rest, value)}
    return values | {first: value} if value else {name: one for name, one in values.items() if name != first}


def assert_edits_hit_their_target(project: Stack, edits: list, file: str, *options: str) -> None:
    project.program(PROGRAM.format(edits=json.dumps(edits)))
    project.run("preview", *options)
    *advice, destroy = json.loads((project.directory / "printed.json").read_text())
    assert f"pulumi destroy --stack {STAGING}" in destroy
    before, production = effective(project, *options), effective(project)
    for (key, value), text in zip(edits, advice, strict=True):
        block = "\n".join(re.findall("^  .*", text, re.MULTILINE))
        if key[0] in SHARED and (len(key) > 1 or not value):
            assert not block
            assert (f"from Pulumi.yaml into {file}" if len(key) > 1 else "from Pulumi.yaml") in text
            continue
        environment = os.environ | project.environment
        subprocess.run(["bash", "-c", block], cwd=project.directory, env=environment, check=True)
        assert effective(project, *options) == with_edit(before, key, value), text
        (project.directory / file).write_text(config_text(OWN))
    assert effective(project) == production


def test_a_pasted_edit_changes_one_value_of_one_stack(project: Stack) -> None:
    assert_edits_hit_their_target(project, EDITS, "Pulumi.staging.yaml", "--stack", STAGING)


def test_a_pasted_edit_changes_the_file_that_the_run_has_read(project: Stack) -> None:
    options = ("--stack", STAGING, "--config-file", "my config.yaml")
    assert_edits_hit_their_target(project, EDITS[:4], "my config.yaml", *options)
    assert (project.directory / "Pulumi.staging.yaml").read_text() == config_text(OWN)


@pytest.mark.soak
def test_the_keys_of_all_fixes_can_be_pasted(project: Stack) -> None:
    keys = [key for key in keys_of_all_fixes() if key != ("members", DOTTED)]
    assert len(keys) > 20
    assert_edits_hit_their_target(project, [(key, "x") for key in keys], "Pulumi.staging.yaml", "--stack", STAGING)
