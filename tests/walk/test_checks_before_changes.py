"""No host is given up and no member changes before a plan has seen every host of the stack."""

import pytest

from etcd_cluster.advice.actions import SetKey
from tests.helpers.bounds import KILL_STEP
from tests.walk.commands import KILLED, STATUS, UP, command
from tests.walk.configuration import CLIENT_HOSTS, NAMES, Configuration, Declared, host_key
from tests.walk.etcd import settle
from tests.walk.events import lose_state, write_successor
from tests.walk.histories import (
    add_m4,
    assert_leads_out,
    cluster,
    configure,
    damage_data,
    killed_when,
    lose_host,
    rebuild_m1,
)
from tests.walk.world import Machine, World

BOTH_UPS = pytest.mark.parametrize("up", [UP, (*UP, "--skip-preview")])


def rebuilds(world: World) -> list[int]:
    return [len(world.machines[name].archived) for name in world.configuration.names]


def after_failed_check() -> World:
    world = World(Configuration(tuple(map(Declared, NAMES[:3])), clients=CLIENT_HOSTS, check="false"))
    assert (command(world, *UP).code, len(world.serving)) == (1, 3)
    configure(world, check="check")
    return world


@BOTH_UPS
def test_a_wrong_host_key_changes_neither_a_host_nor_the_state(up) -> None:
    world = cluster()
    world.configuration = world.configuration.with_member(Declared("m2", key=7))
    before = world.copy()
    refused = command(world, *up)
    assert (refused.code, world.stack, len(world.serving)) == (3, before.stack, 3)
    assert refused.fix[0].actions[0] == SetKey(key="members.m2.host_key", value=host_key("m2", 1))


@BOTH_UPS
def test_other_members_after_a_failed_first_run_are_no_second_cluster(up) -> None:
    world = after_failed_check()
    configure(world, members=(Declared("m4"),))
    assert "Add m1, m2, m3 to the configuration again (m1 with the address 192.0.2.1" in command(world, *up).message
    assert world.machines["m4"] == Machine()
    assert_leads_out(world)


def test_the_first_fix_for_other_hosts_of_all_members_keeps_the_cluster() -> None:
    world = cluster()
    members = world.configuration.members
    for member in members:
        write_successor(world, member.name)
    assert "correct the addresses" in str(command(world, *UP).fix[0])
    configure(world, members=members)
    assert (command(world, *UP).code, len(world.serving)) == (0, 3)


def test_the_stack_knows_its_cluster_although_the_first_run_has_failed_at_a_client() -> None:
    world = after_failed_check()
    world.machines = {name: Machine() for name in NAMES}
    assert "No new, empty cluster" in command(world, *UP, "--skip-preview").message


@pytest.mark.parametrize("power", ["silent", "lost"])
def test_no_cluster_is_bootstrapped_while_a_host_of_a_killed_run_is_unreachable(power: str) -> None:
    world = killed_when(lambda later: later.serving, World(Configuration((Declared("m1"),))))
    world.machines["m1"].power = power
    if power == "lost":
        world.machines["m1"] = Machine(power="lost")
    configure(world, members=(Declared("m2"),))
    settle(world)
    assert "no new one is bootstrapped" in command(world, *UP).message
    assert_leads_out(world)


def test_one_run_starts_a_member_and_then_adds_another_one() -> None:
    world = cluster()
    world.machines["m2"].stop()
    add_m4(world)
    settle(world)
    assert (command(world, *UP).code, len(world.serving)) == (0, 4)


@pytest.mark.slow
@pytest.mark.parametrize("is_damaged", [False, True])
def test_a_member_is_rebuilt_once_wherever_the_run_is_killed(is_damaged: bool) -> None:
    first = cluster()
    if is_damaged:
        damage_data(first, "m1")
    rebuild_m1(first)
    settle(first)
    for changes in range(0, 30, KILL_STEP):
        world = first.copy()
        code = command(world, *UP, killed_after=changes).code
        assert (command(world, *UP).code, rebuilds(world)) == (0, [1, 0, 0])
        if code != KILLED:
            return
    pytest.fail("the run does not end")


def test_a_healthy_member_is_not_rebuilt_with_settings_that_etcd_refuses() -> None:
    world = cluster()
    rebuild_m1(world)
    configure(world, settings="refused")
    assert (command(world, *UP).code, rebuilds(world), len(world.serving)) == (1, [0, 0, 0], 3)


def test_the_only_member_is_not_rebuilt() -> None:
    world = cluster(1)
    rebuild_m1(world)
    assert "etcd-cluster:members.m1.rebuild 0" in command(world, *UP).message


def test_a_restore_does_what_a_waiting_rebuild_would_do() -> None:
    world = cluster(1)
    assert command(world, "backup").code == 0
    rebuild_m1(world)
    world.machines["m1"].stop()  # with quorum, the refusal would record nothing
    assert command(world, *UP, "--skip-preview").code == 3
    assert command(world, "restore", "--yes", "--from", "latest").code == 0
    assert (command(world, *UP).code, command(world, *STATUS).code) == (0, 0)


def test_an_adoption_rebuilds_no_member_for_the_number_of_the_lost_stack() -> None:
    world = cluster()
    members = world.configuration.members
    rebuild_m1(world)
    assert command(world, *UP).code == 0
    cluster_id = world.stack.cluster_id
    lose_state(world)
    configure(world, members=members, adopt=cluster_id)
    assert (command(world, *UP).code, rebuilds(world)) == (0, [1, 0, 0])


def test_a_healthy_member_is_not_rebuilt_while_a_host_is_unreachable() -> None:
    world = cluster()
    lose_host(world, "m3")
    rebuild_m1(world)
    settle(world)
    assert (command(world, *UP).code, world.serving) == (3, ["m1", "m2"])


def test_a_cluster_is_not_called_lost_with_its_only_recorded_member() -> None:
    world = World(Configuration(tuple(map(Declared, NAMES[:3])), clients=CLIENT_HOSTS))
    world = killed_when(lambda later: later.machines["m1"].identity, world)
    world = killed_when(lambda later: later.stack.cluster_id, world)
    assert not world.machines["m2"].identity
    world.machines["m1"] = Machine()
    settle(world)
    assert (command(world, *UP).code, len(world.serving)) == (0, 3)
