"""`make kubernetes`, as a newcomer runs it."""

import os
import re
import subprocess
from collections.abc import Iterator

import pytest

from tests.engine.conftest import lab
from tests.engine.helpers.stack import PROJECT, SECONDS

pytestmark = pytest.mark.soak


def call(*argv: str) -> str:
    environment = os.environ | {"MAKEFLAGS": ""}
    done = subprocess.run(argv, cwd=PROJECT, env=environment, capture_output=True, text=True, timeout=SECONDS)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.fixture
def _no_demo(the_lab: None) -> Iterator[None]:  # noqa: ARG001
    """`make down` would also remove the machines of other tests."""
    destroy = ("env", "STACK=kubernetes", "lab/stack", "destroy")
    call(*destroy)
    yield
    call(*destroy)


@pytest.mark.usefixtures("_no_demo")
def test_it_shows_a_ready_node_and_a_second_run_starts_the_machines_again() -> None:
    shown = call("make", "kubernetes")
    assert re.findall(r"== (\d) of 5", shown) == list("12345")
    assert re.search(r"^m4 +Ready +control-plane", shown, re.MULTILINE)
    assert "/registry/namespaces/kube-system" in shown
    assert "kubeadm-config: current" in shown

    lab("machines", "--set", "demo", "kill", "m2", "m4")
    again = call("make", "kubernetes")
    assert "m4 is a control plane node already" in again
    assert "3 of 3 members healthy" in again
