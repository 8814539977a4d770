"""What is printed about keys has a bound, and still counts all of them."""

from collections.abc import Iterable

import pytest

from etcd_cluster.keys.differences import KeyComparison
from etcd_cluster.keys.kubernetes import REGISTRY, parse_object_key
from etcd_cluster.keys.outcome import LOSSES, KeyOutcome, Loss, outcome_lines
from etcd_cluster.keys.summary import summary_groups
from etcd_cluster.state.keys import KeyValue


def compared(missing: Iterable[str], same: Iterable[str] = ()) -> KeyComparison:
    comparison = KeyComparison()
    for keys, exists in ((missing, False), (same, True)):
        for key in map(str.encode, keys):
            entry = KeyValue(key=key)
            comparison.add(entry, entry if exists else None, parse_object_key(key, [REGISTRY]))
    return comparison


def rows(comparison: KeyComparison) -> list[tuple[str, str, int, int]]:
    return [(*group, counts["missing"], counts["same"]) for group, counts in summary_groups(comparison).items()]


def users(numbers: Iterable[int]) -> list[str]:
    return [f"/users/{number:03}/name" for number in numbers]


def test_groups_that_fit_stay_as_they_are() -> None:
    comparison = compared(users(range(20)), users(range(20, 99)))
    assert rows(comparison) == [("", f"/users/{number:03}/", 1, 0) for number in range(20)]


def test_too_many_groups_are_counted_by_their_first_directory_or_namespace() -> None:
    objects = [f"/registry/{kind}/{name}/a" for kind in ("secrets", "pods") for name in ("shop", "web")]
    comparison = compared([*users(range(21)), *objects, "flag", "app/a/b"], [*users([99]), "/other/a"])
    expected = [("", "", 1, 0), ("", "/users/", 21, 1), ("", "app/", 1, 0)]
    assert rows(comparison) == [*expected, ("shop", "(all)", 2, 0), ("web", "(all)", 2, 0)]


def test_the_largest_groups_keep_their_rows_and_the_others_share_one() -> None:
    table = rows(compared([*(f"/{number}/name" for number in range(500)), *users(range(7))]))
    assert (len(table), table[0], table[-1]) == (20, ("", "/users/", 7, 0), ("", "(all others)", 482, 0))


@pytest.mark.parametrize("loss", LOSSES)
def test_only_the_first_keys_that_were_not_restored_are_listed(loss: Loss) -> None:
    keys = users(range(500))
    outcome = KeyOutcome(losses=dict.fromkeys(map(str.encode, keys), loss))
    lines = list(outcome_lines(outcome, compared(keys), overwrites=False))
    assert [line.strip() for line in lines if line.startswith("  ")] == [*keys[:20], "and 480 more"]
