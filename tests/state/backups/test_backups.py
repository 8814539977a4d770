"""What hosts report of their backups, and what people are warned of."""

import json

import pytest

from etcd_cluster.state.backups.reports import HostBackups, parse_host_backups, summarize_backups

HOUR = 3600
NOON = 1_798_027_200  # 2026-12-23 12:00 UTC


def backup(time: str = "2026-12-23T10:00:00Z", **values: object) -> dict:
    return {"id": "4f0c21ab" * 8, "time": time, "member": "m2", "revision": 9, "size": 41 << 20, **values}


def host(
    newest: dict | None = None, ended: str = "done", reason: str = "", drill: dict | None = None, hour: int = 10
) -> HostBackups:
    """What a host reports that has looked for a backup at this hour."""
    attempt = {"time": f"2026-12-23T{hour:02}:00:00Z", "ended": ended, "reason": reason, "newest": newest}
    known = parse_host_backups(json.dumps({"every": 6 * HOUR, "backup": attempt, "drill": drill}))
    assert known
    return known


def warnings(*hosts: HostBackups | None, now: float = NOON) -> tuple[str, ...]:
    judgement = summarize_backups({f"m{number}": one for number, one in enumerate(hosts, 1)}, now)
    assert judgement
    return judgement.warnings


def test_a_cluster_without_backups_has_nothing_to_report() -> None:
    assert parse_host_backups("") is None
    assert summarize_backups({"m1": None, "m2": None}, NOON) is None


def test_the_newest_backup_and_the_newest_drill_of_all_hosts_are_reported() -> None:
    drills = [{"id": "a", "time": f"2026-12-{day}T12:00:00Z", "ended": "passed"} for day in (13, 20)]
    old, new = host(backup("2026-12-23T04:00:00Z"), drill=drills[1]), host(backup(), drill=drills[0])
    judgement = summarize_backups({"m1": old, "m2": new, "m3": None}, NOON)
    assert str(judgement) == "newest backup: 2 h ago, 41 MiB, by m2; newest drill: passed 3 d ago"
    assert judgement
    assert not judgement.warnings


def test_a_backup_is_too_old_after_two_intervals() -> None:
    assert not warnings(host(backup()), now=NOON + 10 * HOUR)
    [warning] = warnings(host(backup()), now=NOON + 10 * HOUR + 1)
    assert warning == "the newest backup is 12 h old, but one is due every 6h. The command 'backup' makes one now"


def test_a_backup_from_the_future_cannot_hide_that_there_is_no_new_one() -> None:
    [warning] = warnings(host(backup("2030-01-01T00:00:00Z")))
    assert "has a time in the future, 2030-01-01 00:00 UTC. Correct the clock of m2" in warning


def test_hosts_with_the_same_problem_share_a_line() -> None:
    away = [host(backup(), ended="failed", reason="the store does not answer", hour=hour) for hour in (9, 10)]
    assert warnings(away[0], host(backup()), away[1]) == (
        "m1, m3: the last backup failed 2 h ago: the store does not answer",
    )


def test_hosts_with_the_same_cause_share_a_line_and_a_fix_although_their_errors_differ() -> None:
    reasons = {f"m{port}": f"the backup store refuses the connection: from port {port}" for port in (1, 2)}
    judgement = summarize_backups({name: host(ended="failed", reason=reason) for name, reason in reasons.items()}, NOON)
    assert judgement
    assert judgement.warnings == (f"m1, m2: the last backup failed 2 h ago: {reasons['m1']}",)
    assert judgement.model_dump()["fixes"]["refused"][0]["actions"][0]["task"] == "bring_back_store"


def test_a_backup_that_could_not_remove_old_ones_is_a_warning() -> None:
    [warning] = warnings(host(backup(), reason="old backups were not removed: no permission"))
    assert warning == "m1: the last backup ended with a problem 2 h ago: old backups were not removed: no permission"


