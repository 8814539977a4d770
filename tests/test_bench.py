"""`make bench` fails if a change disturbs clients more than bare restarts do."""

from dataclasses import replace

import pytest

from bench.compare import ChangeFigures, worse_figures

BARE = ChangeFigures(
    what="restarts", seconds=2, gap=0.1, pinned_gap=0.4, acknowledged=100, unknown=0, failed=0, wait=0.1
)
OURS = replace(BARE, what="pulumi up", seconds=9)


def test_a_change_may_take_longer_and_differ_by_the_noise_of_a_machine() -> None:
    assert worse_figures([replace(OURS, gap=0.5, pinned_gap=0.8, failed=1)], [BARE]) == []


@pytest.mark.parametrize(
    ("figures", "line"),
    [
        ({"gap": 1.0}, "1 seconds without a write, but at most 0.1"),
        ({"pinned_gap": 1.4}, "1.4 seconds without a write for a client with one endpoint, but at most 0.4"),
        ({"failed": 2}, "2 failed writes, but at most 0"),
    ],
)
def test_an_election_or_failed_writes_are_worse(figures: dict, line: str) -> None:
    assert worse_figures([replace(OURS, **figures)], [BARE]) == [f"pulumi up: {line} with bare restarts"]


def test_one_slow_run_does_not_decide_and_neither_does_a_gap_that_bare_restarts_have_too() -> None:
    slow = replace(OURS, gap=2)
    assert worse_figures([OURS, slow, OURS], [BARE]) == []
    assert worse_figures([slow], [BARE, replace(BARE, gap=2), BARE]) == []
    assert worse_figures([OURS, slow, slow], [BARE])
