"""Histories in which the advice once led nowhere. The walk has found them."""

import pytest

from etcd_cluster.advice.actions import UP as UP_ACTION
from etcd_cluster.advice.actions import RaiseKey
from tests.walk.commands import STATUS, UP, command
from tests.walk.configuration import NAMES, Configuration, Declared
from tests.walk.etcd import settle, write
from tests.walk.histories import (
    add_m4,
    assert_leads_out,
    cluster,
    configure,
    damage_data,
    delete_data,
    delete_user,
    fill_database,
    lose_host,
    rebuild_m1,
    reinstall_and_write_key,
    remove_m1,
)
from tests.walk.program.state import Stack
from tests.walk.world import Machine, World


def test_a_majority_without_the_user_etcd_is_repaired_and_not_waited_for() -> None:
    world = cluster()
    delete_user(world, "m1")
    delete_user(world, "m2")
    assert_leads_out(world)


def test_a_member_without_its_user_is_repaired_if_the_quorum_needs_it_to_replace_another_one() -> None:
    world = cluster()
    delete_user(world, "m1")
    delete_data(world, "m2")
    assert_leads_out(world)


def test_a_member_without_its_user_is_repaired_although_a_change_waits_for_a_lost_host() -> None:
    world = cluster()
    lose_host(world, "m3")
    configure(world, settings="faster")
    delete_user(world)
    assert_leads_out(world)


def test_a_member_without_its_user_and_its_data_does_not_hide_the_restore() -> None:
    world = cluster(2)
    delete_data(world)
    delete_user(world)
    assert_leads_out(world)


@pytest.mark.parametrize("change", [add_m4, remove_m1, rebuild_m1])
@pytest.mark.parametrize("fault", [delete_user, delete_data, damage_data, fill_database])
def test_a_change_of_the_members_does_not_block_the_repair_of_another_fault(fault, change) -> None:
    world = cluster()
    fault(world)
    change(world)
    assert_leads_out(world)


def test_a_member_is_replaced_while_the_database_is_full() -> None:
    world = cluster()
    fill_database(world)
    delete_data(world)
    assert_leads_out(world)


def test_a_new_member_that_does_not_start_with_the_settings_has_a_fix() -> None:
    world = cluster()
    configure(world, settings="refused")
    add_m4(world)
    assert_leads_out(world)


def test_a_restore_does_not_start_members_with_a_release_that_is_two_minor_versions_away() -> None:
    world = cluster(version="3.5.40")
    configure(world, version="3.7.3")
    for name in ("m2", "m3"):
        world.machines[name] = Machine()
    settle(world)
    command(world, *UP, "--skip-preview")
    assert_leads_out(world)


def test_an_empty_store_leads_to_the_database_of_a_damaged_member() -> None:
    world = cluster(1)
    damage_data(world, "m1")
    assert_leads_out(world)


def test_a_rebuild_that_was_tried_while_the_only_host_was_unreachable_can_be_undone() -> None:
    world = cluster(1)
    world.machines["m1"].power = "silent"
    rebuild_m1(world)
    command(world, *UP)
    assert_leads_out(world)


def test_a_host_that_is_lost_in_a_restore_leads_to_the_end_of_the_restore_first() -> None:
    world = cluster()
    command(world, "restore", "--yes", "--from", "m1", killed_after=14)
    assert world.machines["m3"].restore.begun
    lose_host(world, "m3")
    assert command(world, *STATUS).fix[0].actions[0].arguments == ("restore", "--finish")
    assert_leads_out(world)


def test_a_member_that_leaves_its_reinstalled_host_without_quorum_is_not_asked_for_its_key_again() -> None:
    world = cluster()
    for name in ("m2", "m3"):
        reinstall_and_write_key(world, name)
    settle(world)
    refused = command(world, *UP, "--skip-preview")
    assert "host_key" not in refused.message
    assert refused.fix[-1].actions[0].arguments[0] == "restore"
    assert_leads_out(world)


def test_a_new_stack_can_replace_a_host_that_was_lost_with_the_state() -> None:
    world = cluster()
    lose_host(world, "m2")
    world.stack, world.previous = Stack(2), None
    assert_leads_out(world)


def test_hosts_of_another_stack_are_named_before_their_release() -> None:
    world = cluster()
    configure(world, version="3.5.40")
    world.stack, world.previous = Stack(2), None
    assert "another stack" in command(world, *UP).message


def test_an_unreachable_member_that_cannot_leave_is_named_too() -> None:
    world = cluster()
    damage_data(world)
    world.machines["m1"].power = "silent"
    rebuild_m1(world)
    assert_leads_out(world)


def test_the_only_host_is_reinstalled_with_a_new_key_and_gets_the_backup() -> None:
    world = cluster(1)
    assert command(world, "backup").code == 0
    reinstall_and_write_key(world, "m1")
    assert_leads_out(world)


