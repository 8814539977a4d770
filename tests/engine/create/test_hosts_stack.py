"""The stack `hosts`, as `make up STACK=hosts` creates it: a cluster on five container machines."""

import json
import os
import subprocess
from collections.abc import Iterator

import pytest
import yaml

from tests.engine.helpers.stack import PROJECT

SECONDS = 300


def call(*argv: str) -> str:
    done = subprocess.run(
        argv, cwd=PROJECT, env=os.environ | {"STACK": "hosts"}, capture_output=True, text=True, timeout=SECONDS
    )
    assert done.returncode == 0, f"{argv}\n{done.stdout}\n{done.stderr}"
    return done.stdout


@pytest.fixture(scope="module")
def up(the_lab: None) -> Iterator[str]:  # noqa: ARG001
    call("./lab/stack", "destroy")
    yield call("./lab/stack", "up")
    call("./lab/stack", "destroy")
    assert json.loads((PROJECT / ".lab/machines/machines.json").read_text()) == []


@pytest.mark.soak
def test_five_machines_become_five_healthy_members(up: str) -> None:  # noqa: ARG001
    shown = call("./lab/run", "sh", "-c", "$(pulumi stack output etcdctl) endpoint health --cluster -w json")
    assert [endpoint["health"] for endpoint in json.loads(shown)] == [True] * 5


@pytest.mark.soak
def test_a_second_up_changes_neither_the_cluster_nor_the_tracked_file(up: str) -> None:  # noqa: ARG001
    assert "unchanged" in call("./lab/stack", "up")
    written = yaml.safe_load((PROJECT / "Pulumi.hosts.yaml").read_text())
    assert "192.0.2.11" in str(written)
    assert "private_key" not in str(written)
