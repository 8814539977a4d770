"""The drill, with stand-ins for restic, systemd and etcd."""

import json
import os
from datetime import timedelta
from pathlib import Path

import pytest

from tests.etcd.backup_host import ID, SCRIPTS, stored, time
from tests.etcd.drill_host import ETCDCTL, SYSTEMD_RUN, Drilled


@pytest.fixture
def host(tmp_path: Path) -> Drilled:
    return Drilled(tmp_path)


def failed(host: Drilled, reason: str) -> None:
    done = host.drill()
    assert done.returncode == 1
    result = json.loads(done.stdout)
    assert (result["ended"], result["reason"][: len(reason)]) == ("failed", reason)
    assert result == host.state()["drill"]
    assert done.stderr.splitlines()[-1] == result["reason"]
    assert not host.calls("backup")


def test_a_restored_backup_with_the_recorded_data_passes(host: Drilled) -> None:
    done = host.drill()
    assert done.returncode == 0, done.stderr
    result = json.loads(done.stdout)
    assert result == host.state()["drill"]
    assert (result["id"], result["ended"], result["reason"]) == ("00000001", "passed", "")


def test_a_sandbox_that_a_killed_drill_left_is_removed_and_no_drill_leaves_one(host: Drilled) -> None:
    left = host.root / "etcd-drill-sandbox"
    (left / "files").mkdir(parents=True)
    assert host.drill().returncode == 0
    assert (host.root / "path/systemctl.log").read_text().count("stop etcd-drill-sandbox.service\n") == 2
    assert not left.exists()


def test_the_sandbox_has_no_network_and_of_the_member_only_its_programs(host: Drilled) -> None:
    host.drill()
    options = (host.root / "options").read_text()
    assert "--property=PrivateNetwork=yes\n" in options
    assert "--property=PrivateTmp=yes\n" in options
    assert "--property=WorkingDirectory=/var/tmp\n" in options, "systemd removes the data"
    assert f"--property=TemporaryFileSystem={host.root}:ro\n" in options
    assert [line.split("=")[2] for line in options.splitlines() if "Bind" in line] == [
        f"{host.bin}:{host.root}/bin",
        f"{host.root}/etcd-drill-sandbox/files",
    ]


@pytest.mark.slow
def test_the_sandbox_needs_no_bus_and_gets_no_descriptor(host: Drilled) -> None:
    assert host.drill().returncode == 0
    options = (host.root / "options").read_text().splitlines()
    assert [one for one in options if not one.startswith("--property=")] == ["--quiet", "--unit=etcd-drill-sandbox"]
    assert (host.root / "program").read_text() == "env\n", "after a shell, SELinux keeps the restored data"
    assert not [one for one in options if one.startswith("--property=Standard")]


def test_no_other_user_can_reach_the_backup_on_its_way_into_the_sandbox(host: Drilled) -> None:
    host.program(host.bin / "etcdutl", f"#!/bin/bash\nstat -c %a {host.root}/etcd-drill-sandbox >mode\n")
    host.drill()
    assert (host.root / "scratch/mode").read_text() == "700\n"


FAILURES = {
    "count": "the number of keys at revision 60 is 3 after the restore, but was 4",
    "hashkv": "the restored data differs from that of the cluster: at revision 60, its hash is 12 instead of 4",
    "compact_revision": "the restored data differs from that of the cluster",
    "revision": "etcd cannot read revision 4 of the restored data: required revision has been compacted",
}


@pytest.mark.slow
@pytest.mark.parametrize("field", FAILURES)
def test_a_backup_whose_data_differ_from_its_record_fails(host: Drilled, field: str) -> None:
    refused = "  *--rev=4*) echo 'Error: required revision has been compacted' >&2; exit 1 ;;\nesac"
    host.program(host.bin / "etcdctl", ETCDCTL.replace("esac", refused))
    host.record(**{field: 4})
    failed(host, FAILURES[field])


def test_a_damaged_backup_fails(host: Drilled) -> None:
    host.program(host.bin / "etcdutl", "#!/bin/bash\necho 'Error: expected sha256 [1 2], got [3 4]' >&2\nexit 1\n")
    failed(host, "the backup is damaged: its checksum is wrong. Make a new backup")


