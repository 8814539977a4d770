"""Dead ends that the walk has found after the state of a stack, or all its hosts, were lost."""

import pytest

from tests.walk.commands import STATUS, UP, command
from tests.walk.configuration import NAMES, Configuration, Declared
from tests.walk.etcd import settle, write
from tests.walk.events import lose_state
from tests.walk.histories import assert_leads_out, boot_with_disk, cluster, configure, killed_when, lose_host
from tests.walk.scripts import back_up
from tests.walk.world import Machine, World


def kill_restore_after_it_began(world: World, source: str) -> None:
    for changes in range(30):
        if all(world.machines[name].restore.begun for name in world.configuration.names):
            return
        command(world, "restore", "--yes", "--from", source, killed_after=changes)
    raise AssertionError(f"the restore has not begun\n{world}")


def test_a_host_that_is_lost_before_the_first_run_is_replaced() -> None:
    world = World(Configuration((Declared("m1"),)))
    lose_host(world, "m1")
    assert_leads_out(world)


def test_a_new_stack_that_reaches_no_host_says_what_to_do_about_each_one() -> None:
    world = cluster(2)
    world.machines["m1"].power = "silent"
    world.machines["m2"] = Machine(key=2)
    lose_state(world)
    assert_leads_out(world)


def test_the_only_host_is_lost_and_a_new_cluster_gets_the_backup() -> None:
    world = cluster(1)
    assert back_up(world, "m1")
    lose_host(world, "m1")
    assert_leads_out(world)


@pytest.mark.parametrize("is_aborted", [False, True])
def test_a_new_stack_is_not_asked_to_end_the_restore_of_the_lost_one(is_aborted: bool) -> None:
    world = cluster()
    kill_restore_after_it_began(world, "m1")
    if is_aborted:
        command(world, "restore", "--abort", killed_after=2)
    lose_state(world)
    assert_leads_out(world)


def test_a_host_that_has_only_the_restore_of_a_lost_stack_belongs_to_that_stack() -> None:
    world = cluster(1)
    assert back_up(world, "m1")
    world.machines["m1"] = Machine()
    command(world, *UP, "--skip-preview")
    kill_restore_after_it_began(world, "latest")
    assert not world.machines["m1"].identity
    lose_state(world)
    assert_leads_out(world)


def test_a_new_stack_on_empty_hosts_is_led_to_the_backup_of_the_lost_one() -> None:
    world = cluster(1)
    assert back_up(world, "m1")
    world.machines["m1"] = Machine()
    lose_state(world)
    assert_leads_out(world)
    command(world, *UP)
    [restore] = command(world, *STATUS).fix
    assert restore.loses_data  # clients may have written since the hosts last tried a backup


@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize("changes", range(3))
def test_a_host_that_is_lost_after_its_preflight_is_replaced(size: int, changes: int) -> None:
    world = World(Configuration(tuple(map(Declared, NAMES[:size]))))
    command(world, *UP, killed_after=changes)
    lose_host(world, "m1")
    assert_leads_out(world)


def test_stopped_members_of_a_lost_stack_start_before_the_data_of_one_are_copied() -> None:
    world = cluster()
    world.machines["m1"].stop()
    settle(world)
    write(world)
    for name in ("m2", "m3"):
        world.machines[name].stop()
    lose_state(world)
    assert_leads_out(world)


def test_the_only_data_of_a_lost_stack_are_mounted_before_they_are_moved_away() -> None:
    world = cluster(1, backup=False)
    boot_with_disk(world, "m1", "unmounted")
    lose_state(world)
    assert_leads_out(world)


@pytest.mark.parametrize("is_adopted", [False, True])
def test_a_stack_is_lost_in_the_middle_of_an_upgrade(is_adopted: bool) -> None:
    world = cluster()
    cluster_id = world.stack.cluster_id
    configure(world, version="3.7.3")
    world = killed_when(lambda later: later.machines["m2"].last_good.release == "3.7.3", world)
    lose_state(world)
    configure(world, adopt=cluster_id if is_adopted else "")
    assert "etcd-cluster:adopt " not in command(world.copy(), *UP).message
    assert_leads_out(world)


@pytest.mark.parametrize("power", ["lost", "on"])
def test_a_new_stack_that_knows_only_a_lost_or_empty_host_is_asked_for_the_other_members(power: str) -> None:
    world = cluster()
    cluster_id = world.stack.cluster_id
    world.machines["m3"] = Machine(power=power)
    lose_state(world)
    configure(world, adopt=cluster_id, members=(Declared("m3"),))
    assert_leads_out(world)
