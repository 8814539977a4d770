"""A stack records since when it runs each value. A run that changes nothing records nothing."""

from typing import Any

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.environments.history import KEPT, history_from_outputs, periods, running_values
from etcd_cluster.state.recorded import LastRun
from tests.environments.histories import RUNS, START, after, run


@pytest.mark.parametrize(
    ("name", "outputs", "reason"),
    [
        ("staging", {}, "staging has no cluster; run 'pulumi up --stack staging'"),
        ("staging", {"cluster_id": "c"}, "an earlier version of this program changed it last"),
        ("staging.json", {}, "the file staging.json does not have a valid output healthy_since"),
        ("staging.json", {"healthy_since": {"release": "3.6.16"}}, "does not have a valid output"),
        ("staging.json", {"healthy_since": {"release": {"23.12.2026": "3.6.16-a"}}}, "does not have a valid output"),
    ],
)
def test_outputs_without_a_history_are_named(name: str, outputs: dict[str, Any], reason: str) -> None:
    with pytest.raises(OperationError, match=reason):
        history_from_outputs(name, LastRun.parse(outputs))
    assert history_from_outputs(name, LastRun(healthy_since=run((0, RUNS))))


def test_a_run_without_changes_keeps_the_time() -> None:
    assert run((0, RUNS), (5, RUNS)) == {"release": {"2026-12-01T08:00:00Z": "3.6.16-aaaaaaaa"}}


def test_a_changed_setting_does_not_restart_the_time_of_the_release() -> None:
    history = run((0, RUNS), (5, RUNS | {"settings.quota": "4GiB"}))
    assert periods(history, "release") == [("3.6.16-aaaaaaaa", START, None)]
    assert periods(history, "settings.quota") == [("default", START, after(5)), ("4GiB", after(5), None)]


def test_a_setting_that_was_removed_has_its_default_again() -> None:
    history = run((0, RUNS | {"settings.quota": "4GiB"}), (5, RUNS))
    assert running_values(history) == RUNS
    assert periods(history, "settings.quota")[-1] == ("default", after(5), None)


def test_a_setting_that_was_never_set_has_run_with_its_default_since_the_beginning() -> None:
    assert periods(run((0, RUNS), (5, {"release": "3.6.17-b"})), "settings.quota") == [("default", START, None)]


def test_only_the_newest_values_of_a_key_are_kept() -> None:
    history = run(*((n, {"release": str(n)}) for n in range(30)))
    assert list(history["release"].values()) == [str(n) for n in range(30 - KEPT, 30)]


def test_a_later_time_than_now_is_corrected_by_the_next_change() -> None:
    history = run((1000, RUNS), (5, RUNS | {"settings.quota": "4GiB"}))
    assert periods(history, "release") == [("3.6.16-aaaaaaaa", after(5), None)]
    assert running_values(history) == RUNS | {"settings.quota": "4GiB"}
