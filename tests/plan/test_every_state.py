"""Checks every state that a few faults, changes and killed runs can lead to, in clusters of up to three members."""

from collections.abc import Iterator

import pytest

from tests.helpers.bounds import bound
from tests.model import disturbances as may
from tests.model.cluster import Cluster
from tests.model.search import Search


def anything(one: Cluster) -> Iterator[Cluster]:
    yield from may.asked(one, "plain", "faster", "renewed", "refused")
    yield from may.alarmed(one)
    yield from may.powered(one)
    yield from may.led(one)
    yield from members(one)


def members(one: Cluster) -> Iterator[Cluster]:
    yield from may.edited(one)
    yield from may.emptied(one)
    yield from may.stopped(one)
    yield from may.remembered(one)


def releases(one: Cluster) -> Iterator[Cluster]:
    yield from may.asked(one, "older", "old", "plain", "new")
    yield from may.edited(one)
    yield from may.stopped(one)
    yield from may.powered(one)
    yield from may.led(one)


def trials(one: Cluster) -> Iterator[Cluster]:
    yield from may.asked(one, "plain", "faster", "renewed")
    yield from may.paused(one)
    yield from may.stopped(one)
    yield from may.led(one)


KINDS = {
    "trials": (trials, "plain"),
    "anything": (anything, "plain"),
    "members": (members, "plain"),
    "releases": (releases, "old"),
}
# The kind of disturbances, the number of members, the number of disturbances, and the least number of states.
FULL = [
    ("anything", 3, 2, 32_000),
    ("members", 3, 3, 20_000),
    ("anything", 2, 3, 19_000),
    ("releases", 3, 2, 18_000),
    ("releases", 2, 3, 7_500),
    ("trials", 3, 2, 12_000),
    ("members", 2, 5, 3_800),
    ("anything", 1, 5, 1_200),
]
QUICK = [
    ("anything", 3, 1, 1_700),
    ("members", 3, 2, 4_500),
    ("anything", 2, 2, 3_000),
    ("releases", 3, 1, 1_300),
    ("trials", 3, 1, 900),
    ("anything", 1, 3, 500),
]


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "size", "times", "least"), bound(quick=QUICK, full=FULL))
def test_no_state_has_an_unsafe_plan_and_all_recover(kind: str, size: int, times: int, least: int) -> None:
    disturbed, file_set = KINDS[kind]
    search = Search()
    search.everywhere([may.bare(size, file_set)], disturbed, times)
    assert len(search.states) >= least
