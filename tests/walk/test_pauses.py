"""`pause_after` holds on every path that gives a member the configured files, or the run says why not."""

import pytest

from etcd_cluster.advice.actions import RemoveKey
from tests.helpers.wrapping import one_line
from tests.walk import histories
from tests.walk.commands import UP, command
from tests.walk.configuration import Hardware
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
    "event", [lambda world: histories.delete_data(world, waiting_member(world)), histories.add_m4], ids=["lost", "new"]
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
