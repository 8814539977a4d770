"""The alert rules: each one fires, is silent just below its limit, and is silent during a rollout."""

import re
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

PROJECT = Path(__file__).parents[3]
RULES = PROJECT / "etcd_cluster/etcd/monitoring/alerts.yaml"
NAMES = [rule["alert"] for rule in yaml.safe_load(RULES.read_text())["groups"][0]["rules"]]
DAY = 86400
NOW = 60 * 60  # Prometheus' clock at the end of each test, in seconds: the tests begin at 0
QUOTA = {'etcd_server_quota_backend_bytes{job="etcd"}': "1000x60"}
SIZE = 'etcd_mvcc_db_total_size_in_bytes{job="etcd"}'
LEADER = 'etcd_server_has_leader{job="etcd"}'
CHANGES = 'etcd_server_leader_changes_seen_total{job="etcd"}'
UP = [f'up{{job="etcd",cluster="c",instance="m{number}"}}' for number in (1, 2, 3)]
FSYNC = 'etcd_disk_wal_fsync_duration_seconds_bucket{{job="etcd",cluster="c",instance="m1",le="{}"}}'
ROUND_TRIP = 'etcd_network_peer_round_trip_time_seconds_bucket{{job="etcd",cluster="c",instance="m1",To="2",le="{}"}}'
HANDLED = 'grpc_server_handled_total{{job="etcd",cluster="c",instance="m1",grpc_type="{}",grpc_code="{}"}}'
CERTIFICATE = "etcdcluster_certificate_not_after_timestamp_seconds"
CLIENT = 'etcdcluster_client_not_after_timestamp_seconds{{cluster="c",member="{}",client="apiserver"}}'
DRILL = 'etcdcluster_drill_timestamp_seconds{{cluster="c",member="{}",result="{}"}}'
CONFIGURED = 'etcdcluster_backup_configured_timestamp_seconds{{cluster="c",member="{}"}}'
BACKUP = {"etcdcluster_backup_interval_seconds": "1000x60"}
Series = dict[str, str]


def members(*values: str) -> Series:
    return dict(zip(UP, values, strict=False))


def one(metric: str, value: object) -> Series:
    """A metric with the same value all the time."""
    return {metric: f"{value}x60"}


def buckets(metric: str, slow: int, *bounds: str) -> Series:
    """100 observations a minute: so many are between the two bounds, and the others are faster."""
    faster, all_of_them = (metric.format(bound) for bound in bounds)
    return {faster: f"0+{100 - slow}x60", all_of_them: "0+100x60", metric.format("+Inf"): "0+100x60"}


def backups(**times: int) -> Series:
    """The time of the newest backup that each member knows."""
    newest = 'etcdcluster_backup_timestamp_seconds{{cluster="c",member="{}"}}'
    interval = one('etcdcluster_backup_interval_seconds{cluster="c"}', 1000)
    return interval | {newest.format(name): f"{time}x60" for name, time in times.items()}


def without_backup(**times: int) -> Series:
    """Members that know no backup report since when they have had the timer."""
    return backups(**times) | {CONFIGURED.format(name): f"{time}x60" for name, time in times.items()}


def calls(kind: str, failed: int, done: int) -> Series:
    return {HANDLED.format(kind, "Unavailable"): f"0+{failed}x60", HANDLED.format(kind, "OK"): f"0+{done}x60"}


def drills(**ends: int) -> Series:
    return {DRILL.format(*name.split("_")): f"{end}x60" for name, end in ends.items()}


def textfile(member: str, cluster: str = "c") -> Series:
    labels = f'{{cluster="{cluster}",member="{member}"}}'
    return one(f"{CERTIFICATE}{labels}", 90 * DAY) | one(f"etcdcluster_alarm{labels}", 0)


