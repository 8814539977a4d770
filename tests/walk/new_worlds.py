"""The worlds with which histories begin."""

from functools import lru_cache

from tests.walk.commands import UP, command
from tests.walk.configuration import Configuration
from tests.walk.program.company import sign_requests
from tests.walk.program.images import new_hypervisors
from tests.walk.program.stack_file import NEIGHBOUR
from tests.walk.world import Machine, World


def new_world(configuration: Configuration) -> World:
    """Return the world before the first run. Existing hosts are there, and VMs are not."""
    world = World(configuration)
    world.history.append(f"a new stack: {configuration}")
    if configuration.vms:
        world.hypervisors = new_hypervisors()
        world.machines |= {name: Machine(power="lost") for name in world.machines if name not in configuration.existing}
    if configuration.has_neighbour:
        world.deleting_verb = "up"  # the administrator wants to keep the second cluster
        world.neighbour = World(NEIGHBOUR, machines={one.name: Machine(key=one.key) for one in NEIGHBOUR.members})
    return world


def after_first_run(configuration: Configuration) -> World:
    """Return the world with a healthy cluster. Its first run is shared, so no patch of a test may affect that run."""
    return _created(configuration).copy()


@lru_cache(maxsize=64)
def _created(configuration: Configuration) -> World:
    world = new_world(configuration)
    if configuration.company:
        command(world, *UP)
        sign_requests(world)
    outcome = command(world, *UP)
    assert outcome.code == 0, outcome.message
    return world
