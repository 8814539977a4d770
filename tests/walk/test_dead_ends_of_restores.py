"""Histories in which the advice before, in or after a restore once led nowhere. The walk has found them."""

from collections.abc import Callable

import pytest

from tests.walk.commands import STATUS, UP, command
from tests.walk.configuration import Declared
from tests.walk.etcd import settle
from tests.walk.histories import (
    add_m4,
    assert_leads_out,
    boot_with_disk,
    cluster,
    configure,
    damage_data,
    delete_data,
    delete_user,
    killed_when,
    lose_host,
    reinstall_and_write_key,
)
from tests.walk.world import Machine, World

RESTORE = ("restore", "--yes", "--from", "latest")
UP_WITHOUT_PREVIEW = (*UP, "--skip-preview")


def cluster_with_backup(size: int = 3) -> World:
    world = cluster(size)
    assert command(world, "backup").code == 0
    return world


def restore_killed_when(has_happened: Callable[[World], object], world: World) -> World:
    for changes in range(40):
        copy = world.copy()
        command(copy, *RESTORE, killed_after=changes)
        if has_happened(copy):
            return copy
    raise AssertionError("it never happens")


def test_pulumi_up_does_not_skip_an_unreachable_host_during_an_unfinished_restore() -> None:
    world = restore_killed_when(lambda one: one.machines["m1"].restore.undo == "impossible", cluster_with_backup())
    world.machines["m2"].power = "silent"
    assert "the restore of c is not finished" in command(world, *UP_WITHOUT_PREVIEW).message
    assert_leads_out(world)


def test_the_only_restored_member_is_kept_although_its_join_was_refused_before() -> None:
    world = cluster_with_backup(1)
    add_m4(world)
    command(world, *UP, killed_after=2)  # m4 has passed the preflight, which needs the host of m1
    world.machines["m1"] = Machine(key=2)
    assert command(world, *UP).code == 3
    reinstall_and_write_key(world, "m1")
    assert command(world, *RESTORE).code == 0
    assert world.serving == ["m4"]
    assert_leads_out(world)


def test_no_second_cluster_is_restored_beside_a_member_that_has_left_only_the_configuration() -> None:
    world = cluster_with_backup(1)
    configure(world, members=(Declared("m2"),))
    world.machines["m1"].power = "silent"  # otherwise the run is refused before it records m2
    assert command(world, *UP_WITHOUT_PREVIEW).code == 3
    world.machines["m1"].power = "on"
    assert "Add m1 to the configuration again" in command(world, *STATUS).message
    refused = command(world, *RESTORE)
    assert refused.code == 3
    assert "add m1 to the configuration again" in refused.message.lower()


def test_the_last_data_are_restored_from_a_member_that_has_left_only_the_configuration() -> None:
    world = cluster()
    world.machines["m1"] = Machine()
    delete_data(world, "m2")
    world.configuration = world.configuration.without("m3")
    settle(world)
    assert command(world, *UP_WITHOUT_PREVIEW).code == 3
    assert_leads_out(world)


def test_a_restore_gets_the_user_etcd_on_a_host_that_has_left_the_configuration() -> None:
    world = cluster()
    delete_data(world, "m2")
    delete_user(world, "m3")
    world.configuration = world.configuration.without("m3")
    assert_leads_out(world)


def test_a_restore_gets_its_release_although_the_preview_refuses_to_install_it() -> None:
    world = cluster()
    world.machines["m2"] = Machine()
    configure(world, version="3.7.3")
    assert command(world, *UP_WITHOUT_PREVIEW).code == 3
    world.machines["m3"] = Machine(key=2)
    world.machines["m2"].power = "silent"
    assert_leads_out(world)


def test_a_reinstalled_host_that_has_left_the_configuration_gets_a_place_for_its_key() -> None:
    world = cluster_with_backup(2)
    reinstall_and_write_key(world, "m1")
    reinstall_and_write_key(world, "m2")
    world.configuration = world.configuration.without("m2")
    assert_leads_out(world)


def test_the_same_backup_is_restored_again_if_no_member_can_read_its_data() -> None:
    world = cluster_with_backup(1)
    assert command(world, *RESTORE).code == 0
    damage_data(world, "m1")
    assert_leads_out(world)


