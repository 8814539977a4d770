"""Histories in which the members change beside another fault, and the advice once led nowhere."""

import pytest

from tests.helpers.bounds import bound
from tests.walk.commands import UP, command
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
    fill_database,
    killed_when,
    lose_host,
    rebuild_m1,
    reinstall_and_write_key,
    remove_m1,
)
from tests.walk.world import Machine, World


def test_a_full_database_does_not_keep_a_damaged_member_from_leaving() -> None:
    world = cluster()
    damage_data(world, "m3")
    remove_m1(world)
    add_m4(world)
    settle(world)
    command(world, *UP, "--skip-preview")
    fill_database(world)
    assert_leads_out(world)


def test_a_full_database_does_not_keep_a_member_on_its_lost_host() -> None:
    world = cluster()
    lose_host(world, "m3")
    fill_database(world)
    remove_m1(world)
    settle(world)
    command(world, *UP, "--skip-preview")
    assert_leads_out(world)


def test_a_member_that_votes_does_not_leave_while_the_database_is_full() -> None:
    world = cluster()
    fill_database(world)
    rebuild_m1(world)
    settle(world)
    assert "has reached its quota" in command(world, *UP, "--skip-preview").message
    assert world.has_quorum("m1")


def test_a_healthy_member_waits_until_the_same_run_has_rebuilt_a_damaged_one() -> None:
    world = cluster()
    damage_data(world, "m3")
    configure(world, members=(Declared("m1", rebuild=1), Declared("m2"), Declared("m3", rebuild=1)))
    settle(world)
    done = command(world, *UP)
    assert (done.code, world.serving) == (0, ["m1", "m2", "m3"]), done.message


def test_a_learner_does_not_count_for_a_quorum_that_needs_a_removed_member() -> None:
    world = cluster(2)
    add_m4(world)
    world = killed_when(lambda later: later.machines["m4"].opened, world)
    world.machines["m1"] = Machine(key=2)
    remove_m1(world)
    settle(world)
    assert "no quorum without m1" in command(world.copy(), *UP).message
    assert_leads_out(world)


def test_a_member_that_is_not_removed_yet_counts_for_the_quorum_that_a_repair_brings() -> None:
    world = cluster(backup=False)
    lose_host(world, "m3")
    remove_m1(world)
    settle(world)
    command(world, *UP, "--skip-preview")
    boot_with_disk(world, "m2", "detached")
    assert_leads_out(world)


def test_a_member_that_is_not_removed_yet_counts_when_one_of_two_failed_members_leaves() -> None:
    world = cluster(5)
    remove_m1(world)
    world.machines["m3"] = Machine(key=2)
    damage_data(world, "m5")
    assert_leads_out(world)


def test_the_only_configured_member_is_not_restored_while_the_others_serve() -> None:
    world = cluster()
    assert command(world, "backup").code == 0
    damage_data(world, "m1")
    world.configuration = world.configuration.without("m2", "m3")
    settle(world)
    assert "Add m2, m3 to the configuration again" in command(world.copy(), *UP).message
    assert_leads_out(world)


def test_a_host_is_not_added_again_while_its_disk_is_not_mounted() -> None:
    world = cluster(4)
    boot_with_disk(world, "m1", "detached")
    remove_m1(world)
    settle(world)
    assert command(world, *UP).code == 0
    world.configuration = world.configuration.with_member(Declared("m1"))
    refused = command(world, *UP)
    assert (refused.code, len(world.cluster_of("m2").entries)) == (3, 3)
    assert "/opt/etcd/data is not mounted" in refused.message
    assert_leads_out(world)


def test_one_of_two_members_starts_before_the_other_one_is_removed_and_its_settings_change() -> None:
    world = cluster(2)
    world.machines["m1"].stop()
    world.configuration = world.configuration.without("m2")._replace(settings="faster")
    assert_leads_out(world)


def test_a_stopped_member_starts_although_it_waits_in_a_pause() -> None:
    world = cluster()
    configure(world, pause_after=1, settings="faster")
    assert command(world, *UP).code == 0
    world.machines["m3"].stop()
    settle(world)
    assert command(world, *UP).code == 0
    assert world.machines["m3"].running.settings == world.machines["m1"].running.settings == "plain-2"


