"""The events of a walk follow from its seed."""

from itertools import chain, islice

from tests.soak.events import EVENTS
from tests.soak.history import Drawn, rounds

WEIGHTS = {name: event.weight for name, event in EVENTS.items()}


def history(seed: int, weights: dict[str, float] = WEIGHTS, length: int = 20) -> list[Drawn]:
    return list(chain.from_iterable(islice(rounds(seed, weights), length)))


def test_the_same_seed_gives_the_same_history_and_another_seed_another() -> None:
    assert history(1) == history(1, dict(reversed(WEIGHTS.items())))
    assert [drawn.name for drawn in history(1)] != [drawn.name for drawn in history(2)]


def test_a_new_event_changes_a_history_only_where_it_happens() -> None:
    pairs = zip(history(1), history(1, WEIGHTS | {"new": 10}), strict=True)
    assert {new.name for previous, new in pairs if new != previous} == {"new"}


def test_every_event_happens() -> None:
    assert {drawn.name for drawn in history(1, length=200)} == EVENTS.keys()
