"""Commands print every key of JSON that a released program has printed, with the same type."""

import ast
import asyncio
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.apply.converge import converge
from tests.cli.calls import answer_on
from tests.helpers import released
from tests.helpers.sources import parse_file
from tests.helpers.world import world

MODELS = {  # command -> the model that it prints
    "observe": "etcd_cluster.state.observed:Observation",
    "status": "etcd_cluster.workflows.status.model:ClusterStatus",
    "preflight": "etcd_cluster.preflight.finding:Finding",
    "backups": "etcd_cluster.state.backups.reports:Backup",
    "drill": "etcd_cluster.state.backups.reports:Drill",
}
FIX = {"fix": "etcd_cluster.advice.fixes:FixOption"}  # a part of every error, and of `status`
MODELS_IN_OPERATIONS = {  # from 0.4.0 to 0.7.0
    "observe": "etcd_cluster.operations.state.observed:Observation",
    "status": "etcd_cluster.operations.commands.status.model:ClusterStatus",
    "preflight": "etcd_cluster.operations.preflight.finding:Finding",
    "backups": "etcd_cluster.operations.state.backups.reports:Backup",
    "drill": "etcd_cluster.operations.state.backups.reports:Drill",
}
RELEASED_FIX = {"fix": "etcd_cluster.operations.state.fixes:Way"}
RELEASED_MODELS = {
    released.V0_1_0: {
        "observe": "operations.observation:Observation",
        "status": "operations.status:Status",
        "preflight": "operations.preflight.finding:Finding",
    },
    released.V0_2_0: {
        "observe": "etcd_cluster.operations.state.observed:Observation",
        "status": "etcd_cluster.operations.commands.status:Status",
        "preflight": "etcd_cluster.operations.preflight.finding:Finding",
        "backups": "etcd_cluster.operations.state.backups:Backup",
        "drill": "etcd_cluster.operations.state.backups:Drill",
    },
    released.V0_3_0: {
        "observe": "etcd_cluster.operations.state.observed:Observation",
        "status": "etcd_cluster.operations.commands.status.model:ClusterStatus",
        "preflight": "etcd_cluster.operations.preflight.finding:Finding",
        "backups": "etcd_cluster.operations.state.backups:Backup",
        "drill": "etcd_cluster.operations.state.backups:Drill",
    },
    released.V0_4_0: MODELS_IN_OPERATIONS | RELEASED_FIX,
    released.V0_5_0: MODELS_IN_OPERATIONS | RELEASED_FIX,
    released.V0_6_0: MODELS_IN_OPERATIONS | RELEASED_FIX,
    released.V0_7_0: MODELS_IN_OPERATIONS | {"fix": "etcd_cluster.operations.state.fixes:FixOption"},
    released.V0_8_0: {
        "observe": "etcd_cluster.state.observed:Observation",
        "status": "etcd_cluster.cli.status.model:ClusterStatus",
        "preflight": "etcd_cluster.preflight.finding:Finding",
        "backups": "etcd_cluster.state.backups.reports:Backup",
        "drill": "etcd_cluster.state.backups.reports:Drill",
        "fix": "etcd_cluster.advice.fixes:FixOption",
    },
    released.V0_9_0: MODELS | FIX,
    released.V0_10_0: MODELS | FIX,
}
SINCE_0_7_0 = [released.V0_7_0, released.V0_8_0, released.V0_9_0, released.V0_10_0]
PRINT_SCHEMAS = """
import json, pkgutil, sys
models = {command: pkgutil.resolve_name(name) for command, name in json.load(sys.stdin).items()}
json.dump({command: model.model_json_schema(mode="serialization") for command, model in models.items()}, sys.stdout)
"""
PRINT_EDITOR_SCHEMA = """
import json, sys
from etcd_cluster.config.json_schema import SCHEMA_FILE, schema_text
json.dump([SCHEMA_FILE, json.loads(schema_text())], sys.stdout)
"""
PRINT_ERRORS = """
import json, os, sys
if os.path.isdir("etcd_cluster/advice"):
    from etcd_cluster.advice import errors, fixes
    from etcd_cluster.advice.health_issue import HealthIssue
    from etcd_cluster.plan.steps import error_json
else:  # until 0.7.0
    from etcd_cluster.operations import errors
    from etcd_cluster.operations.plan.steps import error_json
    from etcd_cluster.operations.state import fixes
    from etcd_cluster.operations.state.health import HealthIssue
option = getattr(fixes, "fix_option", None) or fixes.way  # its name until 0.6.0
issue = HealthIssue(member="m1", words="a cause", fix=(option(fixes.UP),))
kinds = (errors.OperationError, errors.RefusalError, errors.InvalidInputError, errors.StoppedError)
raised = [kind("a problem", option(fixes.Repair(members=("m1",))), issues=[issue]) for kind in kinds]
values = lambda printed: json.loads(printed) if isinstance(printed, str) else printed  # text until 0.8.0
json.dump({f"exit code {error.exit_code}": values(error_json(error)) for error in raised}, sys.stdout)
"""


def printed_json(program: Path, script: str, stdin: object = None) -> Any:
    """Return what the script prints when it imports the program in this folder."""
    argv = [sys.executable, "-c", script]
    done = subprocess.run(argv, cwd=program, input=json.dumps(stdin), stdout=subprocess.PIPE, text=True, check=True)
    return json.loads(done.stdout)


def printed_keys(program: Path, models: dict[str, str]) -> set[str]:
    """The keys that the program in this folder prints, such as `observe.hosts[].name: string`."""
    schemas = printed_json(program, PRINT_SCHEMAS, models)
    return {key for command, schema in schemas.items() for key in keys(command, schema, schema.get("$defs", {}))}


