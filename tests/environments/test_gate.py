"""Which changes wait for another stack, and what the refusal says."""

import json
from datetime import timedelta

import pytest

from etcd_cluster.config.promotion import Promotion
from etcd_cluster.environments.gate import (
    Change,
    begun_returns,
    gated_changes,
    reason_to_wait,
    reasons_to_wait,
    refusal_text,
    with_returns,
)
from etcd_cluster.environments.history import with_health_check
from tests.environments.histories import RUNS, after, run

DAY = timedelta(days=1)
NEWER = {"release": "3.6.17-bbbbbbbb"}


def test_only_a_changed_release_or_setting_waits() -> None:
    own = run((0, RUNS | {"machine.memory": "4GiB"}))
    new = NEWER | {"machine.memory": "8GiB", "image.sha256": "ab", "settings.quota": "4GiB"}
    assert [str(one) for one in gated_changes(own, new, ())] == [
        "release: 3.6.16 -> 3.6.17",
        "settings.quota: default (2GiB) -> 4GiB",
    ]


def test_a_new_profile_waits_because_it_changes_settings() -> None:
    [change] = gated_changes(run((0, RUNS)), RUNS | {"profile": "kubernetes"}, ())
    assert str(change) == "profile: default (etcd) -> kubernetes"
    assert not gated_changes(run((0, RUNS)), RUNS | {"profile": "kubernetes"}, ("profile",))


def test_another_build_of_the_same_version_is_another_release() -> None:
    assert str(gated_changes(run((0, RUNS)), {"release": "3.6.16-cccccccc"}, ())[0]) == (
        "release: 3.6.16-aaaaaaaa -> 3.6.16-cccccccc"
    )


@pytest.mark.parametrize("exception", ["settings", "settings.auto_compaction"])
def test_an_exception_holds_for_all_keys_below_it(exception: str) -> None:
    new = RUNS | {"settings.auto_compaction.retention": "8h"}
    assert not gated_changes(run((0, RUNS)), new, [exception])
    assert gated_changes(run((0, RUNS)), new, ["settings.auto"])


def test_a_return_to_an_earlier_value_does_not_wait() -> None:
    assert not gated_changes(run((0, RUNS), (5, NEWER)), RUNS, ())


def test_a_value_waits_until_the_other_stack_has_run_it_long_enough() -> None:
    change, staging = Change("release", *RUNS.values(), *NEWER.values()), run((0, RUNS), (5, NEWER))
    text = reason_to_wait(change, "staging", staging, DAY, after(6))
    assert text == (
        "staging has run this value since 2026-12-01 13:00 UTC, and healthy_for is 1d; "
        "the change is allowed after 2026-12-02 13:00 UTC"
    )
    half_a_minute_later = reason_to_wait(change, "staging", run((0, RUNS), (5 + 1 / 120, NEWER)), DAY, after(6))
    assert half_a_minute_later.endswith("allowed after 2026-12-02 13:01 UTC")
    assert not reason_to_wait(change, "staging", staging, DAY, after(29))


def test_a_value_that_the_other_stack_ran_earlier_for_long_enough_does_not_wait() -> None:
    change, later = Change("release", "3.6.15-a", *RUNS.values()), NEWER
    assert not reason_to_wait(change, "staging", run((0, RUNS), (30, later)), DAY, after(31))
    text = reason_to_wait(change, "staging", run((0, RUNS), (3, later)), DAY, after(31))
    assert text.startswith("staging ran this value only from 2026-12-01 08:00 UTC to 2026-12-01 11:00 UTC; ")


def test_a_value_waits_if_the_other_stack_returned_to_an_earlier_one() -> None:
    change, returned = Change("release", *RUNS.values(), *NEWER.values()), ((0, RUNS), (5, NEWER), (50, RUNS))
    assert reason_to_wait(change, "staging", run(*returned), DAY, after(90)) == (
        "staging returned from this value to 3.6.16 on 2026-12-03 10:00 UTC; "
        "if the value is good, make this change in staging again, then wait for 1d"
    )
    assert not reason_to_wait(change, "staging", run(*returned, (60, NEWER)), DAY, after(90))


@pytest.mark.parametrize("on_the_way", [(), ((55, NEWER),)], ids=["at once", "step by step"])
def test_a_value_waits_if_the_other_stack_tried_another_one_before_it_returned(on_the_way: tuple) -> None:
    change, newest = Change("release", *RUNS.values(), *NEWER.values()), {"release": "3.6.18-cccccccc"}
    tried = ((0, RUNS), (5, NEWER), (50, newest), *on_the_way)
    assert not reason_to_wait(change, "staging", run(*tried), DAY, after(59))
    assert reason_to_wait(change, "staging", run(*tried, (60, RUNS)), DAY, after(90)).startswith(
        "staging returned from this value to 3.6.16 on 2026-12-03 20:00 UTC; "
    )
    again = ((60, RUNS), (61, NEWER))
    assert not reason_to_wait(change, "staging", run(*tried, *again), DAY, after(91))


