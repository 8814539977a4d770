"""Runs of `converge` in the simulated world."""

import asyncio

from etcd_cluster.apply.converge import converge
from etcd_cluster.common.copies import copy_with
from tests.helpers.desired_states import desired, file_set
from tests.helpers.machines import Machine
from tests.helpers.minors import LOOK, minor
from tests.helpers.world import World, world


def run(place: World, cut: int | None = None) -> str:
    """One run. It is killed at the boundary `cut`, counted from now."""
    place.held = set()
    place.cut = None if cut is None else 2 * place.changes + cut
    return asyncio.run(converge(place.wanted, place))


def grown(place: World, size: int) -> None:
    """Configures this number of members."""
    place.wanted = desired(size)
    for target in place.wanted.members:
        place.machines.setdefault(target.name, Machine())


def at(*releases: str) -> World:
    """A cluster that was bootstrapped with the first of these releases, and then changed to the others."""
    place = world(3, file_set(release=releases[0]))
    asyncio.run(converge(place.wanted, place))
    for release in releases[1:]:
        go(place, release)
    return place


def go(place: World, release: str, *, downgrade: str = "", cut: int | None = None) -> list[tuple[str, str]]:
    """Changes the cluster to the release. Returns the scripts that ran."""
    before = len(place.done)
    place.wanted = copy_with(desired(3, file_set(release=release)), downgrade=downgrade)
    place.cut = None if cut is None else 2 * place.changes + cut
    asyncio.run(converge(place.wanted, place))
    return place.done[before:]


def assert_at(place: World, release: str) -> None:
    """Asserts that all members run the release, their data have its minor version, and no downgrade is enabled."""
    asyncio.run(place.sleep(LOOK))
    assert {machine.running for machine in place.machines.values()} == {file_set(release=release).id}
    assert (place.version, place.lowering) == (minor(release), "")
    assert release < "3.6" or set(place.storage.values()) == {minor(release)}