def test_a_member_whose_data_are_damaged_before_its_join_has_ended_joins_again() -> None:
    world = cluster()
    add_m4(world)
    world = killed_when(lambda later: later.machines["m4"].opened, world)
    damage_data(world, "m4")
    assert_leads_out(world)


def test_no_certificates_are_renewed_for_a_cluster_that_cannot_get_its_quorum_back() -> None:
    world = cluster()
    previous = world.machines["m2"].current
    configure(world, authentication=True)  # the tools get other certificates
    world = killed_when(lambda later: later.machines["m2"].current != previous, world)
    for name in ("m2", "m3"):
        lose_host(world, name)
    assert_leads_out(world)


def test_a_member_that_is_removed_needs_no_rebuild() -> None:
    world = cluster()
    damage_data(world, "m1")
    configure(world, members=(Declared("m2"), Declared("m3", rebuild=1)))
    settle(world)
    assert (command(world, *UP, "--skip-preview").code, world.serving) == (0, ["m2", "m3"])


def test_a_lost_new_member_does_not_hide_that_the_cluster_has_no_quorum() -> None:
    world = cluster(2)
    add_m4(world)
    world = killed_when(lambda later: later.machines["m4"].identity, world)
    lose_host(world, "m4")
    world.machines["m1"].power = "off"
    world.machines["m1"].stop()
    assert_leads_out(world)


def test_a_member_joins_a_paused_upgrade_with_the_release_of_the_others() -> None:
    world = cluster(version="3.5.40")
    configure(world, version="3.6.20", pause_after=1)
    assert command(world, *UP).code == 0
    [upgraded] = [name for name in world.serving if world.machines[name].current.version == "3.6.20"]
    reinstall_and_write_key(world, upgraded)
    settle(world)
    assert 'release.version was "3.5.40"' in command(world.copy(), *UP).message
    assert_leads_out(world)


@pytest.mark.slow
@pytest.mark.parametrize(("later", "earlier"), [("3.7.5", "3.6.18"), ("3.6.18", "3.5.37")])
@pytest.mark.parametrize("restarted", bound(quick=[1], full=[0, 1, 2]))
@pytest.mark.parametrize("lost", ["m1", "m2"])
def test_the_advice_leads_out_when_a_host_is_lost_during_a_downgrade(later, earlier, restarted, lost) -> None:
    def has_come_so_far(world: World) -> bool:
        releases = [one.running.release for one in world.machines.values() if one.running]
        return world.cluster_of("m1").downgrade and sum(one.startswith(earlier) for one in releases) == restarted

    world = cluster(version=later)
    configure(world, version=earlier, downgrade=earlier[:3])
    world = killed_when(has_come_so_far, world)
    lose_host(world, lost)
    assert_leads_out(world)


def test_a_stopped_member_is_removed_before_one_that_still_runs_without_its_data() -> None:
    """etcd refuses to remove the running member, because the quorum needs it."""
    world = cluster()
    world.machines["m1"].is_unlinked = True
    delete_data(world, "m2")
    settle(world)
    assert command(world, *UP).code == 0
    assert world.serving == ["m1", "m2", "m3"]


@pytest.mark.parametrize("power", ["on", "silent"])
def test_the_advice_leads_out_if_the_only_configured_member_runs_without_its_data(power: str) -> None:
    world = cluster()
    world.machines["m1"].is_unlinked = True
    configure(world, members=(Declared("m1"),))
    for name in ("m2", "m3"):
        world.machines[name].power = power
    assert_leads_out(world)


def test_a_peer_url_that_was_mistyped_in_etcd_is_corrected_there() -> None:
    world = cluster()
    entry = world.cluster_of("m3").entries["m3"]
    address, entry.address = entry.address, "192.0.2.93"
    assert "192.0.2.93" not in str(command(world, "status", "--json").fix)
    assert (command(world, *UP).code, entry.address) == (0, address)
    assert not [name for name in world.serving if "192.0.2.93" in world.machines[name].files]
