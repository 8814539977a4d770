"""`pulumi refresh --run-program` runs the program, but creates nothing. So some of its values stay unknown."""

from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.stack import Stack


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """One machine."""
    with made("refresh", 1) as those:
        yield those


def test_a_refresh_in_a_rotation_keeps_what_the_cluster_remembers(stack: Stack) -> None:
    stack.up()
    stack.configure({"certificates": {"authority": {"generation": 2}}})
    assert "generation 2, phase 'trust'" in stack.up()
    before = stack.outputs()

    stack.pulumi("refresh", "--run-program", "--yes", "--skip-preview")

    after = stack.outputs()
    for name in ("authorities", "healthy_since", "client_copies"):
        assert after[name] == before[name]
    assert "1 of 1 members healthy" in stack.operation("status").stdout
    output = stack.pulumi("up", "--yes")
    assert "an earlier release" not in output
    assert "generation 2, phase 'sign'" in output
