"""Which backups are removed, with a stand-in for restic."""

from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from tests.etcd.backup_host import ID, INTERVAL, Host, stored, time

YEAR = timedelta(days=365)


@pytest.fixture
def host(tmp_path: Path) -> Host:
    """Backups are made every 10 hours. The last three stay, and those of the last 55 hours."""
    made = Host(tmp_path)
    made.settings(KEEP_LAST="3", KEEP_WITHIN="55h")
    return made


def regular(count: int = 8, before: timedelta = timedelta(), cluster: int = ID) -> list[dict[str, Any]]:
    """The backup with the number 1 is the newest one."""
    return [stored(number, before + number * INTERVAL, cluster=cluster) for number in range(1, count + 1)]


def removed(host: Host, *backups: dict[str, Any]) -> list[int]:
    host.has(*backups)
    assert (done := host.run("backup", "now")).returncode == 0, done.stderr
    return host.forgotten()


@pytest.mark.slow
def test_backups_that_are_older_than_keep_within_are_removed(host: Host) -> None:
    assert removed(host, *regular()) == [6, 7, 8]


def test_the_last_ones_stay_although_they_are_older(host: Host) -> None:
    host.settings(KEEP_LAST="3", KEEP_WITHIN="1h")
    assert removed(host, *regular(5)) == [4, 5]


@pytest.mark.slow
def test_a_clock_that_is_far_ahead_costs_at_most_one_more_backup(host: Host) -> None:
    assert removed(host, *regular(before=YEAR)) == [5, 6, 7, 8]


def test_a_clock_that_stays_ahead_beside_correct_ones_does_not_make_backups_older(host: Host) -> None:
    """This host has made a backup after each backup of another host."""
    own = [stored(16 + number, number * INTERVAL) for number in range(1, 5)]
    for number, backup in enumerate(own, start=1):
        backup["tags"].append(f"order={time(YEAR + number * INTERVAL - timedelta(hours=1))}")
    assert removed(host, *regular(3, before=YEAR), *own[:3]) == []


@pytest.mark.slow
def test_a_clock_that_is_behind_removes_nothing_that_is_young(host: Host) -> None:
    assert removed(host, *regular(before=-YEAR)) == []


def test_a_backup_from_the_future_is_removed_when_its_turn_has_come(host: Host) -> None:
    ahead = stored(10, -YEAR)
    ahead["tags"].append(f"order={time(9 * INTERVAL)}")
    assert removed(host, *regular(), ahead) == [6, 7, 8, 10]


@pytest.mark.slow
@pytest.mark.parametrize(("previous", "more"), [((), []), ((8,), []), ((7, 8), [10, 11, 12])])
def test_only_backups_of_this_cluster_and_of_those_that_it_replaced_are_removed(
    host: Host, previous: tuple[int, ...], more: list[int]
) -> None:
    host.identity(*previous)
    assert removed(host, *regular(), *regular(12, cluster=7)[9:]) == [6, 7, 8, *more]


def test_backups_of_another_cluster_do_not_count_for_keep_last(host: Host) -> None:
    host.settings(KEEP_LAST="3", KEEP_WITHIN="1h")
    host.identity(8)
    assert removed(host, *regular(4, cluster=7), *regular()[4:]) == [8]


def test_a_previous_cluster_that_still_runs_keeps_its_backups(host: Host) -> None:
    host.identity(7)
    late = stored(20, INTERVAL / 2, cluster=7)
    assert removed(host, late, *regular(), *regular(12, cluster=7)[9:]) == [6, 7, 8]
    assert host.state()["other"]["id"] == late["short_id"]


def test_a_cluster_that_was_restored_by_hand_removes_its_backups(host: Host) -> None:
    (host.root / "identity.json").write_text('{"cluster_id": "7"}\n')
    assert removed(host, *regular(), *regular(12, cluster=7)[9:]) == [6, 7, 8, 10, 11, 12]


@pytest.mark.slow
def test_a_backup_that_somebody_deleted_is_not_reported_any_more(host: Host) -> None:
    host.member(3)
    host.has(stored(1, INTERVAL / 2))
    host.run("backup")
    assert host.state()["backup"]["newest"]
    host.has(stored(2, INTERVAL / 2, cluster=7))
    host.run("backup")
    assert host.state()["backup"]["newest"] is None


def test_thinning_keeps_the_newest_backup_of_each_hour_day_and_week(host: Host) -> None:
    backups = regular(45)
    times = [
        datetime.now(UTC),
        *(datetime.fromisoformat(backup["tags"][0].removeprefix("time=")) for backup in backups),
    ]

    def newest_of(count: int, period: str) -> set[int]:
        first = {}
        for number, made in enumerate(times):
            first.setdefault(made.astimezone(UTC).strftime(period), number)
        return set(list(first.values())[:count])

    host.settings(KEEP_LAST="3", KEEP_WITHIN="1h", KEEP_HOURLY="5", KEEP_DAILY="6", KEEP_WEEKLY="3")
    kept = set(range(1, 46)) - set(removed(host, *backups))
    assert kept >= newest_of(5, "%F %H") - {0} | newest_of(6, "%F") - {0} | newest_of(3, "%G %V") - {0}
    assert len(kept) <= 5 + 6 + 3 - 2
