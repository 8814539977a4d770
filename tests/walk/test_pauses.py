"""`pause_after` holds on every path that gives a member the configured files, or the run says why not."""

import pytest

from etcd_cluster.advice.actions import RemoveKey
from tests.helpers.wrapping import one_line
from tests.walk import histories
from tests.walk.commands import UP, command
from tests.walk.configuration import GIB, Declared, Hardware
from tests.walk.etcd import settle
from tests.walk.events import write_successor
from tests.walk.histories import assert_leads_out, cluster, configure
from tests.walk.world import World


def paused_upgrade(**keys: object) -> World:
    world = cluster(**keys)
    configure(world, version="3.7.3", pause_after=1)
    assert (command(world, *UP).code, len(upgraded(world))) == (0, 1)
    return world


def upgraded(world: World) -> list[str]:
    return [name for name, one in world.machines.items() if one.current and one.current.release == "3.7.3"]


def waiting_member(world: World) -> str:
    return min({*world.configuration.names} - {*upgraded(world)})


@pytest.mark.parametrize(
    "event",
    [lambda world: histories.reinstall_and_write_key(world, waiting_member(world)), histories.add_m4],
    ids=["reinstalled", "new"],
)
def test_no_member_joins_with_a_paused_change(event) -> None:
    world = paused_upgrade()
    before = upgraded(world)
    event(world)
    settle(world)
    refused = command(world, *UP)
    assert (refused.code, upgraded(world)) == (3, before)
    assert "pause_after is 1, but " in refused.message
    assert_leads_out(world)


def test_the_member_that_has_the_change_can_join_again() -> None:
    world = cluster()
    configure(world, settings="faster", pause_after=1)
    command(world, *UP)
    before = {name: world.machines[name].current for name in world.serving}
    histories.delete_data(world, *(name for name in before if before[name].settings.startswith("faster")))
    settle(world)
    assert command(world, *UP).code == 0
    assert {name: world.machines[name].current for name in world.serving} == before


@pytest.mark.parametrize("hardware", [Hardware(image=2), Hardware(memory=2)], ids=["image", "memory"])
def test_pulumi_does_not_replace_all_vms_in_a_run_that_should_pause(hardware: Hardware) -> None:
    world = cluster(vms=Hardware())
    configure(world, vms=hardware, pause_after=1)
    refused = command(world, *UP)
    assert (refused.code, "cannot pause between them" in one_line(refused.message)) == (3, True)
    assert_leads_out(world)


@pytest.mark.slow
def test_the_waiting_members_do_not_all_move_to_other_hosts_in_one_run() -> None:
    world = paused_upgrade()
    for name in {*world.configuration.names} - {*upgraded(world)}:
        write_successor(world, name)
    refused = command(world, *UP)
    assert (refused.code, "cannot pause between them" in one_line(refused.message)) == (3, True)
    assert_leads_out(world)


def test_a_revocation_reaches_all_members_and_says_so() -> None:
    world = cluster()
    configure(world, generation=2, revoke=True, pause_after=1)
    done = command(world, *UP)
    assert "pause_after does not apply, because a revocation must reach all members" in one_line(done.progress)
    assert all("-revoked" in world.machines[name].running.credentials for name in world.configuration.names)


def test_a_lost_host_is_replaced_without_spreading_the_paused_change() -> None:
    world = cluster()
    configure(world, version="3.6.19", pause_after=1)
    command(world, *UP)
    waiting = min(name for name in world.serving if world.machines[name].current.release != "3.6.19")
    histories.reinstall_and_write_key(world, waiting)
    settle(world)
    [revert, *_] = command(world, *UP).fix
    assert RemoveKey(key=("pause_after",)) in revert.actions
    configure(world, version="3.6.20", pause_after=0)
    assert command(world, *UP).code == 0
    assert [world.machines[name].current.release for name in world.serving] == ["3.6.20"] * 3


