"""A learner becomes a voter when it has received all data, however long this takes."""

import re

import pytest

from etcd_cluster.advice.errors import NotHealthyError, ScriptError
from etcd_cluster.ssh.script import Script
from tests.helpers.runs import grown, run
from tests.helpers.world import World, world

BEHIND = '{"level":"warn","ts":"%s"}\nError: etcdserver: can only promote a learner member which is in sync with leader'


def slow(received: dict[float, int]) -> World:
    """A cluster with a newcomer, which has received so many MiB after so many seconds. It is in sync after the last."""
    place = world(3)
    run(place)
    grown(place, 4)
    ask, began = place.run, place.now

    async def answer(name: str, script: Script, seconds: float | None = None) -> str:
        if script.name == "received":
            return f"{max(size for after, size in received.items() if after <= place.now - began)}\n"
        if "promote" in script.values.get("ARGUMENTS", "") and place.now - began < max(received):
            raise ScriptError(name, script.name, 1, BEHIND % place.now)
        return await ask(name, script, seconds)

    place.run = answer  # type: ignore[method-assign]
    return place


def test_a_learner_that_receives_data_for_longer_than_the_limit_becomes_a_voter(
    capsys: pytest.CaptureFixture[str],
) -> None:
    place = slow({5.0 * number: 100 * number for number in range(9)})
    assert place.wanted.limits.step < 40
    run(place)
    assert place.healthy("m4")
    assert not place.learners
    assert re.search(r"waiting: m4: 300 MiB received at 2\d\.\d\d MiB/s", capsys.readouterr().err)


def test_a_learner_that_receives_no_more_data_is_reported_after_the_limit() -> None:
    place = slow({0: 0, 5: 700, 90: 800})
    with pytest.raises(
        NotHealthyError, match=r"m4 cannot be promoted to a voter: 700 MiB received at [\d.]+ MiB/s\. This did"
    ):
        run(place)
    assert place.now < 30


def test_a_learner_that_crashes_is_reported_before_the_limit() -> None:
    place = slow({0: 0, 900: 800})
    place.bad_settings.add(("m4", place.wanted.target("m4").file_set.settings))
    began = place.now
    with pytest.raises(NotHealthyError, match=r"m4 cannot be promoted to a voter: .* etcd does not run"):
        run(place)
    assert place.now - began < place.wanted.limits.step
