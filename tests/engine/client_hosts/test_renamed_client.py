"""The client of two real API servers is renamed while authentication is enabled."""

import re
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.helpers import nodes
from tests.engine.helpers.members import named, set_members, wait_until
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.released import V0_8_0, checkout
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

NODES = ("m2", "m3")


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("renamed") as those:
        yield those


def name_client(stack: Stack, machines: Machines, name: str) -> None:
    stack.configure({"clients": {name: {"kind": "kubeadm", "access": "all", "hosts": nodes.logins(machines, *NODES)}}})


def repair_after_the_released_program(stack: Stack, machines: Machines) -> None:
    """0.8.0 swaps the files without a restart, and deletes the user of the open connections."""
    name_client(stack, machines, "second")
    stack.up()
    stack.program = PROJECT
    wait_until("no API server is ready", lambda: stack.attempt_operation("status").stdout.count("NOT READY") == 2)
    status = stack.attempt_operation("status")
    assert status.returncode == 4
    for node in NODES:
        before = nodes.process(machines, node)
        machines.run(node, re.search(rf"on {node}, run as root:\n *(.*)", status.stdout)[1])
        wait_until("the API server has restarted", lambda: nodes.process(machines, node) not in {"", before})  # noqa: B023
        nodes.wait_until_ready(machines, node)
    stack.up()
    stack.operation("status")


def test_kubernetes_keeps_writing(machines: Machines, stack: Stack, tmp_path_factory: pytest.TempPathFactory) -> None:
    nodes.install(machines, *NODES)
    set_members(stack, machines, named("m1"))
    stack.configure({"authentication": True, "certificates": {"clients": []}})
    name_client(stack, machines, "first")
    stack.program = checkout(tmp_path_factory.mktemp("released"), V0_8_0)
    stack.up()
    nodes.init(machines, "m2", stack.output("kubeadm_external_etcd"))
    nodes.join(machines, "m3", through="m2")
    repair_after_the_released_program(stack, machines)

    name_client(stack, machines, "third")
    with nodes.kubernetes_user(machines, *NODES) as report:
        renamed = stack.up()
    assert renamed.index("s  update third on m3 with a restart") < renamed.index("s  delete the user second")
    assert "delete them there" not in one_line(renamed)
    assert report["without_api_server"] == []
    for node in NODES:
        nodes.kubectl(machines, node, f"create configmap after-{node}")
    assert {*report["acknowledged"], "after-m2", "after-m3"} <= nodes.config_maps(machines, "m2")
    stack.operation("status")

    name_client(stack, machines, "second")
    assert "a removed client had this name: second" in one_line(stack.failed_up())
