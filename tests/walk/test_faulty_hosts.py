"""Faults that the walk has found with hosts that are slow or read-only, and after an interrupted destroy."""

import pytest

from tests.walk.administrator import lead_out
from tests.walk.commands import UP, command
from tests.walk.configuration import NAMES, Configuration, Declared
from tests.walk.etcd import settle
from tests.walk.events import lose_state, write_successor
from tests.walk.histories import assert_leads_out, cluster, killed_when
from tests.walk.laws import DESTROY
from tests.walk.new_worlds import new_world
from tests.walk.world import LOGIN_FAULTS, READ_ONLY, Machine

SLOW = LOGIN_FAULTS[-1]


def test_a_new_stack_installs_nothing_on_a_host_that_is_too_slow_to_show_its_cluster() -> None:
    world = cluster(1)
    lose_state(world)
    world.machines["m1"].set_fault(SLOW)

    refused = command(world, *UP, "--skip-preview")

    assert "it may belong to another stack" in refused.message
    assert_leads_out(world)


def test_a_new_stack_offers_to_repair_the_read_only_disk_that_has_the_only_data() -> None:
    world = cluster(1, backup=False)
    world.machines["m1"].set_fault(READ_ONLY)
    world.machines["m1"].stop()
    lose_state(world)
    lead_out(world, UP)


@pytest.mark.parametrize("is_beyond_repair", [False, True])
def test_an_unfinished_restore_ends_although_a_disk_has_become_read_only(is_beyond_repair: bool) -> None:
    restore = ("restore", "--yes", "--from", "m1")
    world = killed_when(lambda one: one.machines["m3"].restore.begun, cluster(), restore)
    world.machines["m3"].set_fault(READ_ONLY)
    world.machines["m3"].is_beyond_repair = is_beyond_repair
    settle(world)
    assert_leads_out(world)


def test_no_voter_is_uninstalled_if_its_host_is_replaced_after_an_interrupted_destroy() -> None:
    world = killed_when(lambda one: not any(r.membership for r in one.stack.members.values()), cluster(2), DESTROY)
    for name in ("m1", "m2"):
        write_successor(world, name)

    command(world, *UP)

    assert world.serving


def test_a_destroy_that_has_deleted_the_cas_of_an_unfinished_stack_can_be_finished() -> None:
    world = new_world(Configuration(tuple(map(Declared, NAMES[:3])), backup=False))
    world = killed_when(lambda one: all(one.machines[name].identity for name in NAMES[:3]), world)
    world = killed_when(lambda one: not one.stack.has_authorities, world, DESTROY)
    world.machines["m2"] = Machine(key=world.machines["m2"].key)
    settle(world)

    lead_out(world, UP)

    assert world.is_destroyed
