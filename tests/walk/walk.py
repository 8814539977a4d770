"""A walk: a seeded history of events. After each event, an administrator must find a way out of a copy of the state."""

from collections.abc import Mapping
from random import Random
from typing import NamedTuple

from tests.walk.administrator import has_data_left, lead_out
from tests.walk.commands import STATUS, UP, Line, command
from tests.walk.configuration import NAMES, Configuration, Declared
from tests.walk.etcd import settle, write
from tests.walk.events import EVENTS, Event
from tests.walk.laws import DESTROY
from tests.walk.new_worlds import after_first_run, new_world
from tests.walk.states import state_of
from tests.walk.world import World

LENGTH = 8  # events
SIZES = (1, 2, 3, 3, 3, 3, 3, 3, 4, 5)
DRAWS = 10  # of events, until one is possible


class Aim(NamedTuple):
    repaired: float = 0.25  # how often the walk goes on from the repaired cluster. Otherwise faults add up
    first_kill: int | None = None  # the first run is killed so many changes after its members have started
    length: int = LENGTH
    checks_previews: bool = True


class WalkError(AssertionError):
    """The product has broken a law after this number of events. The message has the seed and the history."""

    events = 0


UNAIMED = Aim()
Solved = set[tuple[int, Line]]


def walk(
    seed: int,
    solved: Solved,
    events: Mapping[Event, int] = EVENTS,
    aim: Aim = UNAIMED,
    **keys: object,
) -> None:
    """Raise WalkError if the product breaks a law.

    `solved` has the states that earlier walks have found a way out of, each with the administrator's first command.
    `keys` are those of the first configuration.
    """
    random = Random(seed)  # noqa: S311
    members = tuple(map(Declared, NAMES[: random.choice(SIZES)]))
    configuration = Configuration(members, random.choice(["3.5.40", "3.6.20"]), backup=random.random() < 0.7, **keys)
    current = world = new_world(configuration)
    changes = random.randrange(24) if random.random() < 0.1 else None
    if aim.first_kill is not None:
        changes = (5 if configuration.vms else 4) * len(members) + aim.first_kill
    happened = 0
    try:
        if changes is None:
            world = after_first_run(configuration)
        else:
            command(world, *UP, killed_after=changes)
        world.checks_previews |= aim.checks_previews
        while happened < aim.length:
            current, happened = world, happened + 1
            _happen(world, random, events)
            if world.is_destroyed or not has_data_left(world):
                return
            first = random.choice(_first_commands(world))
            is_kept = random.random() < aim.repaired
            case = state_of(world), first
            if is_kept or case not in solved:
                current = world if is_kept else world.copy()
                lead_out(current, first)
                solved.add(case)
            if world.is_destroyed:
                return
    except Exception as error:
        failure = WalkError(f"seed {seed}: {error}\n{current}")
        failure.events = happened
        raise failure from error


def _first_commands(world: World) -> list[Line]:
    """Return the commands with which an administrator may start. After a destroy, finishing it must work too."""
    if not world.is_destroy_wanted:
        return [UP, STATUS]
    return [UP, STATUS, DESTROY]


def _happen(world: World, random: Random, events: Mapping[Event, int]) -> None:
    """One event that is possible."""
    length = len(world.history)
    for _ in range(DRAWS):
        [event] = random.choices(list(events), list(events.values()))
        if description := event(world, random):
            world.history.append(description)
        if len(world.history) > length:
            break
    settle(world)
    write(world)
