"""The way to the backup that still has the keys.

tests/engine/kubernetes/test_keys_page.py follows it with a real store.
"""

from datetime import UTC, datetime

import pytest

from etcd_cluster.cli.shared.arguments import parse_arguments
from etcd_cluster.keys.earlier import backups_before, earlier_option
from etcd_cluster.state.backups.reports import Backup


@pytest.mark.parametrize(
    "typed", ["2026-12-23 10:30", "2026-12-23 10:30 UTC", "2026-12-23T10:30:00Z", "2026-12-23T11:30+01:00"]
)
def test_a_time_is_in_utc_unless_it_has_an_offset(typed: str) -> None:
    _, options = parse_arguments(["keys", "--stack", "s", "--from", typed])
    assert options.time == datetime(2026, 12, 23, 10, 30, tzinfo=UTC)


@pytest.mark.parametrize("typed", ["latest", "20261223", "rev:2026", "2026-12-23.db"])
def test_other_sources_are_no_time(typed: str) -> None:
    assert parse_arguments(["keys", "--stack", "s", "--from", typed])[1].time is None


def test_a_day_that_does_not_exist_is_invalid() -> None:
    with pytest.raises(SystemExit, match="2"):
        parse_arguments(["keys", "--stack", "s", "--from", "2026-02-30 10:00"])


def test_the_advice_names_earlier_backups_and_a_command_for_the_same_keys() -> None:
    history = [Backup(id=str(hour) * 64, time=datetime(2026, 12, 23, hour, tzinfo=UTC)) for hour in range(9, 0, -1)]
    _, options = parse_arguments(["keys", "--stack", "s", "/a b/", "--namespace", "shop"])
    text = str(earlier_option(backups_before("8" * 64, history), options.choice, "s"))
    assert "keys --from 77777777 '/a b/' --namespace shop --stack s\n" in text
    assert text.endswith("33333333  2026-12-23 03:00 UTC\n  and 2 more, back to 2026-12-23 01:00 UTC")
