"""The program with the oldest Python packages that pyproject.toml allows. All other tests have the newest."""

from pathlib import Path

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.project import copy_checkout
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.oldest import oldest_environment


@pytest.mark.soak
def test_the_oldest_packages_create_and_change_a_cluster_and_the_newest_go_on(
    stack: Stack, machines: Machines, tmp_path: Path
) -> None:
    stack.program = clone = copy_checkout(tmp_path / "oldest")
    # A run records its Python in .cache. If that were shared, the commands of other tests would start this one.
    (clone / ".cache").mkdir()
    (clone / ".cache/release").symlink_to(PROJECT / ".cache/release")
    oldest_environment(clone)
    stack.up()
    stack.set_key("settings.heartbeat_interval", "150ms")
    stack.planned_up()
    assert "heartbeat-interval: 150" in machines.run("m1", "cat /opt/etcd/cfg/etcd.yml")
    assert "3 of 3 members healthy" in stack.operation("status").stdout

    stack.program = PROJECT
    stack.pulumi("preview", "--expect-no-changes")