@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize("undo", ["possible", "impossible"])
def test_a_restore_ends_although_restored_data_are_damaged(undo: str, size: int) -> None:
    def has_started(world: World) -> bool:
        restore = world.machines["m1"].restore
        return bool(restore.previous) and world.has_quorum("m1") and restore.undo == undo

    world = restore_killed_when(has_started, cluster_with_backup(size))
    damage_data(world, "m1")
    assert_leads_out(world)


def test_a_restore_that_has_begun_asks_for_a_detached_disk() -> None:
    world = restore_killed_when(lambda world: world.machines["m1"].restore.begun, cluster_with_backup(1))
    world.machines["m1"].disk = "detached"
    assert_leads_out(world)


def test_the_last_data_on_a_disk_that_is_not_mounted_are_restored() -> None:
    world = cluster(backup=False)
    for name in ("m1", "m3"):
        lose_host(world, name)
    boot_with_disk(world, "m2", "detached")
    assert_leads_out(world)


def test_a_change_that_fails_on_the_damaged_data_of_the_only_member_leads_to_a_restore() -> None:
    world = cluster_with_backup(1)
    damage_data(world, "m1")
    configure(world, settings="faster")
    settle(world)
    assert "restore --from latest" in command(world.copy(), *UP).message
    assert_leads_out(world)


def test_a_restore_is_given_up_although_a_disk_is_lost() -> None:
    world = restore_killed_when(lambda world: world.machines["m2"].restore.previous, cluster_with_backup(2))
    command(world, "restore", "--abort", killed_after=2)
    boot_with_disk(world, "m1", "lost")
    assert_leads_out(world)


def test_a_restore_that_can_neither_be_finished_nor_be_given_up_continues_with_the_host_that_is_left() -> None:
    world = restore_killed_when(lambda world: world.machines["m2"].restore.undo == "impossible", cluster_with_backup())
    for name in ("m1", "m3"):
        reinstall_and_write_key(world, name)
    assert_leads_out(world)


def test_a_release_that_cannot_read_the_snapshot_is_corrected_without_quorum() -> None:
    world = cluster_with_backup(1)
    reinstall_and_write_key(world, "m1")
    configure(world, version="3.5.40")
    assert_leads_out(world)


@pytest.mark.parametrize("size", [3, 5])
def test_a_disk_that_exists_is_mounted_before_a_restore_is_advised(size: int) -> None:
    world = cluster(size)
    for name in world.configuration.names[2:]:
        lose_host(world, name)
    boot_with_disk(world, "m1", "detached")
    if size == 3:  # a member that has not joined does not count for the quorum
        add_m4(world)
        settle(world)
        command(world, *UP_WITHOUT_PREVIEW)
    assert_leads_out(world)


def test_a_restore_that_has_begun_gives_a_new_user_etcd_its_files() -> None:
    world = restore_killed_when(lambda later: later.machines["m1"].restore.previous, cluster_with_backup(2))
    world.machines["m1"].stop()
    delete_user(world, "m1")
    assert_leads_out(world)


def test_while_the_previous_cluster_serves_the_first_advice_keeps_its_writes() -> None:
    world = restore_killed_when(lambda now: now.serving == ["m2", "m3"], cluster_with_backup())
    abort, finish = command(world, *STATUS).fix
    assert (abort.loses_data, finish.loses_data) == (False, True)
    assert_leads_out(world)


def test_the_advice_finishes_an_abort_during_which_a_disk_has_failed() -> None:
    world = restore_killed_when(lambda now: not now.serving, cluster_with_backup())
    world = killed_when(lambda now: now.machines["m1"].restore.undo == "begun", world, ("restore", "--abort"))
    world.machines["m1"].set_fault("has a read-only disk")
    world.machines["m1"].is_beyond_repair = True
    assert_leads_out(world)


def test_an_unmounted_disk_is_named_before_a_restore_also_if_a_failed_disk_lacks_files() -> None:
    world = cluster()
    world.machines["m1"].installed = frozenset()
    boot_with_disk(world, "m3", "detached")
    world.machines["m1"].set_fault("has a read-only disk")
    world.machines["m1"].is_beyond_repair = True
    damage_data(world, "m1")
    assert_leads_out(world)
