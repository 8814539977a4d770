"""The parts of the aimed walks. CI does not run the walks themselves."""

from random import Random

import pytest

from tests.walk import aimed, events, laws
from tests.walk.commands import UP, Outcome, command
from tests.walk.histories import cluster


def test_failing_seeds_are_listed_by_law(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    findings = {10: "law 4: a circle", 11: "law 1: changed", 13: "law 4: a dead end", 14: "'m1'"}

    def walk(seed: int, *_: object, **__: object) -> None:
        assert seed not in findings, f"seed {seed}: {findings[seed]}"

    monkeypatch.setattr(aimed, "walk", walk)
    assert aimed.main(["10", "5"]) == 1
    assert capsys.readouterr().out.endswith(f"4 of 5 walks fail\nlaw 1: 11\nlaw 4: 10 13\n{aimed.NO_LAW}: 14\n")


def test_a_printed_plan_does_not_excuse_a_run_that_says_that_nothing_was_changed() -> None:
    before = cluster()
    after = before.copy()
    after.machines["m2"].stop()
    laws.check(before, after, Outcome(UP, 3, "refused.", "  plan: stop m2"))
    with pytest.raises(laws.BrokenLawError, match="law 1"):
        laws.check(before, after, Outcome(UP, 3, "refused. Nothing was changed.", "  plan: stop m2"))


def test_renewed_certificates_reach_every_member_without_a_restart() -> None:
    world = cluster()
    before = world.copy()
    events.certificates_of_members_are_renewed(world, Random(0))  # noqa: S311
    assert command(world, *UP).code == 0
    for name in world.configuration.names:
        machine, previous = world.machines[name], before.machines[name].current
        assert machine.current.credentials != previous.credentials
        assert machine.running == previous