def test_a_backup_of_a_later_version_fails(host: Drilled) -> None:
    fatal = """{"level":"fatal","msg":"x","error":"version \\"3.7.0\\" is not supported"}"""
    host.program(host.bin / "etcd", f"#!/bin/bash\necho 'etcd Version: 3.6.16\nGo Version: go1.26.8\n{fatal}'\n")
    host.program(host.bin / "etcdctl", "#!/bin/bash\nexit 1\n")
    host.backup(version="3.7.3")
    failed(host, 'etcd 3.6.16 does not start with this backup of etcd 3.7.3: version "3.7.0" is not supported')


def test_a_refusal_of_the_restored_etcd_ends_the_drill(host: Drilled) -> None:
    host.program(host.bin / "etcdctl", "#!/bin/bash\necho 'Error: etcdserver: permission denied' >&2\nexit 1\n")
    failed(host, "etcd cannot read the alarms of the restored data: etcdserver: permission denied")


@pytest.mark.slow
def test_nothing_is_restored_if_the_sandbox_has_a_network(host: Drilled) -> None:
    (host.bin / "readlink").unlink()
    host.program(host.bin / "etcdutl", "#!/bin/bash\ntouch restored\n")
    failed(host, "the sandbox did not work: this host cannot create network namespaces")
    assert not list(host.root.glob("scratch/restored"))


@pytest.mark.parametrize(
    ("ended", "reason"),
    [
        ("oom-kill", "the drill needs more than half of the memory that is available on this host"),
        ("exit-code", "the sandbox did not work: 'journalctl -u etcd-drill-sandbox' on the host prints the reason"),
    ],
)
def test_a_drill_without_a_verdict_fails(host: Drilled, ended: str, reason: str) -> None:
    host.program(host.root / "path/systemd-run", "#!/bin/bash\nexit 1\n")
    (host.root / "path/systemctl.result").write_text(ended)
    failed(host, reason)


def time_out(host: Drilled, seconds: float, **properties: int) -> None:
    """Lets systemd report a timeout of a unit that has lasted so long."""
    (host.root / "path/systemctl.result").write_text("timeout")
    began = 7000 * 10**6
    properties["InactiveExitTimestampMonotonic"] = began
    properties["InactiveEnterTimestampMonotonic"] = began + int(seconds * 10**6)
    for name, value in properties.items():
        (host.root / f"path/systemctl.{name}").write_text(str(value))


@pytest.mark.parametrize(
    ("seconds", "reason"),
    [(2999.9, "the drill did not finish within 50 minutes"), (12, "the sandbox did not work: 'journalctl -u")],
)
def test_only_a_drill_that_has_used_up_its_time_is_called_too_slow(host: Drilled, seconds: float, reason: str) -> None:
    host.program(host.root / "path/systemd-run", "#!/bin/bash\nexit 1\n")
    time_out(host, seconds, ExecMainCode=os.CLD_KILLED, ExecMainStatus=9)
    failed(host, reason)


def test_a_drill_passes_if_only_the_stop_of_its_sandbox_times_out(host: Drilled) -> None:
    host.program(host.root / "path/systemd-run", SYSTEMD_RUN.replace("exec ", "") + "exit 1\n")
    time_out(host, 12, ExecMainCode=os.CLD_EXITED, ExecMainStatus=0)
    assert json.loads(host.drill().stdout)["ended"] == "passed"


def test_a_backup_that_the_store_delivers_only_in_part_fails_with_the_error_of_restic(host: Drilled) -> None:
    (host.store / "broken").write_text("Fatal: ciphertext verification failed\n")
    failed(host, "the backup cannot be read from the store: ciphertext verification failed")
    assert f"Run '{host.root}/backup/bin/repair' on this host" in host.state()["drill"]["reason"]
    assert all("--no-cache" in call for call in host.calls("dump")), "the cache would hide files that the store lost"


