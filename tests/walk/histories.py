"""Builds short histories by hand, and lets the administrator lead out of them."""

from collections.abc import Callable

from tests.walk.administrator import lead_out
from tests.walk.commands import STATUS, UP, Line, command
from tests.walk.etcd import settle
from tests.walk.stack import GIB, NAMES, Configuration, Declared
from tests.walk.vm_engine import new_world
from tests.walk.world import Machine, World


def cluster(size: int = 3, **keys: object) -> World:
    world = new_world(Configuration(tuple(map(Declared, NAMES[:size])), **keys))
    assert command(world, *UP).code == 0
    return world


def killed_when(has_happened: Callable[[World], object], world: World, line: Line = UP) -> World:
    """The world after a command that was killed as soon as this had happened."""
    for changes in range(30):
        copy = world.copy()
        command(copy, *line, killed_after=changes)
        if has_happened(copy):
            return copy
    raise AssertionError("it never happens")


def assert_leads_out(world: World) -> None:
    """Whether the administrator begins with `pulumi up` or with `status`."""
    settle(world)
    for first in (UP, STATUS):
        copy = world.copy()
        try:
            lead_out(copy, first)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{copy}") from None


def configure(world: World, **keys: object) -> None:
    world.configuration = world.configuration._replace(**keys)


def add_m4(world: World) -> None:
    world.configuration = world.configuration.with_member(Declared("m4"))


def remove_m1(world: World) -> None:
    world.configuration = world.configuration.without("m1")


def rebuild_m1(world: World) -> None:
    world.configuration = world.configuration.with_member(Declared("m1", rebuild=1))


def delete_user(world: World, name: str = "m2") -> None:
    world.machines[name].has_user, world.machines[name].wrong_owner = False, True
    world.machines[name].start()


def delete_data(world: World, name: str = "m2") -> None:
    world.machines[name].data = None
    world.machines[name].start()


def damage_data(world: World, name: str = "m2") -> None:
    world.machines[name].data = world.machines[name].data._replace(damaged=True)


def lose_host(world: World, name: str) -> None:
    world.machines[name].power = "lost"
    world.machines[name].stop()


def reinstall_and_write_key(world: World, name: str) -> None:
    world.machines[name] = Machine(key=2)
    world.configuration = world.configuration.with_member(Declared(name, key=2))


def boot_with_disk(world: World, name: str, disk: str) -> None:
    machine = world.machines[name]
    machine.disk, machine.data = disk, None if disk == "lost" else machine.data
    machine.stop()


def fill_database(world: World) -> None:
    world.cluster_of("m1").size = world.configuration.quota * GIB