def test_a_value_that_the_other_stack_has_never_run_names_its_own() -> None:
    text = reason_to_wait(Change("settings.quota", "2GiB", "4GiB"), "staging", run((0, RUNS)), DAY, after(90))
    assert text == (
        "staging runs default (2GiB), and has never run the new value; "
        "make this change in staging first, then wait for 1d"
    )


def test_a_file_is_not_named_as_the_place_of_the_change() -> None:
    text = reason_to_wait(Change("settings.quota", "2GiB", "4GiB"), "staging.json", run((0, RUNS)), DAY, after(90))
    assert text.endswith(
        "make this change in the stack of staging.json first, write staging.json again, then wait for 1d"
    )


def test_other_files_of_the_same_version_are_named() -> None:
    """The change itself shows only the versions, which are the same in both stacks."""
    change = Change("release", "3.6.15-a", "3.6.16-cccccccc")
    assert str(change) == "release: 3.6.15 -> 3.6.16"
    assert reason_to_wait(change, "staging", run((0, RUNS)), DAY, after(90)).startswith(
        "staging runs this version from other files: 3.6.16-aaaaaaaa, not 3.6.16-cccccccc; use the same directory, "
    )


def test_a_clock_that_went_back_is_named() -> None:
    text = reason_to_wait(Change("release", "x", *RUNS.values()), "staging", run((50, RUNS)), DAY, after(0))
    assert "since 2026-12-03 10:00 UTC, but the clock of this machine shows 2026-12-01 08:00 UTC; correct" in text


def test_a_refusal_asks_for_another_reason_if_the_one_in_the_file_was_used() -> None:
    assert refusal_text("production", "staging", ["x"], "").endswith("write the reason into promotion.override")
    assert 'a new reason into promotion.override. "CVE-1" was written for an earlier change' in refusal_text(
        "p", "s", ["x"], "CVE-1"
    )


@pytest.mark.parametrize("key", ["url", "sha256", "directory"])
def test_an_exception_for_the_files_of_a_release_lets_no_other_version_pass(key: str) -> None:
    promotion = Promotion.model_validate_json(json.dumps({"from": "staging", "except": [f"release.{key}"]}))
    own, staging = run((0, RUNS)), run((0, RUNS), (5, {"release": "3.6.17-cccccccc"}))
    assert not gated_changes(own, {"release": "3.6.16-cccccccc"}, promotion.exceptions)
    changes = gated_changes(own, NEWER, promotion.exceptions)
    assert reasons_to_wait(changes, promotion, own, after(999))
    assert not reasons_to_wait(changes, promotion, staging, after(999))


QUOTA = {"settings.quota": "4GiB"}
LARGER = {"settings.quota": "8GiB"}


def test_a_setting_stops_counting_when_its_revert_begins_even_if_that_run_fails() -> None:
    staging = run((0, QUOTA), (50, LARGER))
    change = Change("settings.quota", "4GiB", "8GiB")
    assert not reason_to_wait(change, "staging", staging, DAY, after(99))
    begun = begun_returns(staging, {}, QUOTA)
    for record in (begun, begun_returns(staging, begun, LARGER)):  # the next run may fail too
        reason = reason_to_wait(change, "staging", with_returns(staging, record), DAY, after(99))
        assert reason.startswith("staging has begun to return from this value to 4GiB")
    given_up = with_health_check(with_returns(staging, begun), LARGER, after(100))
    assert reason_to_wait(change, "staging", with_returns(given_up, begun), DAY, after(101))
    assert not reason_to_wait(change, "staging", with_returns(given_up, begun), DAY, after(125))


def test_a_paused_return_does_not_start_the_period_of_its_value() -> None:
    staging = run((0, QUOTA), (1, LARGER))
    paused = with_returns(staging, begun_returns(staging, {}, QUOTA))
    change = Change("settings.quota", "2GiB", "4GiB")
    assert "has not finished its return to this value" in reason_to_wait(change, "staging", paused, DAY, after(99))
    finished = with_health_check(paused, QUOTA, after(100))
    assert reason_to_wait(change, "staging", finished, DAY, after(101))
    assert not reason_to_wait(change, "staging", finished, DAY, after(125))
