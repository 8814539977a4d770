"""The history of a seed: rounds of events. The administrator repairs the cluster after each round. Pure."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from itertools import count
from random import Random

ROUND = (1, 2, 2, 3, 3, 3)  # events before a repair


@dataclass(frozen=True)
class Drawn:
    """An event, and the seed of its own choices, such as its member."""

    name: str
    seed: str


def rounds(seed: int, weights: Mapping[str, float]) -> Iterator[tuple[Drawn, ...]]:
    """The endless history of this seed."""
    for number in count():
        size = Random(f"{seed}/{number}").choice(ROUND)  # noqa: S311
        yield tuple(_drawn(f"{seed}/{number}/{place}", weights) for place in range(size))


def _drawn(place: str, weights: Mapping[str, float]) -> Drawn:
    """Each event has a lot of its own, so a new event changes a history only at the places that it wins."""
    return Drawn(min(weights, key=lambda name: Random(f"{place}/{name}").expovariate(weights[name])), place)  # noqa: S311