def test_a_waiting_member_that_lost_its_data_joins_again_with_its_own_files() -> None:
    world = paused_upgrade()
    before = upgraded(world)
    histories.delete_data(world, waiting_member(world))
    settle(world)
    assert (command(world, *UP).code, upgraded(world), len(world.serving)) == (0, before, 3)


def test_a_waiting_member_is_rebuilt_with_its_own_files() -> None:
    world = paused_upgrade()
    before, name = upgraded(world), waiting_member(world)
    world.configuration = world.configuration.with_member(Declared(name, rebuild=1))
    assert (command(world, *UP).code, upgraded(world), len(world.machines[name].archived)) == (0, before, 1)


def test_the_only_member_with_a_new_minor_version_is_not_removed_for_a_rebuild() -> None:
    world = paused_upgrade()
    world.configuration = world.configuration.with_member(Declared(*upgraded(world), rebuild=1))
    assert (command(world, *UP).code, len(world.serving)) == (3, 3)
    assert_leads_out(world)


def test_a_waiting_member_gets_renewed_certificates_without_a_restart() -> None:
    world = paused_upgrade()
    before, stops = upgraded(world), [world.machines[name].stops for name in world.serving]
    configure(world, renewals=1)
    assert (command(world, *UP).code, upgraded(world)) == (0, before)
    assert all("-leaf" in world.machines[name].current.credentials for name in world.serving)
    assert [world.machines[name].stops for name in world.serving] == stops


def test_authentication_is_turned_on_during_a_pause() -> None:
    world = paused_upgrade()
    before = upgraded(world)
    world.checks_previews = True
    configure(world, authentication=True, other_client="")
    assert (command(world, *UP).code, upgraded(world)) == (0, before)
    assert world.machines["m1"].data.users.is_enabled


def test_a_password_changes_and_a_client_is_removed_during_a_pause() -> None:
    world = paused_upgrade(authentication=True, keeps_gateway=True)
    before = upgraded(world)
    configure(world, other_client="", kept_password="another-password")
    assert (command(world, *UP).code, upgraded(world)) == (0, before)
    users = world.machines["m1"].data.users
    assert ("other" in users.roles_of, "another-password" in users.passwords.values()) == (False, True)


@pytest.mark.parametrize("has_change", [True, False])
def test_a_client_loses_its_access_during_a_pause_although_a_host_is_down(*, has_change: bool) -> None:
    world = paused_upgrade(authentication=True, keeps_gateway=True)
    histories.lose_host(world, upgraded(world)[0] if has_change else waiting_member(world))
    settle(world)
    configure(world, other_client="")
    assert "open watch" in one_line(command(world, *UP).message)
    assert "other" not in world.machines[world.serving[0]].data.users.roles_of


@pytest.mark.slow
def test_a_revocation_ends_during_a_pause_without_spreading_the_change() -> None:
    world = paused_upgrade()
    before = upgraded(world)
    world.checks_previews = True
    configure(world, generation=2, revoke=True)
    for trusted in ("1g1+1g2", "1g1+1g2", "1g2"):
        assert (command(world, *UP).code, upgraded(world)) == (0, before)
        assert {world.machines[name].running.credentials.split("-")[1] for name in world.serving} == {trusted}


def test_up_fails_and_converge_ends_the_outage_of_a_full_database_in_a_pause_with_a_host_down() -> None:
    world = cluster()
    configure(world, quota=4, pause_after=1)
    assert command(world, *UP).code == 0
    world.cluster_of("m1").size = 2 * GIB
    histories.lose_host(world, min(name for name in world.serving if world.machines[name].current.settings[-1] == "2"))
    settle(world)
    assert command(world, *UP).code == 3
    assert (command(world, "converge", "--allow-interruption").code, len(world.serving)) == (0, 2)


def test_a_second_change_goes_to_the_member_that_has_the_first() -> None:
    world = paused_upgrade()
    [first] = upgraded(world)
    world.cluster_of(first).leader = first
    configure(world, settings="faster")
    assert (command(world, *UP).code, upgraded(world)) == (0, [first])
    assert world.machines[first].running.settings == "faster-2"
