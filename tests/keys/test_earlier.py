"""A time before the oldest backup leads to the backups that there are."""

from datetime import UTC, datetime

from etcd_cluster.keys.earlier import refuse_time
from etcd_cluster.state.backups.reports import Backup


def day(number: int) -> datetime:
    return datetime(2027, 1, number, tzinfo=UTC)


OWN = [Backup(id="own", time=day(9), cluster_id="new")]
LOST = [Backup(id=f"lost{number}", time=day(number), cluster_id="c1") for number in (7, 5, 3)]


def test_the_last_backup_of_a_lost_cluster_before_that_time_comes_first() -> None:
    refusal = refuse_time(day(6), OWN, LOST)
    assert "only backups of another cluster with this name from before 2027-01-06" in refusal.problem
    assert [option.actions[0].add[1] for option in refusal.fix] == ["lost5", "own"]


def test_a_time_before_all_backups_names_the_oldest_own_one() -> None:
    refusal = refuse_time(day(2), OWN, LOST)
    assert "no backup from before" in refusal.problem
    assert [option.actions[0].add[1] for option in refusal.fix] == ["own"]
