"""Histories that begin with an interrupted bootstrap, and in which the advice once led nowhere."""

from collections.abc import Callable
from dataclasses import replace

import pytest

from etcd_cluster.state.recorded import COMPONENT
from tests.walk.commands import UP, command
from tests.walk.configuration import NAMES, Configuration, Declared, Hardware
from tests.walk.etcd import settle, write
from tests.walk.histories import (
    add_m4,
    assert_leads_out,
    boot_with_disk,
    configure,
    damage_data,
    delete_data,
    delete_user,
    fill_database,
    killed_when,
    lose_host,
    remove_m1,
)
from tests.walk.new_worlds import new_world
from tests.walk.script_faults import without_writes
from tests.walk.world import Machine, World


def new_stack() -> World:
    return World(Configuration(tuple(map(Declared, NAMES[:3]))))


def unrecorded_cluster() -> World:
    """All members serve clients, and none is recorded."""
    return killed_when(lambda world: len(world.serving) == 3, new_stack())


def half_recorded_cluster() -> World:
    """All members serve clients, and only m1 is recorded."""
    return killed_when(lambda world: world.machines["m1"].identity, new_stack())


def test_a_member_that_is_removed_before_the_bootstrap_has_ended_costs_no_writes() -> None:
    world = unrecorded_cluster()
    remove_m1(world)
    assert [fix_option.loses_data for fix_option in command(world, *UP).fix] == [False, True]
    assert_leads_out(world)


def test_the_release_of_the_bootstrap_is_the_previous_one_although_no_run_has_succeeded() -> None:
    world = half_recorded_cluster()
    configure(world, version="3.7.3")
    add_m4(world)
    assert_leads_out(world)


@pytest.mark.parametrize("version", ["3.5.40", "3.7.3"])
def test_data_of_an_unfinished_bootstrap_are_not_started_with_another_minor_version(version: str) -> None:
    world = killed_when(lambda later: later.serving, new_stack())
    configure(world, version=version)
    assert "started with etcd 3.6.20" in command(world, *UP, "--skip-preview").message
    assert_leads_out(world)


def test_a_database_that_is_full_before_the_members_are_recorded_has_the_fix_of_the_alarm() -> None:
    world = unrecorded_cluster()
    fill_database(world)
    assert_leads_out(world)


def test_a_member_that_is_recorded_while_its_settings_change_can_be_rolled_back() -> None:
    world = half_recorded_cluster()
    configure(world, settings="refused")
    assert "is healthy again" in command(world.copy(), *UP).message
    assert_leads_out(killed_when(lambda later: len(later.serving) < 3, world))


@pytest.mark.parametrize("fault", [delete_user, delete_data, damage_data])
def test_a_member_that_breaks_before_it_is_recorded_costs_no_writes(fault: Callable[[World], None]) -> None:
    world = unrecorded_cluster()
    fault(world)
    assert_leads_out(world)


def test_a_cluster_that_serves_before_all_members_have_started_does_not_restart_them_at_once() -> None:
    world = killed_when(lambda later: later.serving, new_stack())
    configure(world, settings="refused")
    assert "is healthy again" in command(world, *UP).message
    assert len(world.serving) == 3


def test_a_member_that_has_never_started_gets_its_files_from_a_new_user_etcd() -> None:
    world = killed_when(lambda later: later.machines["m3"].current, new_stack())
    delete_user(world, "m1")
    assert_leads_out(world)


def test_members_that_serve_are_not_restarted_at_once_while_the_third_host_is_away() -> None:
    world = unrecorded_cluster()
    configure(world, settings="refused")
    world.machines["m3"].power = "silent"
    assert "these hosts are unreachable: m3" in command(world, *UP, "--skip-preview").message
    assert {"m1", "m2"} <= set(world.serving)


def test_a_host_that_is_lost_before_any_member_is_recorded_can_be_replaced() -> None:
    world = unrecorded_cluster()
    lose_host(world, "m2")
    assert "If the host is lost for good" in command(world.copy(), *UP).message
    assert_leads_out(world)


def test_the_disk_of_a_member_that_is_not_recorded_is_mounted_before_a_restore() -> None:
    world = half_recorded_cluster()
    lose_host(world, "m3")
    boot_with_disk(world, "m2", "detached")
    assert_leads_out(world)


def test_a_vm_that_is_deleted_during_the_bootstrap_is_not_taken_for_a_change_of_the_members() -> None:
    world = new_world(Configuration(tuple(map(Declared, ("m1", "m2", "m3"))), vms=Hardware()))
    world = killed_when(lambda later: len(later.serving) == 3, world)
    write(world)
    world.machines["m1"] = Machine(power="lost")
    assert_leads_out(world)


def test_no_member_is_offered_as_a_source_if_all_data_of_an_unfinished_bootstrap_is_damaged() -> None:
    world = unrecorded_cluster()
    for name in NAMES[:3]:
        damage_data(world, name)
    settle(world)
    before = without_writes(world)

    refused = command(world, *UP)

    assert (refused.code, without_writes(world)) == (3, before)
    assert [fix_option.loses_data for fix_option in refused.fix] == [True]


def test_members_of_another_cluster_than_the_known_one_are_not_recorded() -> None:
    world = unrecorded_cluster()
    stack, known = world.stack.pulumi, {"outputs": {"name": "c", "cluster_id": "abc123"}}
    stack.resources = tuple(replace(one, **known) if one.type == COMPONENT else one for one in stack.resources)
    before = without_writes(world)

    refused = command(world, *UP, "--skip-preview")

    assert (refused.code, without_writes(world)) == (3, before)
    assert "abc123" in refused.message


def test_other_cas_are_refused_until_a_killed_first_run_is_finished() -> None:
    world = killed_when(lambda later: later.serving, World(Configuration(tuple(map(Declared, NAMES[:3])))))
    configure(world, generation=2)
    assert "would delete the certificate authorities" in command(world.copy(), *UP).message
    assert_leads_out(world)