CASES: dict[str, tuple[list[Series], list[Series]]] = {  # alert -> it fires, it is silent
    "EtcdNoTargets": ([{'up{job="node"}': "1x60"}], [members("0x60")]),
    "EtcdNoQuorum": (
        [members("1x60", "0x60", "0x60"), members("0x60")],
        [members("1x60", "1x60", "0x60"), members("1x60", "1x58 0x2", "1x59 0x1")],
    ),
    "EtcdNoLeader": ([one(LEADER, 0)], [{LEADER: "1x59 0"}]),
    "EtcdAlarm": ([one('etcdcluster_alarm{type="NOSPACE"}', 1)], [one('etcdcluster_alarm{type="NOSPACE"}', 0)]),
    "EtcdDatabaseAlmostFull": (
        [QUOTA | one(SIZE, 951)],
        [QUOTA | one(SIZE, 950)],
    ),
    "EtcdMemberDown": ([members("1x60", "1x54 0x6")], [members("1x60", "1x55 0x4")]),
    "EtcdLeaderChanges": (
        [{CHANGES: "1x50 2 3 4 5x9"}],
        [{CHANGES: "1x50 2 3 4x9"}],
    ),
    "EtcdDatabaseLarge": (
        [QUOTA | one(SIZE, 801)],
        [QUOTA | one(SIZE, 800)],
    ),
    "EtcdSlowDisk": ([buckets(FSYNC, 3, "0.064", "0.128")], [buckets(FSYNC, 2, "0.064", "0.128")]),
    "EtcdSlowNetwork": ([buckets(ROUND_TRIP, 2, "0.1024", "0.2048")], [buckets(ROUND_TRIP, 1, "0.1024", "0.2048")]),
    "EtcdRequestsFail": (
        [calls("unary", 6, 94)],
        [calls("unary", 5, 95), calls("unary", 6, 50), calls("bidi_stream", 60, 40)],  # the second one: few calls
    ),
    "EtcdBackupLate": (
        [
            BACKUP | one("etcdcluster_backup_timestamp_seconds", NOW - 2601),
            backups(m1=NOW - 2601) | without_backup(m2=NOW - 700),  # m2 is a new host
            without_backup(m1=NOW - 2601, m2=NOW - 700),
        ],
        [
            BACKUP | one("etcdcluster_backup_timestamp_seconds", NOW - 2000),
            backups(m1=NOW - 2000) | without_backup(m2=-DAY),
            without_backup(m1=NOW - 2000),
        ],
    ),
    "EtcdBackupStoreProblem": ([one("etcdcluster_backup_problem", 1)], [one("etcdcluster_backup_problem", 0)]),
    "EtcdDrillNeverRan": (
        [
            one(CONFIGURED.format("m1"), -3 * DAY) | one(CONFIGURED.format("m2"), 0),  # m2 is a new host
            one(CONFIGURED.format("m1"), -3 * DAY) | one('etcdcluster_drill_timestamp_seconds{cluster="other"}', 9),
        ],
        [
            one(CONFIGURED.format("m1"), NOW - 3 * DAY),
            one(CONFIGURED.format("m1"), -9 * DAY) | drills(m2_passed=9, m2_failed=0),
        ],
    ),
    "EtcdDrillFailed": (
        [drills(m1_passed=9, m1_failed=0, m2_passed=0, m2_failed=10), drills(m1_passed=-21 * DAY)],
        [drills(m1_passed=11, m1_failed=0, m2_passed=0, m2_failed=10), drills(m1_passed=NOW - 21 * DAY)],
    ),
    "EtcdCertificateExpiresVerySoon": ([one(CERTIFICATE, 7 * DAY)], [one(CERTIFICATE, NOW + 7 * DAY)]),
    "EtcdCertificateExpiresSoon": ([one(CERTIFICATE, 30 * DAY)], [one(CERTIFICATE, NOW + 30 * DAY)]),
    "EtcdClientCertificateExpiresVerySoon": (
        [one(CLIENT.format("m1"), 7 * DAY)],
        [one(CLIENT.format("m1"), NOW + 7 * DAY)],
    ),
    "EtcdClientCertificateExpiresSoon": (
        [one(CLIENT.format("m1"), 30 * DAY) | one(CLIENT.format("m2"), 30 * DAY) | one(CERTIFICATE, 365 * DAY)],
        [one(CLIENT.format("m1"), NOW + 30 * DAY) | one(CLIENT.format("m2"), DAY)],  # m2 has missed the confirmation
    ),
    "EtcdFilesChanged": ([one("etcdcluster_changed_files", 1)], [{"etcdcluster_changed_files": "0 1x59"}]),
    "EtcdMetricsMissing": (
        [
            members("1x60"),
            members("1x60", "1x60") | textfile("m1"),
            members("1x60") | textfile("m1", cluster="other"),
            members("1x60") | dict([*textfile("m1").items()][:1]),
            members("1x60") | dict([*textfile("m1").items()][1:]),
        ],
        [members("1x60", "0x60") | textfile("m1"), members("0x50 1x9")],
    ),
    "EtcdMetricsOld": (
        [one('node_textfile_mtime_seconds{file="/x/etcd-cluster.prom"}', NOW - 901)],
        [
            one('node_textfile_mtime_seconds{file="/x/etcd-cluster.prom"}', NOW - 600),
            one("node_textfile_mtime_seconds", 0),
        ],
    ),
}


