"""`vacate` follows the step that has seen all members, also if it cannot read the stack itself."""

import pytest

from tests.walk.commands import UP, command
from tests.walk.configuration import Configuration, Declared
from tests.walk.etcd import settle
from tests.walk.events import write_successor
from tests.walk.histories import cluster
from tests.walk.laws import DESTROY
from tests.walk.world import READ_ONLY, World

ALL = ["m1", "m2", "m3"]


def break_host(world: World, name: str, fault: str) -> None:
    world.machines[name].set_fault(fault)
    world.machines[name].is_beyond_repair = True
    world.machines[name].stop()
    settle(world)


@pytest.mark.parametrize("fault", ["rejects the key", "closes connections", READ_ONLY])
def test_a_host_with_a_failed_disk_is_replaced_with_a_typed_passphrase(fault: str) -> None:
    world = cluster()
    break_host(world, "m2", fault)
    write_successor(world, "m2")
    world.is_passphrase_typed = True

    done = command(world, *UP)

    assert (done.code, world.serving) == (0, ALL), done.message


@pytest.mark.parametrize("fault", ["", "rejects the key", READ_ONLY])
def test_a_member_is_removed_with_a_typed_passphrase(fault: str) -> None:
    world = cluster(4)
    if fault:
        break_host(world, "m4", fault)
    world.configuration, world.is_passphrase_typed = world.configuration.without("m4"), True

    done = command(world, *UP)

    assert (done.code, world.serving) == (0, ALL), done.message


def test_a_host_that_never_accepted_the_login_is_swapped_before_the_bootstrap() -> None:
    world = World(Configuration(tuple(map(Declared, ALL))))
    world.machines["m2"].set_fault("rejects the key")
    assert command(world, *UP, "--skip-preview").code
    write_successor(world, "m2")

    done = command(world, *UP, "--skip-preview")

    assert (done.code, world.serving) == (0, ALL), done.message


@pytest.mark.parametrize("in_program", [False, True])
def test_one_of_two_clusters_can_be_taken_out_of_the_program(*, in_program: bool) -> None:
    world = cluster(in_program=in_program, has_neighbour=True)

    done = command(world, *DESTROY)

    assert (done.code, world.serving, world.neighbour.serving) == (0, [], ["m1"]), done.message
