"""`pulumi refresh --run-program` runs the program, but creates nothing. So some of its values stay unknown."""

from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.helpers.stack import PROJECT, Stack, kill_up_at
from tests.helpers.released import V0_3_0, V0_5_0, VERSIONS, checkout


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """One machine."""
    with made("refresh", 1) as those:
        yield those


def begin_a_rotation(stack: Stack) -> None:
    stack.configure({"certificates": {"authority": {"generation": 2}}})
    assert "generation 2, phase 'trust'" in stack.up()


def refresh(stack: Stack) -> None:
    stack.pulumi("refresh", "--run-program", "--yes", "--skip-preview")


def is_healthy(stack: Stack) -> bool:
    return "1 of 1 members healthy" in stack.operation("status").stdout


@pytest.mark.soak
def test_a_refresh_in_a_rotation_keeps_what_the_cluster_remembers(stack: Stack) -> None:
    stack.up()
    begin_a_rotation(stack)
    before = stack.outputs()

    refresh(stack)

    assert stack.outputs() == before
    assert "PRIVATE KEY" not in stack.pulumi("stack", "export")
    assert is_healthy(stack)
    output = stack.pulumi("up", "--yes")
    assert "an earlier release" not in output
    assert "generation 2, phase 'sign'" in output


@pytest.mark.soak
@pytest.mark.parametrize("release", [V0_3_0, V0_5_0], ids=VERSIONS.get)
def test_an_earlier_release_begins_a_rotation_and_a_refresh_keeps_its_phase(
    stack: Stack, release: str, tmp_path_factory: pytest.TempPathFactory
) -> None:
    stack.program = checkout(tmp_path_factory.mktemp("released"), release)
    stack.up()
    begin_a_rotation(stack)
    stack.program = PROJECT

    refresh(stack)

    assert "generation 2, phase 'sign'" in stack.up()
    assert is_healthy(stack)


@pytest.mark.soak
def test_a_killed_first_run_can_be_finished_after_a_refresh(stack: Stack) -> None:
    kill_up_at(stack, "-rollout creating")

    refresh(stack)

    stack.up()
    assert is_healthy(stack)


@pytest.mark.soak
def test_a_rotation_can_be_cancelled_after_a_refresh(stack: Stack) -> None:
    stack.up()
    first = stack.output("ca_certificate")
    begin_a_rotation(stack)
    assert stack.output("ca_certificate") != first

    refresh(stack)

    stack.configure({"certificates": {"authority": {"generation": 1}}})
    stack.up()
    assert stack.output("ca_certificate") == first
    assert is_healthy(stack)


@pytest.mark.soak
def test_a_refresh_does_not_record_an_edit_as_applied(stack: Stack) -> None:
    stack.up()
    stack.set_key("certificates.authority.renew", "300d")  # like an edit of the VMs, it is no input of the rollout

    refresh(stack)

    assert "certificates.authority.renew" in stack.pulumi("preview")


@pytest.mark.soak
def test_a_revocation_that_only_a_refresh_has_seen_can_be_taken_back(stack: Stack) -> None:
    stack.up()
    sound, before = stack.file.read_text(), stack.outputs()
    stack.configure({"certificates": {"authority": {"generation": 2, "revoke_former": "now"}}})

    refresh(stack)

    assert stack.outputs() == before
    stack.file.write_text(sound)
    stack.up()
    assert stack.output("ca_certificate") == before["ca_certificate"]
    assert is_healthy(stack)


@pytest.mark.soak
def test_a_rebuild_of_the_only_member_blocks_neither_a_refresh_nor_a_destroy(stack: Stack) -> None:
    stack.up()
    stack.set_key("members.m1.rebuild", "1")

    stack.pulumi("refresh", "--run-program", "--yes")

    assert "only member" in stack.failed_up()
    assert is_healthy(stack)
    stack.pulumi("destroy", "--run-program", "--yes")