def away(minute: int, before: str, after: str) -> str:
    """A member that restarts in this minute, and is not there for one sample."""
    return f"{before}x{minute - 1} _ {after}x{59 - minute}"


def rollout() -> Series:
    """Three members that restart one at a time, the leader last, with all metrics that the rules read."""
    series: Series = {}
    for number, minute in ((1, 40), (2, 43), (3, 46)):
        labels = f'job="etcd",cluster="c",instance="m{number}"'
        series |= {
            f"up{{{labels}}}": f"1x{minute - 1} 0 1x{59 - minute}",
            f"etcd_server_has_leader{{{labels}}}": f"1x{minute - 1} _ 0 1x{58 - minute}",
            f"etcd_server_leader_changes_seen_total{{{labels}}}": away(minute, "9", "1"),
            f"etcd_mvcc_db_total_size_in_bytes{{{labels}}}": away(minute, "700", "700"),
            f"etcd_server_quota_backend_bytes{{{labels}}}": away(minute, "1000", "1000"),
            f'grpc_server_handled_total{{{labels},grpc_type="unary",grpc_code="OK"}}': away(minute, "0+600", "0+600"),
            f'grpc_server_handled_total{{{labels},grpc_type="unary",grpc_code="Unavailable"}}': away(minute, "0", "40"),
            f'node_textfile_mtime_seconds{{instance="m{number}",file="/x/etcd-cluster.prom"}}': "0+60x60",
            f'etcdcluster_alarm{{cluster="c",member="m{number}",type="NOSPACE"}}': away(minute, "0", "0"),
            f'etcdcluster_changed_files{{cluster="c",member="m{number}"}}': "0x60",
            f'{CERTIFICATE}{{cluster="c",member="m{number}"}}': f"{90 * DAY}x60",
            f'etcdcluster_backup_timestamp_seconds{{cluster="c",member="m{number}"}}': "0x60",
            f'etcdcluster_backup_interval_seconds{{cluster="c",member="m{number}"}}': "3600x60",
            DRILL.format(f"m{number}", "passed"): "0x60",
            DRILL.format(f"m{number}", "failed"): "0x60",
        }
        for metric in (FSYNC, ROUND_TRIP):
            for bound, observed in (("0.064", 99), ("0.256", 100), ("+Inf", 100)):  # one slow observation a minute
                name = metric.format(bound).replace("m1", f"m{number}")
                series[name] = away(minute, f"0+{observed}", f"0+{observed}")
    return series


def case(series: Series, expected: dict[str, int], minutes: list[int]) -> dict[str, Any]:
    """A test of promtool: how many alerts with these names fire in these minutes."""
    alerts = 'count(ALERTS{{alertstate="firing",alertname="{}"}}) or vector(0)'
    return {
        "interval": "1m",
        "input_series": [{"series": name, "values": values} for name, values in series.items()],
        "promql_expr_test": [
            {
                "expr": alerts.format(name),
                "eval_time": f"{minute}m",
                "exp_samples": [{"labels": "{}", "value": number}],
            }
            for name, number in expected.items()
            for minute in minutes
        ],
    }


def test_every_alert_has_a_section_in_the_documentation_and_a_test() -> None:
    headings = re.findall("^## (Etcd.*)", (PROJECT / "docs/alerts.md").read_text(), re.MULTILINE)
    assert sorted(headings) == sorted(NAMES) == sorted(CASES)
    for rule in yaml.safe_load(RULES.read_text())["groups"][0]["rules"]:
        assert rule["annotations"]["runbook"] == f"etcd-cluster help alerts#{rule['alert'].lower()}"


@pytest.mark.engine
def test_every_alert_fires_and_is_silent_below_its_limit_and_during_a_rollout(tmp_path: Path) -> None:
    subprocess.run([PROJECT / "lab/promtool"], check=True)
    tests = [case(rollout(), dict.fromkeys(NAMES, 0), [*range(30, 60)])]
    for name, (fires, silent) in CASES.items():
        tests += [case(series, {name: 1}, [60]) for series in fires]
        tests += [case(series, {name: 0}, [60]) for series in silent]
    (tmp_path / "tests.yaml").write_text(
        yaml.safe_dump({"rule_files": [str(RULES)], "evaluation_interval": "1m", "tests": tests})
    )
    promtool = PROJECT / ".cache/promtool/promtool"
    for command in (["check", "rules", RULES], ["test", "rules", tmp_path / "tests.yaml"]):
        done = subprocess.run([promtool, *command], capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
