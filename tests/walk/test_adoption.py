"""A new stack adopts the cluster of a lost one: killed anywhere, and with faults on the way."""

from collections.abc import Callable

import pytest

from tests.helpers.bounds import KILL_STEP
from tests.walk.commands import KILLED, UP, command
from tests.walk.histories import (
    add_m4,
    assert_leads_out,
    cluster,
    configure,
    damage_data,
    delete_data,
    killed_when,
    lose_host,
    remove_m1,
)
from tests.walk.program.state import Stack
from tests.walk.world import Machine, World


def to_adopt() -> World:
    world = cluster()
    configure(world, adopt=world.stack.cluster_id)
    world.stack, world.previous = Stack(2), None
    return world


def adopted() -> World:
    world = to_adopt()
    assert command(world, *UP).code == 0
    return world


def lose(world: World) -> None:
    lose_host(world, "m3")


def reinstall(world: World) -> None:
    world.machines["m3"] = Machine()


def reinstall_two(world: World) -> None:
    world.machines["m2"], world.machines["m3"] = Machine(), Machine()


def nothing(_: World) -> None:
    """No fault."""


def test_the_cluster_keeps_its_id_from_the_takeover_to_the_certificates_of_the_new_stack() -> None:
    world = adopted()
    assert command(world, *UP).code == 0
    assert world.stack.completed.phase == "trust"
    configure(world, replace=True)
    phases = [(command(world, *UP).code, world.stack.completed.phase) for _ in range(3)]
    assert phases == [(0, "check"), (0, "sign"), (0, "done")]
    assert world.stack.cluster_id == world.configuration.adopt
    assert {world.machines[name].certificates for name in world.serving} == {("2g1", ("2g1",))}


def test_a_member_that_does_not_start_is_given_back_and_the_others_are_not_changed() -> None:
    world = to_adopt()
    file_sets = [machine.current for machine in world.machines.values()]
    configure(world, settings="refused")
    assert "was given back to its former etcd, and is healthy again" in command(world, *UP).message
    assert [machine.running for machine in world.machines.values()] == file_sets
    assert_leads_out(world)


@pytest.mark.slow
@pytest.mark.parametrize("fault", [nothing, lose, damage_data])
def test_a_run_that_is_killed_anywhere_is_finished_also_after_a_fault(fault: Callable[[World], None]) -> None:
    for changes in range(0, 99, KILL_STEP):
        world = to_adopt()
        if command(world, *UP, killed_after=changes).code != KILLED:
            break
        fault(world)
        assert_leads_out(world)
    assert changes > 15


@pytest.mark.parametrize("fault", [lose, reinstall, reinstall_two, damage_data, delete_data, add_m4])
def test_advice_leads_out_of_a_fault_while_members_have_their_former_certificates(
    fault: Callable[[World], None],
) -> None:
    world = adopted()
    fault(world)
    assert_leads_out(world)


@pytest.mark.slow
@pytest.mark.parametrize(("replace", "phase"), [(True, "trust"), (False, "done")])
def test_an_interrupted_run_after_the_phase_sign_can_be_reverted(*, replace: bool, phase: str) -> None:
    """Members in `done` do not trust the certificates that members in `trust` use."""
    signed = adopted()
    configure(signed, replace=True)
    assert [command(signed, *UP).code for _ in range(2)] == [0, 0]
    configure(signed, replace=replace)
    for changes in range(0, 99, KILL_STEP):
        world = signed.copy()
        if command(world, *UP, killed_after=changes).code != KILLED:
            break
        configure(world, replace=not replace)
        command(world, *UP, killed_after=1)  # the revert can be interrupted too
        assert [command(world, *UP).message for _ in range(2)] == ["", ""]
        assert world.stack.completed.phase == phase
    assert changes > 5


def test_a_member_can_be_removed_after_its_takeover_was_killed() -> None:
    def is_half_taken(now: World) -> bool:
        m1 = now.machines["m1"]
        return bool(m1.kept and m1.kept.stage not in {"", "taken"} and m1.identity and m1.running)

    world = killed_when(is_half_taken, to_adopt())
    remove_m1(world)
    assert_leads_out(world)