def test_a_drill_needs_free_space(host: Drilled) -> None:
    host.backup(size=10**15)
    failed(host, f"a drill needs {2 * (2 * 10**15 + (256 << 20)) >> 20} MiB in {host.root}/scratch, but only ")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("age", "drills"), [(None, 1), (timedelta(days=5), 0), (timedelta(days=6.5), 1), (-timedelta(days=1), 1)]
)
def test_one_member_does_the_drill_of_a_week(host: Drilled, age: timedelta | None, drills: int) -> None:
    if age:
        (host.store / "drill.json").write_text(json.dumps({"time": time(age), "ended": "passed"}))
    assert host.drill("due").returncode == 0
    assert len(host.calls("backup")) == drills
    assert host.drill("due").returncode == 0
    assert len(host.calls("backup")) == drills, "the first drill is in the store"


def test_a_host_reports_the_drill_of_another_host_which_may_be_replaced(host: Drilled) -> None:
    passed = {"time": time(timedelta(days=2)), "ended": "passed", "reason": "", "id": "00000001"}
    (host.store / "drill.json").write_text(json.dumps(passed))
    (host.root / "backup/drill.json").write_text(json.dumps({"time": time(timedelta(days=3)), "ended": "failed"}))
    assert host.drill("due").returncode == 0
    assert host.state()["drill"] == passed


def test_a_host_whose_drill_failed_after_the_last_good_one_tries_again(host: Drilled) -> None:
    (host.store / "drill.json").write_text(json.dumps({"time": time(timedelta(days=2)), "ended": "passed"}))
    (host.root / "backup/drill.json").write_text(json.dumps({"time": time(timedelta(days=1)), "ended": "failed"}))
    assert json.loads(host.drill("due").stdout)["ended"] == "passed"


def test_the_timer_reports_no_failure_before_the_first_backup_but_the_command_does(host: Drilled) -> None:
    host.has()
    assert host.drill("due").returncode == 0
    assert host.state()["drill"] is None
    failed(host, "the backup store has no backup of prod yet")


@pytest.mark.slow
def test_a_drill_tests_the_own_backup_and_counts_only_for_the_own_cluster(host: Drilled) -> None:
    other = stored(2, timedelta(hours=1), cluster=7)
    host.has(other)
    assert host.drill("due").stderr.startswith("nothing to do")
    host.has(other, stored(1, timedelta(hours=9)))
    assert json.loads(host.drill("due").stdout)["id"] == "00000001"
    for word in ("latest", "backup", "forget"):
        assert f"--tag cluster_id={ID:x} " in host.calls(word)[-1]


def test_the_timer_has_no_delay_that_begins_again_at_each_boot() -> None:
    lines = (SCRIPTS / "etcd-drill.timer").read_text().partition("[Timer]")[2].partition("[Install]")[0].splitlines()
    settings = [line for line in lines if line and not line.startswith("#")]
    assert settings == ["OnCalendar=*-*-* @DRILL_TIME@ UTC", "Persistent=yes"]


@pytest.mark.slow
def test_a_drill_of_another_backup_does_not_count_for_the_week(host: Drilled) -> None:
    host.has(stored(1, timedelta(hours=9)), stored(2, timedelta(hours=1), revision=60))
    assert json.loads(host.drill("00000001" * 8).stdout)["id"] == "00000001"
    assert not host.calls("backup")
    assert json.loads(host.drill().stdout)["id"] == "00000002"
    assert host.calls("backup")


def test_a_run_that_changes_the_host_comes_first(host: Drilled) -> None:
    held = host.root / "held"
    held.write_text("pulumi up on laptop\n")
    with held.open():  # the drill must find the run without trying its lock
        done = host.drill("due")
    assert done.returncode == 75, "etcd-drill.service tries again later"
    assert (
        done.stderr
        == "a run is changing this host: pulumi up on laptop. Run the drill again when that run has finished\n"
    )
    assert host.state()["drill"] is None


@pytest.mark.slow
def test_a_good_earlier_backup_does_not_end_the_warning_about_the_newest_one(host: Drilled) -> None:
    host.has(stored(1, timedelta(hours=9)), stored(2, timedelta(hours=1), revision=60))
    host.record(count=4)
    assert host.drill().returncode == 1
    host.record()
    assert json.loads(host.drill("00000001").stdout)["ended"] == "passed"
    assert (host.state()["drill"]["id"], host.state()["drill"]["ended"]) == ("00000002", "failed")
    host.drill("00000002")
    assert host.state()["drill"]["ended"] == "passed"
