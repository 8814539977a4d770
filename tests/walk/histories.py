"""Builds short histories by hand, and lets the administrator lead out of them."""

from collections.abc import Callable
from dataclasses import replace

from etcd_cluster.advice import actions
from tests.simulated_pulumi.state import Resource
from tests.walk import edges
from tests.walk.administrator import lead_out
from tests.walk.commands import KILLED, STATUS, UP, Line, command
from tests.walk.configuration import GIB, NAMES, Configuration, Declared
from tests.walk.etcd import settle
from tests.walk.hosts import Run
from tests.walk.new_worlds import after_first_run
from tests.walk.program.runs import run_pulumi
from tests.walk.world import Machine, World


def cluster(size: int = 3, **keys: object) -> World:
    """Return a healthy cluster. Tests share its first run, so a patch that must affect that run has no effect."""
    return after_first_run(Configuration(tuple(map(Declared, NAMES[:size])), **keys))


def killed_when(has_happened: Callable[[World], object], world: World, line: Line = UP) -> World:
    """The world after a command that was killed as soon as this had happened."""
    copy = world.copy()
    assert command(copy, *line, killed_when=has_happened).code == KILLED or has_happened(copy), "it never happens"
    return copy


def previewed(world: World) -> str:
    """Return all messages of `pulumi preview`."""
    edges.runs[:] = [Run(world)]
    return "\n".join(message.text for message in run_pulumi(edges.runs[-1], ("up",), is_preview=True).messages)


def guarded_resources(world: World) -> list[Resource]:
    """Return the state without the resources whose deletion only checks that a destroy may begin."""
    return [one for one in world.stack.pulumi.resources if one.name not in {"c-machine.protect_data", "c-logins"}]


def edit_state(world: World, name: str, **fields: object) -> None:
    """Change a resource of the state, as an earlier release or an import can have left it."""
    stack = world.stack.pulumi
    [old] = [one for one in stack.resources if one.name == name and one.custom]
    stack.resources = tuple(replace(one, **fields) if one is old else one for one in stack.resources)


def assert_leads_out(world: World) -> None:
    """Follow the advice from `pulumi up`, and from `status` unless that only advises to run `pulumi up`."""
    settle(world)
    is_same_way = [option.actions for option in command(world.copy(), *STATUS).fix] == [(actions.UP,)]
    for first in [UP] if is_same_way else [UP, STATUS]:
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