def test_a_restore_does_not_ask_for_the_key_of_a_member_that_has_left_the_configuration() -> None:
    world = cluster()
    world.machines["m2"], world.machines["m3"] = Machine(), Machine(key=2)
    world.configuration = world.configuration.without("m3")
    settle(world)
    assert "host_key" not in command(world, "restore", "--yes", "--from", "m1").message
    assert_leads_out(world)


def test_a_restore_knows_a_member_that_is_in_the_configuration_again_after_a_refused_run() -> None:
    world = cluster(2)
    world.machines["m2"] = Machine()
    remove_m1(world)
    settle(world)
    command(world, *UP, "--skip-preview")
    assert_leads_out(world)


@pytest.mark.parametrize("options", [(), ("--abort",)])
def test_a_restore_ends_also_on_a_member_that_has_left_the_configuration_since_it_began(options) -> None:
    world = cluster()
    command(world, "restore", "--yes", "--from", "m3", killed_after=13)
    world.configuration = world.configuration.without("m3")
    command(world, *UP, "--skip-preview")
    assert world.machines["m3"].restore.begun
    assert command(world, "restore", "--yes", *options).code == 0
    assert not world.machines["m3"].restore.begun
    assert_leads_out(world)


@pytest.mark.parametrize("power", ["off", "silent", "lost"])
def test_the_cluster_of_a_lost_stack_is_not_stopped_while_a_host_is_unreachable(power: str) -> None:
    world = cluster()
    world.machines["m3"].power = power
    if power != "silent":
        world.machines["m3"].stop()
    settle(world)
    write(world)
    world.stack, world.previous = Stack(2), None
    assert "systemctl" not in command(world, *UP, "--skip-preview").message
    assert_leads_out(world)


def test_members_of_a_lost_stack_that_are_not_configured_do_not_go_on_as_a_second_cluster() -> None:
    world = cluster()
    damage_data(world)
    world.stack, world.previous = Stack(2), None
    configure(world, members=(Declared("m2"),))
    assert_leads_out(world)


def test_writes_to_a_cluster_whose_bootstrap_was_interrupted_are_kept() -> None:
    world = World(Configuration(tuple(map(Declared, NAMES[:2])), backup=False))
    command(world, *UP, killed_after=9)
    assert world.in_use
    world.machines["m1"] = Machine()
    settle(world)
    assert "the bootstrap of this cluster was interrupted" in command(world, *UP).message
    assert_leads_out(world)


def test_a_leader_is_replaced_although_its_firewall_does_not_know_the_new_member() -> None:
    world = cluster()
    remove_m1(world)
    add_m4(world)
    assert world.cluster_of("m1").leader == "m1"
    assert command(world, *UP).code == 0


@pytest.mark.parametrize("power", ["off", "lost"])
def test_a_quorum_that_needs_a_removed_member_is_not_waited_for(power: str) -> None:
    world = cluster(2)
    world.machines["m1"].power = power
    world.machines["m1"].stop()
    remove_m1(world)
    settle(world)
    assert "no quorum without m1" in command(world, *UP, "--skip-preview").message
    assert_leads_out(world)


def test_removed_members_are_not_forgotten_if_all_configured_hosts_are_lost() -> None:
    world = cluster(backup=False)
    lose_host(world, "m1")
    world.configuration = world.configuration.without("m2", "m3")
    assert_leads_out(world)


def test_a_rollback_that_fails_because_of_an_alarm_has_the_fix_of_the_alarm() -> None:
    world = cluster(1)
    fill_database(world)
    settle(world)
    world.cluster_of("m1").size -= 1  # the alarm stays, but the file does not show it
    world.machines["m1"].stop()
    configure(world, generation=2)
    failed = command(world.copy(), *UP)
    assert "rolled back" in failed.message
    assert failed.fix[0].actions == (RaiseKey(key=("settings", "quota"), value="3GiB"), UP_ACTION)
    assert failed.message.count(
        "In the project directory, run:\n  pulumi config set --path etcd-cluster:settings.quota 3GiB --stack s &&\n"
        "  pulumi up --stack s"
    )
    assert_leads_out(world)


def test_a_rotation_that_waits_in_vain_for_a_lost_quorum_leads_to_the_restore() -> None:
    world = cluster(4)
    configure(world, generation=2)
    command(world, *UP)
    delete_data(world, "m4")
    damage_data(world)
    assert_leads_out(world)


def test_a_member_waits_for_a_learner_whose_host_gets_its_files_in_the_same_run() -> None:
    world = cluster()
    add_m4(world)
    configure(world, settings="refused")
    assert command(world, *UP).code == 1
    reinstall_and_write_key(world, "m2")
    configure(world, settings="faster")
    assert command(world, *UP, "--skip-preview").code == 0
    assert world.serving == ["m1", "m2", "m3", "m4"]


def test_a_new_host_key_is_not_taken_back_for_a_repair_that_brings_no_quorum() -> None:
    world = cluster()
    configure(world, settings="faster")
    reinstall_and_write_key(world, "m1")
    world.machines["m3"] = Machine()
    delete_user(world, "m2")
    assert_leads_out(world)
