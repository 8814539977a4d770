"""A walk: a seeded history of events. After each event, an administrator must find a way out of a copy of the state."""

from collections.abc import Mapping
from random import Random
from typing import NamedTuple

from tests.walk.administrator import has_data_left, lead_out
from tests.walk.commands import STATUS, UP, Line, command
from tests.walk.etcd import settle, write
from tests.walk.events import EVENTS, Event
from tests.walk.laws import DESTROY
from tests.walk.stack import NAMES, Configuration, Declared, Stack
from tests.walk.states import seen_states, state_of
from tests.walk.vm_engine import new_world
from tests.walk.world import World

LENGTH = 8  # events
SIZES = (1, 2, 3, 3, 3, 3, 3, 3, 4, 5)
DRAWS = 10  # of events, until one is possible


class Aim(NamedTuple):
    repaired: float = 0.25  # how often the walk goes on from the repaired cluster. Otherwise faults add up
    first_kill: int | None = None  # the first run is killed so many changes after its members have started


UNAIMED = Aim()


def walk(
    seed: int,
    solved: set[tuple[int, Line]],
    events: Mapping[Event, int] = EVENTS,
    aim: Aim = UNAIMED,
    stack: type = Stack,
    **keys: object,
) -> None:
    """AssertionError with the seed and the history if the product breaks a law.

    `solved` has the states that earlier walks have found a way out of, each with the administrator's first command.
    `keys` are those of the first configuration. With `ProgramStack` as `stack`, the walk runs the real program.
    """
    random = Random(seed)  # noqa: S311
    members = tuple(map(Declared, NAMES[: random.choice(SIZES)]))
    world = new_world(Configuration(members, random.choice(["3.5.35", "3.6.16"]), backup=random.random() < 0.7, **keys))
    world.stack = stack()
    world.history.append(f"a new stack: {world.configuration}")
    current = world
    changes = random.randrange(24) if random.random() < 0.1 else None
    if aim.first_kill is not None:
        changes = (5 if world.configuration.vms else 4) * len(members) + aim.first_kill
    try:
        command(world, *UP, killed_after=changes)
        for _ in range(LENGTH):
            current = world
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
        raise AssertionError(f"seed {seed}: {error}\n{current}") from error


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
    seen_states.add(state_of(world))
