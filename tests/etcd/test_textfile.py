"""The metrics for node_exporter: the script that writes them, and the one that installs it, run on a directory."""

import json
import os
import subprocess
from datetime import UTC, datetime
from pathlib import Path

import pytest

from etcd_cluster.components.members.timers import timer_bundles
from etcd_cluster.components.remote.commands import script_text
from etcd_cluster.config.parse import parse
from tests.components.stacks import RELEASE, existing
from tests.helpers.directory import GERMAN_SHA256SUM

CONFIG = {"name": "prod", "release": RELEASE, "members": existing("m1")}
ALARM = "memberID:10501334649042878790 alarm:NOSPACE"
DONE = '"ended": "done", "reason": ""'
M1 = 'cluster="prod",member="m1"'
EXPIRES = datetime(2027, 5, 1, tzinfo=UTC)


class Host:
    """A host with a member, backups and a node_exporter, and a systemctl that only logs its arguments."""

    def __init__(self, path: Path) -> None:
        self.path, self.root = path, path / "etcd"
        self.exporter = path / "node-exporter"
        self.program("bin/systemctl", f'echo "$*" >>{path}/log')
        self.program("bin/openssl", f"[[ -e ${{!#}} ]] && echo 'notAfter={EXPIRES:%b %e %H:%M:%S %Y} GMT'")
        self.program("etcd/current/bin/etcdctl", f"cat {path}/alarms")
        for place in ("units", "node-exporter", "etcd/backup", "etcd/current/settings", "etcd/current/ssl"):
            (path / place).mkdir()
        (self.root / "ssl").symlink_to("current/ssl")
        (self.root / "ssl/server.crt").touch()
        (path / "alarms").touch()
        for store in ("bin", "settings", "ssl"):
            place = self.root / "current" / store
            (place / "file").write_text(store)
            sums = subprocess.run(["sha256sum", "file"], cwd=place, capture_output=True, check=True).stdout
            (place / ".sums").write_bytes(sums)

    def program(self, name: str, script: str) -> None:
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        (self.path / name).write_text(f"#!/bin/bash\n{script}\n")
        (self.path / name).chmod(0o755)

    def attempt(self, *command: object) -> subprocess.CompletedProcess[str]:
        environment = {"PATH": f"{self.path}/bin:/usr/bin:/bin", "ETCD_ROOT": str(self.root)}
        return subprocess.run([*map(str, command)], capture_output=True, text=True, env=environment)

    def run(self, *command: object) -> None:
        done = self.attempt(*command)
        assert (done.returncode, done.stderr) == (0, "")

    def install(self, **configuration: object) -> None:
        spec = parse(CONFIG | {"defrag": False} | configuration)
        script = script_text("timers.sh", **timer_bundles(spec, spec.etcd_members[0], {"apiserver": EXPIRES})).replace(
            "/opt/etcd/", f"{self.root}/"
        )
        self.run("bash", "-c", script.replace("/etc/systemd/system", f"{self.path}/units"))

    def metrics(self) -> dict[str, float]:
        self.run(self.root / "textfile/write")
        lines = (self.exporter / "etcd-cluster.prom").read_text().splitlines()
        return {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines if line[0] != "#")}


@pytest.fixture
def host(tmp_path: Path) -> Host:
    one = Host(tmp_path)
    one.install(metrics_textfile=str(one.exporter))
    return one


def test_a_host_without_backups_reports_certificates_alarms_and_changed_files(host: Host) -> None:
    (host.path / "alarms").write_text(f"{ALARM}\n{ALARM}\n")
    (host.root / "current/bin/file").write_text("changed")
    assert host.metrics() == {
        f'etcdcluster_certificate_not_after_timestamp_seconds{{{M1},certificate="server"}}': EXPIRES.timestamp(),
        f'etcdcluster_client_not_after_timestamp_seconds{{{M1},client="apiserver"}}': EXPIRES.timestamp(),
        f'etcdcluster_alarm{{{M1},type="NOSPACE"}}': 1,
        f'etcdcluster_alarm{{{M1},type="CORRUPT"}}': 0,
        f"etcdcluster_changed_files{{{M1}}}": 1,
    }
    assert (host.exporter / "etcd-cluster.prom").stat().st_mode & 0o777 == 0o644


def test_a_changed_file_is_reported_on_a_host_whose_programs_speak_another_language(host: Host) -> None:
    host.program("bin/sha256sum", GERMAN_SHA256SUM)
    (host.root / "current/bin/file").write_text("changed")
    assert host.metrics()[f"etcdcluster_changed_files{{{M1}}}"] == 1


def test_a_member_that_does_not_answer_reports_no_alarm_as_lifted(host: Host) -> None:
    host.program("etcd/current/bin/etcdctl", "exit 1")
    assert not [name for name in host.metrics() if "alarm" in name]