def test_only_the_newest_drill_counts() -> None:
    failed = {"id": "4f0c21ab" * 8, "time": "2026-12-20T12:00:00Z", "ended": "failed", "reason": "its hash differs"}
    passed = {"id": "x", "time": "2026-12-21T12:00:00Z", "ended": "passed"}
    [warning] = warnings(host(backup()), host(backup(), drill=failed))
    assert warning == "m2: the last drill of backup 4f0c21ab failed 3 d ago: its hash differs"
    assert not warnings(host(backup(), drill=passed), host(backup(), drill=failed))


def test_drills_that_stopped_are_a_warning() -> None:
    passed = {"id": "x", "time": "2026-12-02T12:00:00Z", "ended": "passed"}
    assert not warnings(host(backup()), host(backup(), drill=passed))
    [warning] = warnings(host(backup()), host(backup(), drill=passed | {"time": "2026-12-02T11:59:59Z"}))
    assert warning.startswith("the last drill was 21 d ago, but one is due every week")


@pytest.mark.parametrize("printed", ["unknown", "{", '{"every": 60, "backup": {"time": "yesterday"}}', "[]"])
def test_a_host_with_an_invalid_report_is_named_and_is_no_error(printed: str) -> None:
    [warning] = warnings(parse_host_backups(printed))
    assert warning.startswith(
        "m1: the host does not report its backups. To see the reason, run as root on the host:\n"
        "  /opt/etcd/backup/bin/state\n"
    )


def test_keys_of_a_later_version_are_no_error() -> None:
    assert parse_host_backups('{"every": 60, "backup": null, "drill": null, "new": 1}') == HostBackups(every=60)


def test_a_member_that_has_not_joined_yet_causes_no_warning() -> None:
    assert warnings(host(ended="skipped", reason="'pulumi up' has not finished")) == ()


def test_the_newest_backup_is_the_one_made_last_whatever_its_revision_and_the_clocks_say() -> None:
    ahead = backup("2030-01-01T00:00:00Z", revision=900)
    last = backup(id="c07d55e9", revision=2, order="2030-01-01T00:00:01Z")
    judgement = summarize_backups({"m1": host(ahead), "m2": host(last)}, NOON)
    assert judgement
    assert judgement.newest
    assert (judgement.newest.id, judgement.warnings) == ("c07d55e9", ())


def test_a_drill_that_has_never_run_is_a_warning_after_three_days() -> None:
    def since(hours: int) -> HostBackups | None:
        return parse_host_backups(json.dumps({"every": 6 * HOUR, "since": NOON - hours * HOUR}))

    assert not warnings(since(72), since(1))
    [warning] = warnings(since(73), since(1))
    assert warning.startswith("no host reports a drill, although backups were configured 3 d ago. The command 'drill'")
    assert not warnings(since(73), host(backup(), drill={"time": "2026-12-21T12:00:00Z", "ended": "passed"}))


def test_an_empty_cluster_that_waits_for_a_restore_says_so_once_and_only_until_the_restore() -> None:
    attempt = {"time": "2026-12-23T10:00:00Z", "ended": "skipped", "reason": "restore it", "awaits_restore": True}
    waiting, restored = (
        parse_host_backups(json.dumps({"every": 60, "backup": attempt, "restored": one})) for one in (False, True)
    )
    assert warnings(waiting, waiting) == ("restore it",)
    assert not warnings(restored, restored)


@pytest.mark.parametrize(("every", "hours", "warns"), [(1, 23, True), (1, 25, False), (24, 47, True), (24, 49, False)])
def test_a_shared_store_is_a_warning_while_the_other_cluster_may_run(every: int, hours: int, warns: bool) -> None:
    report = HostBackups.model_validate({"every": every * 3600, "other": {"id": "aa", "time": 0, "cluster_id": "f0"}})
    warnings = summarize_backups({"m1": report}, hours * 3600).warnings
    assert any("the store is shared: another cluster with this name, f0" in text for text in warnings) == warns
