"""Runs that are killed while clients write: the next run continues from the current state."""

from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.helpers.interrupted import start_until_new_step
from tests.engine.helpers.members import listed, named, processes, set_members, voters
from tests.engine.helpers.stack import Stack, kill_tree, kill_up_at
from tests.engine.helpers.writes import writing

pytestmark = pytest.mark.soak


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Four machines. Three of them are members at the beginning."""
    with made("killed", 4) as those:
        yield those


@pytest.fixture(scope="module")
def stack(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """A stack without a cluster."""
    stack = Stack("killed", tmp_path_factory.mktemp("killed"), machines.config("test"))
    stack.secret("ssh.private_key", machines.key)
    set_members(stack, machines, named("m1", "m2", "m3"))
    yield stack
    stack.forget()


@pytest.fixture(scope="module")
def cluster(stack: Stack) -> Stack:
    """The same stack with a running cluster, also if the first test has not run."""
    if "cluster_id" not in stack.outputs():
        stack.up()
    return stack


def kill_at_each_step(stack: Stack) -> list[str]:
    """Kills a run at each new step, until a run has no new step. Returns all steps."""
    steps: list[str] = []
    while True:
        process, step, _ = start_until_new_step(stack, steps)
        if step is None:
            return steps
        steps.append(step)
        kill_tree(process)
        stack.pulumi("cancel", "--yes")  # Pulumi requires this after a kill


def ids(machines: Machines) -> dict[str, int]:
    """The ID of each member by its name."""
    return {one["name"]: one["ID"] for one in listed(machines)}


def test_a_bootstrap_continues_after_each_kill(stack: Stack, machines: Machines) -> None:
    for resource in ("-m1-preflight creating", "-install creating"):
        kill_up_at(stack, resource)
    steps = kill_at_each_step(stack)
    assert {"bootstrap a new cluster on m1, m2, m3", "start m1, m2, m3"} <= set(steps)
    assert voters(machines) == ["m1", "m2", "m3"]
    assert "pending operations" in stack.up()
    stack.pulumi("refresh", "--yes", "--skip-preview", "--clear-pending-creates")
    assert "pending operations" not in stack.up()


def test_a_rollout_continues_after_each_kill(cluster: Stack, machines: Machines) -> None:
    cluster.set_key("settings.heartbeat_interval", "150ms")
    with writing(cluster):
        steps = kill_at_each_step(cluster)
    assert {"restart m1", "restart m2", "restart m3"} < set(steps)
    assert voters(machines) == ["m1", "m2", "m3"]


def test_a_renewal_of_certificates_continues_after_a_kill(cluster: Stack, machines: Machines) -> None:
    cluster.set_key("certificates.leaf.validity", "364d")
    before = processes(machines, "m1", "m2", "m3")
    with writing(cluster):
        kill_up_at(cluster, "s  update m")
        cluster.up()
    assert processes(machines, "m1", "m2", "m3") == before


def test_a_replacement_of_a_member_continues_after_each_kill(cluster: Stack, machines: Machines) -> None:
    set_members(cluster, machines, named("m1", "m2", "m4"))
    with writing(cluster):
        for step in ("add m4", "promote m4"):
            kill_up_at(cluster, f"s  {step}")
        added = ids(machines)["m4"]
        kill_up_at(cluster, "s  remove m3")
        cluster.up()
    assert voters(machines) == ["m1", "m2", "m4"]
    assert ids(machines)["m4"] == added
