"""Runs that are killed or interrupted while clients write: the next run continues from the current state."""

import os
import re
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.members import listed, named, processes, set_members, voters
from tests.engine.stack import Stack, kill_tree, kill_up_at
from tests.engine.writes import writing

VERBS = "add|archive|bootstrap|move|promote|record|remove|restart|start|stop|switch|update|wait until"
STEP = re.compile(rf"\d\.\ds  ((?:{VERBS}) .+?)(?: \(|$)")  # a step in the output of a run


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


def start_until_new_step(stack: Stack, done: list[str]) -> "tuple[subprocess.Popen[str], str | None, str]":
    """Starts `pulumi up` and waits for a step that is not in `done`. Returns the process, this step and the output.

    If there is no such step, the run has ended, and the step is None.
    """
    process, output = stack.start("up", "--yes", "--skip-preview"), ""
    for line in process.stdout or ():
        output += line
        step = STEP.search(line)
        if step and step[1] not in done:
            return process, step[1], output
    process.communicate()
    assert process.returncode == 0, output
    return process, None, output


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


@pytest.mark.soak
def test_a_bootstrap_continues_after_each_kill(stack: Stack, machines: Machines) -> None:
    for resource in ("-m1-preflight creating", "-install creating"):
        kill_up_at(stack, resource)
    steps = kill_at_each_step(stack)
    assert {"bootstrap a new cluster on m1, m2, m3", "start m1, m2, m3"} <= set(steps)
    assert voters(machines) == ["m1", "m2", "m3"]
    assert "pending operations" in stack.up()
    stack.pulumi("refresh", "--yes", "--skip-preview", "--clear-pending-creates")
    assert "pending operations" not in stack.up()


@pytest.mark.soak
def test_a_rollout_continues_after_each_kill(cluster: Stack, machines: Machines) -> None:
    cluster.set_key("settings.heartbeat_interval", "150ms")
    with writing(cluster):
        steps = kill_at_each_step(cluster)
    assert {"restart m1", "restart m2", "restart m3"} < set(steps)
    assert voters(machines) == ["m1", "m2", "m3"]


@pytest.mark.soak
def test_a_renewal_of_certificates_continues_after_a_kill(cluster: Stack, machines: Machines) -> None:
    cluster.set_key("certificates.leaf.validity", "364d")
    before = processes(machines, "m1", "m2", "m3")
    with writing(cluster):
        kill_up_at(cluster, "s  update m")
        cluster.up()
    assert processes(machines, "m1", "m2", "m3") == before


def test_a_second_run_prints_which_run_has_locked_the_cluster(cluster: Stack, tmp_path: Path) -> None:
    cluster.set_key("settings.heartbeat_interval", "160ms")
    process, _, _ = start_until_new_step(cluster, [])
    refused = cluster.attempt_operation("converge", XDG_STATE_HOME=str(tmp_path))  # as from another machine
    output, _ = process.communicate()
    assert process.returncode == 0, output
    assert refused.returncode == 3, refused.stderr
    assert re.search(r"m1 is locked by 'converge' of \S+@\S+, stack \S+, process \d+, since", refused.stderr)


def interrupt_between_two_steps(cluster: Stack, number: signal.Signals) -> None:
    process, _, _ = start_until_new_step(cluster, [])
    os.killpg(process.pid, number)  # as a terminal does
    output, _ = process.communicate()
    assert process.returncode != 0
    assert "stopped between two steps" in output


def stop_pulumi_with_a_second_interrupt(cluster: Stack) -> None:
    process, _, _ = start_until_new_step(cluster, [])
    for _ in range(2):
        os.killpg(process.pid, signal.SIGINT)
        time.sleep(1)
    process.communicate(timeout=60)
    assert process.returncode != 0, "Pulumi was not interrupted"
    cluster.run("cancel", "--yes")


def test_an_interrupted_run_finishes_its_step_and_the_next_run_continues(cluster: Stack, machines: Machines) -> None:
    cluster.set_key("settings.heartbeat_interval", "170ms")
    interrupt_between_two_steps(cluster, signal.SIGINT)
    interrupt_between_two_steps(cluster, signal.SIGTERM)
    stop_pulumi_with_a_second_interrupt(cluster)
    cluster.up()
    assert voters(machines) == ["m1", "m2", "m3"]


@pytest.mark.soak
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
