"""Histories with several faults at once, in which advice easily leads in a circle."""

from tests.walk.commands import UP, command
from tests.walk.configuration import NAMES, Configuration, Declared
from tests.walk.etcd import settle
from tests.walk.histories import (
    add_m4,
    assert_leads_out,
    boot_with_disk,
    cluster,
    configure,
    damage_data,
    killed_when,
    reinstall_and_write_key,
    remove_m1,
)
from tests.walk.world import Machine, World


def new_stack() -> World:
    return World(Configuration(tuple(map(Declared, NAMES[:3]))))


def test_the_advice_leads_out_when_the_only_recorded_member_breaks_during_a_join() -> None:
    world = killed_when(lambda later: later.machines["m1"].identity, new_stack())
    add_m4(world)
    world = killed_when(lambda later: "m4" in later.cluster_of("m1").entries, world)
    damage_data(world, "m1")
    assert_leads_out(world)


def test_the_advice_leads_out_when_hosts_are_reinstalled_before_the_bootstrap_and_one_is_silent() -> None:
    world = killed_when(lambda later: later.machines["m1"].current, new_stack())
    reinstall_and_write_key(world, "m1")
    reinstall_and_write_key(world, "m2")
    world.machines["m2"].power = "silent"
    assert_leads_out(world)


def test_the_advice_leads_out_when_quorum_is_lost_after_a_killed_removal() -> None:
    world = cluster()
    remove_m1(world)
    world = killed_when(lambda later: "m1" not in later.cluster_of("m2").entries, world)
    boot_with_disk(world, "m3", "unmounted")
    reinstall_and_write_key(world, "m2")
    world.configuration = world.configuration.without("m2")
    assert_leads_out(world)


def test_the_advice_leads_out_of_a_restore_while_a_downgrade_and_a_bad_setting_are_configured() -> None:
    world = cluster(2)
    world.machines["m1"] = Machine(key=world.machines["m1"].key)
    settle(world)
    configure(world, settings="refused")
    command(world, *UP, "--skip-preview")
    configure(world, version="3.5.40", downgrade="3.5")
    assert_leads_out(world)


def test_the_advice_leads_out_when_one_of_two_members_is_lost_and_removed_and_the_other_is_down() -> None:
    world = cluster(2)
    reinstall_and_write_key(world, "m1")
    settle(world)
    remove_m1(world)
    configure(world, renewals=1)
    command(world, *UP, "--skip-preview")
    world.machines["m2"].full = True
    assert_leads_out(world)


def test_the_advice_leads_out_when_a_member_is_removed_after_a_killed_run_with_a_bad_setting() -> None:
    world = cluster(4)
    configure(world, settings="refused")
    world = killed_when(lambda later: len(later.serving) < 4, world)
    world.configuration = world.configuration.without("m4")
    assert_leads_out(world)


def test_the_advice_leads_out_when_the_only_member_with_data_is_off_and_removed() -> None:
    world = cluster()
    reinstall_and_write_key(world, "m2")
    reinstall_and_write_key(world, "m3")
    world.machines["m1"].power = "off"
    world.machines["m1"].stop()
    settle(world)
    remove_m1(world)
    command(world, *UP, "--skip-preview")
    assert_leads_out(world)


def test_the_advice_leads_out_when_one_of_three_voters_breaks_after_a_killed_rebuild_of_a_fourth() -> None:
    world = cluster(4)
    world.configuration = world.configuration.with_member(Declared("m2", rebuild=1))
    world = killed_when(lambda later: "m2" not in later.cluster_of("m1").entries, world)
    world = killed_when(lambda later: "m2" in later.cluster_of("m1").entries, world)
    damage_data(world, "m4")
    assert_leads_out(world)


def test_status_leads_out_when_a_rebuild_of_one_of_two_members_is_killed_after_the_removal() -> None:
    world = cluster(2)
    world.configuration = world.configuration.with_member(Declared("m2", rebuild=1))
    world = killed_when(lambda later: "m2" not in later.cluster_of("m1").entries, world)
    assert_leads_out(world)
