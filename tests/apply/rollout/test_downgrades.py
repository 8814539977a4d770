"""Returns to the previous minor version, before and after the data of all members have the later one."""

import asyncio

import pytest

from etcd_cluster.advice.errors import NotHealthyError
from etcd_cluster.apply.converge import converge
from tests.helpers.desired_states import desired, file_set
from tests.helpers.runs import assert_at, at, go
from tests.helpers.world import world


def test_while_one_member_runs_the_previous_minor_the_others_can_return_to_it() -> None:
    place = at("3.6.16")
    place.bad_settings = {("m3", "plain")}
    with pytest.raises(NotHealthyError, match="m3 was rolled back"):
        go(place, "3.7.3")
    place.bad_settings = set()
    assert "snapshot" not in {verb for verb, _ in go(place, "3.6.16")}
    assert_at(place, "3.6.16")


@pytest.mark.parametrize("size", [1, 3])
def test_the_last_member_does_not_return_to_a_minor_that_cannot_read_its_data(size: int) -> None:
    place = world(size, file_set(release="3.6.16"))
    asyncio.run(converge(place.wanted, place))
    place.wanted = desired(size, file_set(release="3.7.3", credentials="odd"))
    sleep = place.sleep

    async def refusing(seconds: float) -> None:
        all_run = {machine.running for machine in place.machines.values()} == {place.wanted.members[0].file_set.id}
        place.expired = {"odd"} if all_run else set()
        await sleep(seconds)

    place.sleep = refusing  # type: ignore[method-assign]
    with pytest.raises(NotHealthyError, match=r"cannot go back to etcd 3\.6\.16, because that release cannot read"):
        asyncio.run(converge(place.wanted, place))
    place.sleep, place.expired = sleep, set()  # type: ignore[method-assign]
    asyncio.run(converge(place.wanted, place))
    assert {machine.running for machine in place.machines.values()} == {place.wanted.members[0].file_set.id}


def test_an_only_member_tries_the_previous_minor_and_gets_the_later_one_again_if_that_fails() -> None:
    place = world(1, file_set(release="3.6.16"))
    asyncio.run(converge(place.wanted, place))
    place.bad_settings = {("m1", "odd")}
    for settings, then in (("odd", "is healthy again"), ("plain", ""), ("odd", "has the new release again")):
        place.wanted = desired(1, file_set(settings, release="3.7.3", credentials=f"for {settings}"))
        place.expired = {"for plain"}  # it runs, but answers no client
        with pytest.raises(NotHealthyError, match=then or "cannot go back to etcd 3.6.16"):
            asyncio.run(converge(place.wanted, place))
    place.bad_settings, place.expired = set(), set()
    asyncio.run(converge(place.wanted, place))
    assert place.machines["m1"].running == place.wanted.members[0].file_set.id


def test_an_only_member_keeps_its_previous_settings_even_if_they_are_unhealthy_too() -> None:
    place = world(1)
    asyncio.run(converge(place.wanted, place))
    place.wanted, place.bad_settings = desired(1, file_set("odd")), {("m1", "odd"), ("m1", "plain")}
    with pytest.raises(NotHealthyError, match="but is still not healthy"):
        asyncio.run(converge(place.wanted, place))
    assert place.machines["m1"].current == file_set().id


def test_an_only_member_keeps_the_previous_minor_while_it_reads_a_long_log() -> None:
    place = world(1, file_set(release="3.6.16"))
    asyncio.run(converge(place.wanted, place))
    place.wanted, place.bad_settings = desired(1, file_set("odd", release="3.7.3")), {("m1", "odd")}
    sleep = place.sleep

    async def reading(seconds: float) -> None:
        if place.machines["m1"].current == place.wanted.members[0].file_set.id:
            place.expired = {"leaf"}  # from then on it runs, but does not answer
        await sleep(seconds)

    place.sleep = reading  # type: ignore[method-assign]
    with pytest.raises(NotHealthyError, match="but is still not healthy"):
        asyncio.run(converge(place.wanted, place))
    place.sleep, place.expired, place.wanted = sleep, set(), desired(1, file_set(release="3.6.16"))  # type: ignore[method-assign]
    asyncio.run(converge(place.wanted, place))
    assert_at(place, "3.6.16")