def keys(place: str, schema: dict[str, Any], definitions: dict[str, Any]) -> Iterator[str]:
    if "$ref" in schema:
        model = schema["$ref"].rpartition("/")[2]
        schema, definitions = definitions[model], definitions | {model: {}}  # a model can contain itself
    if "type" in schema:
        yield f"{place}: {schema['type']}"
    yield from (f"{place} = {value}" for value in schema.get("enum", ()))
    for tag, model in schema.get("discriminator", {}).get("mapping", {}).items():
        yield from keys(f"{place}({tag})", {"$ref": model}, definitions)
    for alternative in schema.get("anyOf", ()):
        yield from keys(place, alternative, definitions)
    for name, inner in schema.get("properties", {}).items():
        yield from keys(f"{place}.{name}", inner, definitions)
    for inner in (schema.get("items"), schema.get("additionalProperties")):
        if isinstance(inner, dict):
            yield from keys(f"{place}[]", inner, definitions)


def typed_places(place: str, value: object) -> Iterator[str]:
    """Yield each place in a JSON value with its type, such as `.issues[].member: str`."""
    yield f"{place}: {type(value).__name__}"
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from typed_places(f"{place}.{key}", inner)
    elif isinstance(value, list):
        for inner in value:
            yield from typed_places(f"{place}[]", inner)


def task_names(program: Path) -> set[str]:
    """Return the literal text of each argument for a parameter or field named `task`. No schema lists these names."""
    files = [file for folder in ("components", "etcd_cluster") for file in (program / folder).rglob("*.py")]
    nodes = [node for file in files for node in ast.walk(parse_file(file))]
    positions = {node.name: parameters(node).index("task") for node in nodes if "task" in parameters(node)}
    arguments = [node.value for node in nodes if isinstance(node, ast.keyword) and node.arg == "task"]
    for call in (node for node in nodes if isinstance(node, ast.Call)):
        if (position := positions.get(getattr(call.func, "id", ""))) is not None:
            arguments += call.args[position : position + 1]
    literals = [node.value for argument in arguments for node in ast.walk(argument) if isinstance(node, ast.Constant)]
    return {literal for literal in literals if re.fullmatch(r"[a-z_0-9]+", str(literal))}


def parameters(node: ast.AST) -> list[str]:
    if isinstance(node, ast.ClassDef):
        return [ast.unparse(field.target) for field in node.body if isinstance(field, ast.AnnAssign)]
    return [argument.arg for argument in node.args.args] if isinstance(node, ast.FunctionDef) else []


@pytest.fixture(scope="module")
def current_keys() -> set[str]:
    return printed_keys(released.PROJECT, MODELS | FIX)


@pytest.fixture(scope="module", params=[released.V0_6_0, *SINCE_0_7_0], ids=released.VERSIONS.get)
def release(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    return released.checkout(tmp_path_factory.mktemp("release"), request.param)


@pytest.mark.slow
@pytest.mark.parametrize("commit", released.VERSIONS, ids=released.VERSIONS.get)
def test_no_key_of_a_release_is_lost(commit: str, tmp_path: Path, current_keys: set[str]) -> None:
    previous = printed_keys(released.checkout(tmp_path, commit), RELEASED_MODELS[commit])
    assert "observe.hosts[].status.leader: string" in previous
    assert ("fix.actions[](by_hand).task: string" in previous) == ("fix" in RELEASED_MODELS[commit])
    assert sorted(previous - current_keys) == []


@pytest.mark.slow
def test_errors_keep_their_keys_and_exit_codes(release: Path) -> None:
    previous, now = (set(typed_places("", printed_json(one, PRINT_ERRORS))) for one in (release, released.PROJECT))
    assert {".exit code 3.refusal: str", ".exit code 1.issues[].fix[].actions[].arguments: list"} <= previous
    assert sorted(previous - now) == []


@pytest.mark.slow
def test_manual_actions_keep_the_names_of_their_tasks(release: Path) -> None:
    previous = task_names(release)
    assert {"repair_login", "correct_backup_"} <= previous
    assert sorted(previous - task_names(released.PROJECT)) == []


@pytest.mark.slow
@pytest.mark.parametrize("commit", SINCE_0_7_0, ids=released.VERSIONS.get)
def test_the_schema_for_editors_keeps_its_file_name_and_its_keys(commit: str, tmp_path: Path) -> None:
    def schema_keys(program: Path) -> set[str]:
        name, schema = printed_json(program, PRINT_EDITOR_SCHEMA)
        return set(keys(name, schema, schema.get("$defs") or schema.get("definitions", {})))

    previous = schema_keys(released.checkout(tmp_path, commit))
    assert "etcd-cluster.schema.json.config.etcd-cluster:settings.heartbeat_interval: ['string', 'number']" in previous
    assert sorted(previous - schema_keys(released.PROJECT)) == []


def test_observe_prints_the_same_values_under_the_keys_of_both_releases() -> None:
    hosts = world(3)
    asyncio.run(converge(hosts.wanted, hosts))
    hosts.machines["m3"].reachable = False
    answer = asyncio.run(answer_on(hosts, hosts.wanted, "observe", "--json"))
    seen = json.loads(answer.text)
    assert seen["silent"] == seen["unreachable"] != []
    host = seen["hosts"][0]
    for previous, key in {"proved": "last_good", "proved_release": "last_good_release", "admission": "files"}.items():
        assert host[previous] == host[key]
        assert host[previous]
