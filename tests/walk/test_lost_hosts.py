"""Hosts that a restore leaves out stay out, and advice to finish a restore can only finish it."""

import pytest

from etcd_cluster.advice.actions import Command, SwitchOff
from tests.helpers.wrapping import one_line
from tests.walk.commands import STATUS, UP, command
from tests.walk.etcd import settle
from tests.walk.histories import assert_leads_out, cluster, killed_when
from tests.walk.world import READ_ONLY, READ_ONLY_ROOT, World

LOST = ("m2", "m3")
RESTORE = ("restore", "--yes", "--from", "m1", "--lost", "m2,m3")


def with_failed_disks(*, has_data_disk: bool) -> World:
    world = cluster()
    for name in LOST:
        world.machines[name].has_data_disk = has_data_disk
        world.machines[name].set_fault(READ_ONLY)
    settle(world)
    return world


def repair_disks(world: World) -> None:
    for name in LOST:
        world.machines[name].set_fault("")
    settle(world)


def test_lost_hosts_whose_disks_work_again_form_no_second_cluster() -> None:
    world = with_failed_disks(has_data_disk=True)
    assert command(world, *RESTORE).code == 0
    repair_disks(world)
    assert (world.serving, world.quorums) == (["m1"], 1)
    assert_leads_out(world)


def test_fenced_members_return_after_an_abort() -> None:
    world = killed_when(lambda now: now.machines["m1"].restore.begun, with_failed_disks(has_data_disk=True), RESTORE)
    repair_disks(world)
    assert command(world, "restore", "--abort").code == 0
    assert (command(world, *UP).code, len(world.serving)) == (0, 3)


def test_a_lost_majority_that_cannot_be_fenced_must_be_switched_off() -> None:
    world = with_failed_disks(has_data_disk=False)
    refused = command(world, *RESTORE)
    assert (refused.code, refused.fix[0].actions[0]) == (3, SwitchOff(members=LOST))
    [restore] = [option for option in command(world, *STATUS).fix if option.loses_data]
    assert restore.actions[0] == SwitchOff(members=LOST)


def test_after_a_restore_was_finished_without_a_host_no_advice_starts_another() -> None:
    world = cluster()
    assert command(world, "backup").code == 0
    world = killed_when(lambda now: now.machines["m3"].restore.previous, world, ("restore", "--yes"))
    world.machines["m3"].set_fault(READ_ONLY)
    assert command(world, "restore", "--finish", "--lost", "m3").code == 0
    assert '"lost": ["m3"]' in world.machines["m1"].identity
    actions = [action for option in command(world, *STATUS).fix for action in option.actions]
    assert not [action for action in actions if isinstance(action, Command) and action.arguments[0] == "restore"]
    writes = world.machines["m1"].data.writes
    refused = command(world, "restore", "--finish", "--lost", "m3")
    assert (refused.code, "nothing to finish" in one_line(refused.message)) == (3, True)
    assert world.machines["m1"].data.writes > writes
    assert_leads_out(world.copy())
    world.machines["m3"].is_beyond_repair = True
    assert_leads_out(world)


@pytest.mark.parametrize("option", ["--from=latest", "--again", "--abort"])
def test_finish_takes_no_option_that_asks_for_another_restore(option: str) -> None:
    assert command(cluster(), "restore", "--finish", option).code == 2


def test_a_restore_has_a_way_around_a_read_only_root_on_which_etcd_still_runs() -> None:
    world = cluster()
    world.machines["m3"].set_fault(READ_ONLY_ROOT)
    refused = command(world, "restore", "--yes", "--from", "m1")
    assert (refused.code, refused.fix[-1].actions[0]) == (3, SwitchOff(members=("m3",)))
    world.machines["m3"].power = "off"
    world.machines["m3"].stop()
    assert command(world, "restore", "--yes", "--from", "m1", "--lost", "m3").code == 0
