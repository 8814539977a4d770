"""A new limit on a client's keys holds, or the run is refused. An existing one never blocks a run."""

from typing import Any

import pytest

from etcd_cluster.advice.actions import ChangeRelease
from etcd_cluster.config.parse import parse
from etcd_cluster.config.values import Values, configured_values
from etcd_cluster.environments.edits import find_edits
from etcd_cluster.review.access_limits import new_limit_refusal
from etcd_cluster.review.changes import Changes
from tests.components.stacks import RELEASE, existing

FAULTY, REPAIRED = "3.6.16", "3.6.18"
A = {"write": ["/a/"]}


def values(version: str = FAULTY, *, authentication: bool = True, **accesses: Any) -> Values:
    config = {
        "name": "c",
        "release": RELEASE | {"version": version},
        "members": existing("m1"),
        "authentication": authentication,
        "certificates": {"clients": []},
        "clients": {name: {"access": access} for name, access in accesses.items()},
    }
    return configured_values(parse(config))


def changes(before: Values | None, after: Values) -> Changes:
    if before is None:
        return Changes(values=after, is_first_run=True)
    return Changes(values=after, edits=find_edits(before, after))


@pytest.mark.parametrize(
    "before",
    [
        None,
        values(),
        values(app="all"),
        values(app=A, authentication=False),
        values(app={"write": ["/"]}),
        values(app=A | {"read": ["/b/"]}),
    ],
)
def test_a_new_limit_needs_a_release_that_enforces_it(before: Values | None) -> None:
    refusal = new_limit_refusal(changes(before, values(app=A)))
    assert "the `access` of app would not hold, because etcd 3.6.16" in refusal.problem
    assert ChangeRelease(minor="3.6", version=REPAIRED) in refusal.fix[0].actions
    assert new_limit_refusal(changes(before, values(REPAIRED, app=A))) is None


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (None, values(app="all")),
        (values(app=A), values(app=A)),
        (values(app=A), values("3.6.17", app=A)),
        (values(REPAIRED, app=A), values(app=A)),  # the revert of an upgrade that crashes the members
        (values(app=A), values(app={"read": ["/a/"]})),  # writes are checked correctly
        (values(app=A), values(app=A | {"read": ["/b/"]})),
        (values(app=A), values(app=A, other="all")),
        (values(app=A), values()),
    ],
)
def test_a_run_without_a_new_limit_passes_on_a_faulty_release(before: Values | None, after: Values) -> None:
    assert new_limit_refusal(changes(before, after)) is None


@pytest.mark.parametrize(
    ("prefixes", "other", "is_refused"),
    [
        (["/app"], "/app2/", True),
        (["/app"], "/app-staging", True),
        (["/app/"], "/app2/", False),
        (["/app", "/app2/"], "/app2/", False),
        (["/app"], "/app/sub/", False),
        (["/app"], "/app", False),
        (["/team-"], "/team-a/", False),
        (["/"], "/app/", False),
    ],
)
def test_a_missing_slash_does_not_open_the_keys_of_another_client(
    prefixes: list[str], other: str, is_refused: bool
) -> None:
    both = values(REPAIRED, app={"read": prefixes}, other={"write": [other]})
    for before in (None, values(REPAIRED, app={"read": prefixes}), values(REPAIRED, other={"write": [other]})):
        refusal = new_limit_refusal(changes(before, both))
        assert bool(refusal) == is_refused
        assert not refusal or f"so it also covers {other}, the prefix of other" in refusal.problem
    assert new_limit_refusal(changes(both, both)) is None
