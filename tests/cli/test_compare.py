"""The command `compare`, with the outputs of both stacks in files."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.cli import compare
from etcd_cluster.config.parse import parse
from etcd_cluster.environments.values import comparable_values
from tests.cli.calls import answer_of
from tests.config.fixtures import FakeFiles, base
from tests.environments.histories import run

NAME = "watch_progress_notify_interval"
KUBERNETES = {"profile": "kubernetes"}


@pytest.fixture
def differences(tmp_path: Path) -> Callable[..., dict[str, list[Any]]]:
    """Both values of each key that differs between clusters with these configurations."""

    def differences(*configurations: dict[str, Any]) -> dict[str, list[Any]]:
        files = [tmp_path / "one.json", tmp_path / "other.json"]
        for file, configuration in zip(files, configurations, strict=True):
            runs = comparable_values(parse(base() | configuration, files=FakeFiles()))
            file.write_text(json.dumps({"healthy_since": run((0, runs))}))
        answer = answer_of("compare", "--stack", str(files[0]), "--with", str(files[1]), "--json")
        found = {key: list(both.values()) for key, both in json.loads(answer.text).items()}
        assert answer.code == (compare.DIFFERENT if found else 0)
        return found

    return differences


def test_the_default_of_etcd_differs_from_the_value_of_the_profile(differences) -> None:
    assert differences(KUBERNETES, KUBERNETES | {"settings": {NAME: "10m"}}) == {f"settings.{NAME}": ["5s", "10m"]}


def test_two_profiles_differ_in_their_values(differences) -> None:
    assert differences(KUBERNETES, {"profile": "etcd"}) == {
        "profile": ["kubernetes", "etcd"],
        "settings.snapshot_count": ["10000", None],
        f"settings.{NAME}": ["5s", "10m"],
    }


def test_a_profile_does_not_differ_from_its_values(differences) -> None:
    assert not differences(KUBERNETES, {"profile": "etcd", "settings": {NAME: "5s", "snapshot_count": 10000}})
