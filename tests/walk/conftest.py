"""All commands of these tests work on simulated hosts."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from etcd_cluster.cli.shared import inputs
from tests.walk import engine, stack
from tests.walk.edges import simulated


@pytest.fixture(autouse=True)
def simulated_hosts(tmp_path: Path) -> Iterator[None]:
    with simulated(tmp_path):
        yield


@pytest.fixture
def in_program(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the walk's cluster a `Cluster` in the user's own program."""
    common = stack.common
    for module in (stack, engine):
        monkeypatch.setattr(module, "common", lambda state: common(state) | {"by_name": True})
    monkeypatch.setattr(inputs, "cluster_to_name", lambda *_, **__: "")  # the administrator types no --cluster
