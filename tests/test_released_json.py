"""Commands print every key of JSON that a released program has printed, with the same type."""

import asyncio
import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.operations.apply.reconcile import converge
from tests import released
from tests.operations.commands.calls import answer_on
from tests.operations.world import world

MODELS = {  # command -> the model that it prints
    "observe": "etcd_cluster.operations.state.observed:Observation",
    "status": "etcd_cluster.operations.commands.status.model:ClusterStatus",
    "preflight": "etcd_cluster.operations.preflight.finding:Finding",
    "backups": "etcd_cluster.operations.state.backups.reports:Backup",
    "drill": "etcd_cluster.operations.state.backups.reports:Drill",
}
RELEASED_MODELS = {
    released.FIRST: {
        "observe": "operations.observation:Observation",
        "status": "operations.status:Status",
        "preflight": "operations.preflight.finding:Finding",
    },
    released.SECOND: {
        "observe": "etcd_cluster.operations.state.observed:Observation",
        "status": "etcd_cluster.operations.commands.status:Status",
        "preflight": "etcd_cluster.operations.preflight.finding:Finding",
        "backups": "etcd_cluster.operations.state.backups:Backup",
        "drill": "etcd_cluster.operations.state.backups:Drill",
    },
    released.THIRD: {
        "observe": "etcd_cluster.operations.state.observed:Observation",
        "status": "etcd_cluster.operations.commands.status.model:ClusterStatus",
        "preflight": "etcd_cluster.operations.preflight.finding:Finding",
        "backups": "etcd_cluster.operations.state.backups:Backup",
        "drill": "etcd_cluster.operations.state.backups:Drill",
    },
    released.FOURTH: MODELS,
    released.FIFTH: MODELS,
}
PRINT_SCHEMAS = """
import json, pkgutil, sys
models = {command: pkgutil.resolve_name(name) for command, name in json.load(sys.stdin).items()}
json.dump({command: model.model_json_schema(mode="serialization") for command, model in models.items()}, sys.stdout)
"""


def printed_keys(program: Path, models: dict[str, str]) -> set[str]:
    """The keys that the program in this folder prints, such as `observe.hosts[].name: string`."""
    argv = [sys.executable, "-c", PRINT_SCHEMAS]
    done = subprocess.run(argv, cwd=program, input=json.dumps(models), stdout=subprocess.PIPE, text=True, check=True)
    schemas = json.loads(done.stdout)
    return {key for command, schema in schemas.items() for key in keys(command, schema, schema.get("$defs", {}))}


def keys(place: str, schema: dict[str, Any], definitions: dict[str, Any]) -> Iterator[str]:
    if "$ref" in schema:
        model = schema["$ref"].rpartition("/")[2]
        schema, definitions = definitions[model], definitions | {model: {}}  # a model can contain itself
    if "type" in schema:
        yield f"{place}: {schema['type']}"
    for alternative in schema.get("anyOf", ()):
        yield from keys(place, alternative, definitions)
    for name, inner in schema.get("properties", {}).items():
        yield from keys(f"{place}.{name}", inner, definitions)
    for inner in (schema.get("items"), schema.get("additionalProperties")):
        if isinstance(inner, dict):
            yield from keys(f"{place}[]", inner, definitions)


@pytest.mark.slow
@pytest.mark.parametrize("commit", released.VERSIONS, ids=released.VERSIONS.get)
def test_no_key_of_a_release_is_lost(commit: str, tmp_path: Path) -> None:
    previous = printed_keys(released.checkout(tmp_path, commit), RELEASED_MODELS[commit])
    assert "observe.hosts[].status.leader: string" in previous
    assert sorted(previous - printed_keys(released.PROJECT, MODELS)) == []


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
