"""A restore that is killed anywhere is finished by the same command, or given up."""

import asyncio
import itertools
import json
import random
from contextlib import suppress

import pytest

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.apply.converge import converge
from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.restore.abort import plan_abort
from etcd_cluster.plan.restore.planner import plan_restore
from etcd_cluster.plan.restore.steps import Snapshot
from etcd_cluster.state.restores import Origin
from tests.apply.restorable import Restorable, ids, restorable
from tests.helpers.bounds import KILL_STEP, bound
from tests.helpers.world import KilledError

pytestmark = pytest.mark.slow


def cluster(size: int = 3) -> Restorable:
    """A cluster that the stack knows."""
    place = restorable(size)
    known = json.loads(converged(place))["cluster_id"]
    place.wanted = copy_with(place.wanted, known_cluster=known)
    return place


def converged(place: Restorable) -> str:
    place.held = set()
    return asyncio.run(converge(place.wanted, place)).as_json()


def restore(place: Restorable, name: str = "t2", cut: int | None = None) -> None:
    place.held = set()
    place.cut = None if cut is None else 2 * place.changes + cut
    origin = Origin(former=(place.wanted.known_cluster,), sha256="1f")
    snapshot = Snapshot(token=name, origin=origin, source="a backup", bump=10)
    asyncio.run(follow_plan(lambda seen, desired: plan_restore(seen, desired, snapshot), place.wanted, place))


def assert_restored(place: Restorable, *tokens: str) -> None:
    [data] = {machine.data for machine in place.machines.values()}
    assert data in tokens
    assert all(map(place.healthy, place.machines))
    assert not place.begun
    assert [len(kept) for kept in place.previous.values()] == [1] * len(place.machines), (
        "the previous data are kept once"
    )
    place.cut, before = None, place.changes
    assert json.loads(converged(place))["cluster_id"] == ids("m1", data or "")["cluster_id"]
    assert place.changes == before, "the stack accepts the restored cluster, and the next run changes nothing"


def boundaries(size: int) -> range:
    place = cluster(size)
    before = place.changes
    restore(place)
    return range(2 * (place.changes - before))


@pytest.mark.parametrize("size", [1, 3])
def test_a_restore_killed_anywhere_is_finished_by_the_same_command(size: int) -> None:
    assert len(boundaries(size)) == 14 * size
    for cut in boundaries(size):
        place = cluster(size)
        with pytest.raises(KilledError):
            restore(place, cut=cut)
        restore(place, "t3")
        assert_restored(place, "t2", "t3")


def test_a_restore_killed_at_any_two_boundaries_is_finished_by_the_third_run() -> None:
    pairs = list(itertools.product(boundaries(2), repeat=2))
    for first, second in random.Random(21).sample(pairs, bound(quick=12, full=60)):  # noqa: S311
        place = cluster(2)
        for cut, token in ((first, "t2"), (second, "t3")):
            with suppress(KilledError):
                restore(place, token, cut)
        restore(place, "t4")
        assert_restored(place, "t2", "t3", "t4")


def test_a_restore_that_has_begun_stops_every_other_change_and_names_the_command() -> None:
    place = cluster()
    for cut in boundaries(3):
        place = cluster()
        with pytest.raises(KilledError):
            restore(place, cut=cut)
        place.cut = None
        if not place.begun:
            converged(place)
            continue
        changes = place.changes
        with pytest.raises(RefusalError, match=r"not finished (?s:.*)[Rr]un:\n.* restore --finish --stack s"):
            converged(place)
        assert place.changes == changes


def abort(place: Restorable, cut: int | None = None) -> None:
    place.held = set()
    place.cut = None if cut is None else 2 * place.changes + cut
    asyncio.run(follow_plan(plan_abort, place.wanted, place))


def killed_restore(size: int, cut: int) -> Restorable:
    place = cluster(size)
    with pytest.raises(KilledError):
        restore(place, cut=cut)
    return place


@pytest.mark.parametrize("size", [1, 2])
def test_a_restore_is_given_up_until_it_opens_a_port_also_if_that_is_killed_anywhere(size: int) -> None:
    for cut in boundaries(size)[::KILL_STEP]:
        if not (place := killed_restore(size, cut)).begun:
            continue
        if "impossible" in place.undo.values():
            with pytest.raises(
                RefusalError, match=r"cannot be aborted: .* client ports.*\n.*, run:\n.* restore --finish --stack s"
            ):
                abort(place)
            continue
        for second in range(6 * size):
            place = killed_restore(size, cut)
            with suppress(KilledError):
                abort(place, second)
            abort(place)
            assert not [*place.begun, *place.prepared, *place.beside]
            asyncio.run(place.sleep(2))
            changes = place.changes
            assert json.loads(converged(place))["cluster_id"] == place.wanted.known_cluster
            assert place.changes == changes


def test_a_restore_that_is_partly_given_up_is_not_finished_and_every_refusal_names_the_command() -> None:
    place = killed_restore(3, 20)
    with pytest.raises(KilledError):
        abort(place, 1)
    place.cut = None
    for command in (restore, converged):
        with pytest.raises(RefusalError, match=r"is being aborted.*\n.*, run:\n.* restore --abort --stack s$"):
            command(place)