def test_the_times_of_backups_and_drills_are_reported(host: Host) -> None:
    backup = host.root / "backup"
    (backup / "settings").write_text("CLUSTER=prod\nEVERY=21600\n")
    os.utime(backup / "settings", (5000, 5000))
    name = f"etcdcluster_backup_timestamp_seconds{{{M1}}}"
    assert host.metrics()[name] == 5000, "without a backup, the time since when there should be one"
    newest = '{"id": "4f0c21ab", "time": "1970-01-01T02:00:00Z", "member": "m2"}'
    (backup / "backup.json").write_text(f'{{"time": "1970-01-01T03:00:00Z", {DONE}, "newest": {newest}}}\n')
    (backup / "drill.json").write_text('{"time": "1970-01-01T04:00:00Z", "ended": "failed", "reason": "", "id": "a"}\n')
    metrics = host.metrics()
    assert metrics[name] == 7200
    assert metrics[f"etcdcluster_backup_interval_seconds{{{M1}}}"] == 21600
    drill = f"etcdcluster_drill_timestamp_seconds{{{M1},result="
    assert (metrics[f'{drill}"failed"}}'], metrics[f'{drill}"passed"}}']) == (14400, 0)


def test_a_later_run_does_not_postpone_the_alert_about_a_drill_that_never_ran(host: Host) -> None:
    (host.root / "backup/settings").write_text("EVERY=21600\n")
    (host.root / "backup/since").touch()
    os.utime(host.root / "backup/since", (5000, 5000))
    metrics = host.metrics()
    assert metrics[f"etcdcluster_backup_configured_timestamp_seconds{{{M1}}}"] == 5000
    assert not [name for name in metrics if "drill" in name]


@pytest.mark.parametrize(("reason", "problem"), [("", 0), ("the backup store was damaged", 1)])
def test_a_problem_of_the_store_is_reported_although_backups_succeed(host: Host, reason: str, problem: int) -> None:
    (host.root / "backup/settings").write_text("EVERY=21600\n")
    result = {"time": "1970-01-01T03:00:00Z", "ended": "done", "reason": reason, "newest": None}
    (host.root / "backup/backup.json").write_text(json.dumps(result))
    assert host.metrics()[f"etcdcluster_backup_problem{{{M1}}}"] == problem


@pytest.mark.parametrize("name", ["etcd-cluster.prom", "etcd-cluster.prom.new"])
def test_a_link_in_the_place_of_the_file_is_not_followed(host: Host, name: str) -> None:
    other = host.path / "other"
    other.write_text("secret")
    other.chmod(0o600)
    (host.exporter / name).symlink_to(other)
    assert host.metrics()
    assert (other.read_text(), other.stat().st_mode & 0o777) == ("secret", 0o600)


def test_a_link_that_appears_while_the_metrics_are_gathered_is_not_followed(host: Host) -> None:
    other = host.path / "other"
    other.write_text("secret")
    other.chmod(0o600)
    host.program("etcd/current/bin/etcdctl", f"ln -sf {other} {host.exporter}/etcd-cluster.prom.new")
    host.attempt(host.root / "textfile/write")
    assert (other.read_text(), other.stat().st_mode & 0o777) == ("secret", 0o600)


def test_the_directory_may_be_a_link_of_its_owner(host: Host) -> None:
    host.exporter.symlink_to(host.exporter.rename(host.path / "elsewhere"))
    assert host.metrics()


@pytest.mark.engine
def test_nothing_is_written_if_another_user_has_replaced_the_directory_by_a_link(host: Host) -> None:
    elsewhere = host.exporter.rename(host.path / "elsewhere")
    host.exporter.symlink_to(elsewhere)
    os.lchown(host.exporter, 65534, 65534)
    done = host.attempt(host.root / "textfile/write")
    assert done.returncode == 1
    assert f"{host.exporter} is a symbolic link that is not owned by root" in done.stderr
    assert not list(elsewhere.iterdir())


def test_a_host_without_node_exporter_writes_nothing(host: Host) -> None:
    host.exporter.rmdir()
    host.run(host.root / "textfile/write")
    assert not host.exporter.exists()


@pytest.mark.slow
def test_another_directory_or_no_directory_removes_the_previous_file(host: Host) -> None:
    assert host.metrics()
    other = host.path / "other"
    other.mkdir()
    host.install(metrics_textfile=str(other))
    assert not list(host.exporter.iterdir())
    host.run(host.root / "textfile/write")
    host.install()
    assert not [path for path in host.path.rglob("*") if "metrics" in path.name or "textfile" in path.name]
    assert not list(other.iterdir())
    (host.path / "log").unlink()
    host.install()
    assert not (host.path / "log").exists()
