"""A member that is removed stops first, so that its clients use other members at once."""

import asyncio

import pytest

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.apply.converge import converge
from etcd_cluster.apply.members import removal
from etcd_cluster.ssh.script import Script
from etcd_cluster.workflows.members.leave import leave_cluster
from tests.helpers.desired_states import desired
from tests.helpers.runs import run
from tests.helpers.world import World, world


def bootstrapped(size: int) -> World:
    place = world(size)
    run(place)
    place.done.clear()
    return place


def removals(place: World) -> list[tuple[str, str]]:
    """The scripts that stopped members and changed the cluster, with their hosts."""
    return [(script, name) for script, name in place.done if script in {"stop", "start", "disconnect", "etcdctl"}]


def test_a_leaving_leader_hands_over_then_stops_and_is_removed() -> None:
    place = bootstrapped(3)
    assert place.leader() == "m1"
    asyncio.run(leave_cluster("m1", place.wanted, place))
    assert removals(place) == [("etcdctl", "m3"), ("stop", "m1"), ("etcdctl", "m3")]


def test_members_that_are_not_configured_any_more_stop_one_at_a_time() -> None:
    place = bootstrapped(5)
    place.wanted = desired(3)
    run(place)
    assert removals(place) == [("stop", "m4"), ("etcdctl", "m3"), ("stop", "m5"), ("etcdctl", "m3")]


def test_one_of_two_members_is_removed_while_it_runs() -> None:
    place = bootstrapped(2)
    asyncio.run(leave_cluster("m2", place.wanted, place))
    assert removals(place) == [("disconnect", "m1"), ("etcdctl", "m1")]


def test_no_time_is_lost_with_a_member_that_does_not_answer(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(removal, "can_stop", lambda *_: pytest.fail("it was checked whether a dead member can stop"))
    for size in (3, 2):  # the member is configured, or not any more
        place = bootstrapped(3)
        place.machines["m3"].reachable, place.machines["m3"].wanted, place.machines["m3"].running = False, False, None
        place.wanted = desired(size)
        asyncio.run(leave_cluster("m3", place.wanted, place) if size == 3 else converge(place.wanted, place))
        assert sorted(place.listed) == ["m1", "m2"]


def test_a_member_that_cannot_be_stopped_is_removed_while_it_runs() -> None:
    place = bootstrapped(3)

    def refuse(name: str, *_: object) -> None:
        raise ScriptError(name, "stop", 65, "the member on this host does not have the peer URL")

    place._stop = refuse  # type: ignore[method-assign]
    asyncio.run(leave_cluster("m2", place.wanted, place))
    assert "m2" not in place.listed


def test_a_stopped_member_starts_again_if_it_cannot_be_removed() -> None:
    place = bootstrapped(3)
    ask = place.run

    async def refuse(name: str, script: Script, seconds: float | None = None) -> str:
        if "remove" in script.values.get("ARGUMENTS", ""):
            raise ScriptError(name, script.name, 1, "etcdserver: too many requests")
        return await ask(name, script, seconds)

    place.run = refuse  # type: ignore[method-assign]
    with pytest.raises(ScriptError, match="too many requests"):
        asyncio.run(leave_cluster("m2", place.wanted, place))
    assert removals(place)[-1] == ("start", "m2")
    assert place.machines["m2"].running
