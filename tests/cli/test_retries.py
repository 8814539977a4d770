"""A temporary error of etcd does not stop a run: the run observes the cluster again and makes a new plan."""

import asyncio
from dataclasses import dataclass

import pytest

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.workflows.members.shutdown import stop_member
from tests.helpers.desired_states import desired, file_set
from tests.helpers.runs import run
from tests.helpers.world import World, world

PASSING = (
    "Error: etcdserver: no leader",
    "Error: etcdserver: leader changed",
    "Error: etcdserver: request timed out, possibly due to previous leader failure",
    "Error: no leader endpoint given at [https://127.0.0.1:2379]",
)


@dataclass
class Troubled(World):
    """etcdctl fails with this error several times. The change may be done all the same."""

    error: str = ""
    times: int = 0
    done_first: bool = False

    async def run(self, name, script, seconds=None):
        if script.name != "etcdctl" or not self.times:
            return await super().run(name, script, seconds)
        self.times -= 1
        if self.done_first:
            await super().run(name, script, seconds)
        raise ScriptError(name, script.name, 1, self.error)


def troubled(size: int, error: str, **how) -> Troubled:
    """A healthy cluster in which the next change fails."""
    before = world(size)
    place = Troubled(wanted=before.wanted, machines=before.machines)
    run(place)
    place.error, place.times, place.done_first = error, how.get("times", 1), how.get("done_first", False)
    return place


@pytest.mark.parametrize("error", PASSING)
@pytest.mark.parametrize("done_first", [False, True])
def test_a_change_continues_after_an_election_even_if_its_step_was_done(error: str, done_first: bool) -> None:
    place = troubled(3, error, done_first=done_first)
    place.wanted = desired(3, file_set("faster"))
    run(place)
    assert {machine.last_good for machine in place.machines.values()} == {file_set("faster").id}


def test_an_error_that_does_not_end_stops_the_run() -> None:
    place = troubled(3, PASSING[0], times=99)
    place.wanted = desired(3, file_set("faster"))
    with pytest.raises(ScriptError, match="etcdserver: no leader"):
        run(place)


def test_any_other_error_of_etcd_stops_the_run_at_once() -> None:
    place = troubled(3, "Error: etcdserver: too many requests")
    place.wanted = desired(3, file_set("faster"))
    with pytest.raises(ScriptError, match="too many requests"):
        run(place)


def test_shutdown_continues_after_an_election() -> None:
    place = troubled(3, PASSING[3])
    place.pass_gate()
    asyncio.run(stop_member("m1", place.wanted, place))
    assert not place.machines["m1"].wanted
