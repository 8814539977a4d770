"""A second run is refused, and an interrupted run finishes its step.

This file runs last, because Pulumi warns of pending operations after the second interrupt.
"""

import os
import re
import signal
import time
from pathlib import Path

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.interrupted import start_until_new_step
from tests.engine.helpers.members import voters
from tests.engine.helpers.stack import Stack


@pytest.mark.soak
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


@pytest.mark.soak
def test_an_interrupted_run_finishes_its_step_and_the_next_run_continues(cluster: Stack, machines: Machines) -> None:
    cluster.set_key("settings.heartbeat_interval", "170ms")
    interrupt_between_two_steps(cluster, signal.SIGINT)
    interrupt_between_two_steps(cluster, signal.SIGTERM)
    stop_pulumi_with_a_second_interrupt(cluster)
    cluster.up()
    assert voters(machines) == ["m1", "m2", "m3"]
