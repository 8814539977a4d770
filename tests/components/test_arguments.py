"""The typed arguments have the keys of the configuration, and a type checker finds what is wrong with them."""

import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import get_args, is_typeddict

import pytest

from etcd_cluster.components.arguments import ClusterArgs
from etcd_cluster.components.arguments_source import arguments_source
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.schema_walk import is_model, keys_of
from tests.helpers.program import PROJECT


def configured_keys(annotation: object, place: str = "") -> Iterator[tuple[str, bool]]:
    """Each key, and whether it is required."""
    if is_model(annotation):
        for key, field in keys_of(annotation).items():
            yield f"{place}{key}", field.is_required()
            yield from configured_keys(field.annotation, f"{place}{key}.")
    for inner in get_args(annotation):
        yield from configured_keys(inner, place)


def typed_keys(annotation: object, place: str = "") -> Iterator[tuple[str, bool]]:
    if is_typeddict(annotation):
        for key, hint in annotation.__annotations__.items():
            yield f"{place}{key}", key in annotation.__required_keys__
            yield from typed_keys(hint, f"{place}{key}.")
    for inner in get_args(annotation):
        yield from typed_keys(inner, place)


def test_the_arguments_are_the_keys_of_the_configuration() -> None:
    """The name of the resource is the default of `name`."""
    assert set(typed_keys(ClusterArgs)) ^ set(configured_keys(Configuration)) == {("name", True), ("name", False)}


def test_the_file_of_the_arguments_is_current() -> None:
    assert (PROJECT / "components/arguments.py").read_text() == arguments_source(), "run `make generate`"


PROGRAM = """\
import pulumi
from etcd_cluster import Cluster, EtcdCluster

ip = pulumi.Output.from_input("192.0.2.21")
main = Cluster("a", release={"version": "3.6.18"}, members={"m": {"kind": "ssh", "address": ip, "host_key": ip}})
endpoints: pulumi.Output[list[str]] = main.endpoints
plain: list[str] = EtcdCluster().endpoints
EtcdCluster(nmae=5)  # wrong
Cluster("b", members={})  # wrong
Cluster("c", release={"version": ip}, members={})  # wrong
Cluster("d", release={"version": "3.6.18"}, members={}, settings={"qouta": "8GiB"})  # wrong
Cluster("e", release={"version": "3.6.18"}, members={}, on_leave="keep")  # wrong
"""


@pytest.mark.slow
def test_mypy_finds_wrong_arguments(tmp_path: Path) -> None:
    (tmp_path / "program.py").write_text(PROGRAM)
    argv = [sys.executable, "-m", "mypy", str(tmp_path / "program.py")]
    printed = subprocess.run(argv, cwd=PROJECT, capture_output=True, text=True).stdout
    found = {int(line.split(":")[1]) for line in printed.splitlines() if ": error: " in line}
    assert found == {number for number, line in enumerate(PROGRAM.splitlines(), 1) if line.endswith("# wrong")}, printed
