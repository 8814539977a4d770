"""Time servers on a host with Debian 12 and a host with Debian 13."""

from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.helpers.packages import serve
from tests.engine.helpers.stack import Stack
from tests.engine.helpers.time_servers import CHRONY_IN_A_CONTAINER

SOURCES = "/etc/chrony/sources.d/etcd-cluster.sources"


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Two machines without chrony."""
    with made("time", 2, newer=1) as those:
        yield those


def sources(machines: Machines) -> list[str]:
    """The time sources that chrony uses on each machine."""
    return [machines.run(one["name"], "chronyc -n sources") for one in machines.machines]


@pytest.mark.soak
def test_up_installs_chrony_and_adds_and_removes_its_time_servers(machines: Machines, stack: Stack) -> None:
    stack.configure({"allow": ["even_size"], "time": {"servers": ["192.0.2.1", "192.0.2.2"]}})
    failed = stack.run("up", "--yes", "--skip-preview")
    assert failed.code != 0
    assert "apt could not install chrony" in failed.text
    assert "Traceback" not in failed.text
    for one in machines.machines:
        serve(machines, one["name"], "chrony")
    failed = stack.run("up", "--yes", "--skip-preview")
    assert "chrony does not run. To see why" in failed.text
    assert "  systemctl status chrony\n" in failed.text
    for one in machines.machines:
        machines.run(one["name"], CHRONY_IN_A_CONTAINER)
    stack.up()
    assert all("192.0.2.1" in used and "192.0.2.2" in used for used in sources(machines))
    stack.configure({"time": {"servers": ["192.0.2.2"]}})
    stack.up()
    assert all("192.0.2.1" not in used and "192.0.2.2" in used for used in sources(machines))
    stack.configure({"time": {}})
    stack.up()
    assert all("192.0.2." not in used for used in sources(machines))
    assert all(machines.attempt(one["name"], f"ls {SOURCES}*").returncode for one in machines.machines)
    stack.pulumi("preview", "--expect-no-changes")
