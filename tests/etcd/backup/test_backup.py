"""The scripts that make and list backups, with stand-ins for restic and etcd."""

import hashlib
import json
import os
from datetime import timedelta
from pathlib import Path

import pytest

from tests.etcd.backup_host import ID, INTERVAL, SCRIPTS, Host, stored
from tests.helpers.snapshots import DAMAGES, Damage, snapshot_file

HOUR = timedelta(hours=1)


@pytest.fixture
def host(tmp_path: Path) -> Host:
    return Host(tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize(("turn", "hours"), [(1, 9), (2, 10), (3, 11)])
def test_each_member_has_its_turn_a_tenth_of_the_interval_later_and_the_leader_is_the_last_one(
    host: Host, turn: int, hours: int
) -> None:
    host.member(turn)
    for age, ended in {hours * HOUR - HOUR / 2: "skipped", hours * HOUR + HOUR / 2: "done"}.items():
        host.has(stored(1, age))
        assert (done := host.run("backup")).returncode == 0, done.stderr
        assert host.state()["backup"]["ended"] == ended
        assert len(host.calls("backup")) == (ended == "done")


@pytest.mark.slow
def test_the_first_backup_is_made_at_once_and_by_one_member(host: Host) -> None:
    for turn, backups in ((3, 0), (2, 0), (1, 1)):
        host.member(turn)
        assert host.run("backup").returncode == 0
        assert len(host.calls("backup")) == backups


@pytest.mark.slow
@pytest.mark.parametrize("other", [stored(1, -24 * HOUR), stored(1, HOUR, cluster=7)])
def test_a_backup_from_the_future_or_of_a_previous_cluster_keeps_no_member_from_its_turn(
    host: Host, other: dict
) -> None:
    host.has(other, stored(2, INTERVAL))
    host.run("backup")
    assert host.state()["backup"]["ended"] == "done"


@pytest.mark.slow
def test_a_member_without_quorum_makes_no_backup_but_reports_the_one_of_another_member(host: Host) -> None:
    (host.bin / "no-quorum").touch()
    host.has(stored(1, HOUR))
    assert host.run("backup").returncode == 0
    host.has(stored(1, INTERVAL))
    for arguments in ((), ("now",)):
        done = host.run("backup", *arguments)
        assert done.returncode == 1
        assert done.stderr.startswith("m1 cannot make a backup, because a read of etcd failed: context deadline")
    assert not host.calls("backup")
    assert host.state()["backup"] | {"time": ""} == {
        "time": "",
        "ended": "failed",
        "reason": done.stderr.strip(),
        "newest": json.loads(host.run("list").stdout)[0],
    }


@pytest.mark.parametrize("missing", ["identity.json", "current/bin/etcdctl"])
def test_a_new_member_makes_no_backup_yet_but_systemd_tries_again(host: Host, missing: str) -> None:
    (host.root / missing).unlink()
    assert host.run("backup").returncode == 1
    assert host.state()["backup"]["ended"] == "skipped"
    assert not host.calls("backup")


def test_a_backup_has_the_snapshot_and_a_record_to_compare_it_with(host: Host) -> None:
    done = host.run("backup", "now")
    assert (done.returncode, done.stderr) == (0, "")
    sha256 = hashlib.sha256(snapshot_file()).hexdigest()
    new = json.loads(done.stdout)
    assert new == {
        "id": "00000009",
        "time": new["time"],
        "order": new["time"],
        "member": "m1",
        "revision": 60,
        "size": len(snapshot_file()),
        "version": "3.6.16",
        "cluster_id": f"{ID:x}",
        "sha256": sha256,
    }
    assert (host.store / "etcd.db").read_bytes() == snapshot_file()
    record = json.loads((host.store / "record.json").read_text())
    assert {"id": new["id"]} | record == new | {
        "cluster": "prod",
        "hashkv": 12,
        "compact_revision": 5,
        "count": 3,
        "confirmed": True,
        "members": [{"ID": 1, "name": "m1"}],
    }
    assert host.state()["backup"]["newest"] == new
    assert not (host.root / "backup/snapshot").exists()


@pytest.mark.slow
@pytest.mark.parametrize("damage", DAMAGES)
def test_a_damaged_snapshot_is_not_stored(host: Host, damage: Damage) -> None:
    (host.bin / "given").write_bytes(damage(snapshot_file()))
    assert "the checksum of the new snapshot is wrong" in host.run("backup").stderr
    assert not host.calls("backup")


def test_a_backup_needs_free_space(host: Host) -> None:
    host.member(1, size=1 << 60)
    assert f"a backup needs {9 << 38} MiB in {host.root}/backup, but only " in host.run("backup").stderr
    assert "snapshot save" not in (host.bin / "calls").read_text()


@pytest.mark.slow
@pytest.mark.parametrize("file", ["etcd.db", "record.json"])
def test_a_backup_that_the_store_never_returns_is_an_error_and_is_taken_out_of_the_store(host: Host, file: str) -> None:
    (host.store / "loses").write_text(file)
    done = host.run("backup", "now")
    assert (done.returncode, done.stdout) == (2, "")
    assert host.state()["backup"]["reason"].startswith("the new backup cannot be read back, also after a repair: ")
    assert host.forgotten() == [9, 9]


@pytest.mark.slow
def test_a_backup_that_was_stored_but_not_read_back_does_not_count(host: Host) -> None:
    (host.root / "backup/snapshot").mkdir()
    (host.root / "backup/snapshot/record.json").write_text('{"sha256": "5a"}')
    host.has(stored(1, HOUR))
    host.run("backup")
    assert host.state()["backup"]["ended"] == "done"


def test_a_snapshot_that_the_store_refuses_stays_on_the_host(host: Host) -> None:
    (host.store / "full").write_text("Fatal: unable to save snapshot: no space left on device")
    done = host.run("backup")
    assert "the backup store is full: unable to save snapshot: no space left on device" in done.stderr
    assert done.returncode == 2, "systemd must not repeat this every two minutes"
    assert "RestartPreventExitStatus=2 " in (SCRIPTS / "etcd-backup.service").read_text()
    assert (host.root / "backup/snapshot/etcd.db").read_bytes() == snapshot_file()


@pytest.mark.slow
def test_an_interrupted_backup_leaves_no_lock_in_the_store(host: Host) -> None:
    (host.store / "stop").touch()
    assert host.run("backup").returncode == 130
    assert len(host.calls("unlock")) == 1
    assert host.state()["backup"]["reason"] == "the backup was interrupted"


def test_a_program_that_is_missing_is_not_reported_as_an_interrupt(host: Host) -> None:
    (host.bin / "etcdutl").unlink()
    done = host.run("backup")
    assert done.returncode == 2
    assert "etcdutl: No such file or directory" in done.stderr
    assert host.state()["backup"]["reason"].startswith("a tool that backups need has failed. Run '")


def test_a_backup_waits_while_another_host_removes_old_ones(host: Host) -> None:
    (host.store / "refusal").write_text(
        "Fatal: unable to create lock in backend: repository is already locked by PID 1"
    )
    done = host.run("backup")
    assert (done.returncode, done.stderr) == (0, "waiting: another host has locked the backup store\n")
    assert len(host.calls("backup")) == 2


@pytest.mark.slow
@pytest.mark.parametrize("last", ["0", "''"])
def test_no_backup_is_removed_with_wrong_settings(host: Host, last: str) -> None:
    host.settings(KEEP_LAST=last, KEEP_WITHIN="1h")
    host.has(stored(1, INTERVAL))
    assert host.run("backup").returncode == 0
    assert not host.calls("forget")
    assert "so no old backups are removed" in host.state()["backup"]["reason"]


@pytest.mark.slow
def test_a_clock_that_is_wrong_is_named(host: Host) -> None:
    host.has(stored(1, -HOUR), stored(2, INTERVAL))
    assert host.run("backup").returncode == 0
    reason = host.state()["backup"]["reason"]
    assert reason == "backup 00000001 of m2 has a date in the future. Check the clock of m2 and of m1"


@pytest.mark.slow
def test_a_problem_with_old_backups_is_reported_until_there_is_a_newer_backup(host: Host) -> None:
    host.settings(KEEP_LAST="0")
    new = json.loads(host.run("backup", "now").stdout)
    reported = host.state()["backup"]
    names = ("time", "member", "revision", "size", "version", "cluster_id", "sha256", "order")
    host.has({"time": "-", "tags": [f"{name}={new[name]}" for name in names], "id": new["id"] * 8})
    assert host.run("backup").returncode == 0
    assert host.state()["backup"] == reported
    host.has(stored(1, HOUR))
    host.run("backup")
    assert (host.state()["backup"]["ended"], host.state()["backup"]["reason"]) == ("skipped", "")


def test_secrets_are_in_no_argument_and_no_variable(host: Host) -> None:
    host.run("backup")
    calls = (host.store / "calls").read_text()
    assert f"RESTIC_PASSWORD_FILE={host.root}/backup/password" in calls
    assert "a secret" not in calls
    assert "a key" not in calls


def test_the_timer_gives_each_member_its_turn() -> None:
    assert "OnUnitInactiveSec=@EVERY@00ms" in (SCRIPTS / "etcd-backup.timer").read_text()


def test_a_host_reports_its_state_without_the_store(host: Host) -> None:
    new = {"every": INTERVAL.total_seconds(), "since": None, "restored": False, "backup": None, "drill": None}
    assert host.state() == new
    (host.root / "backup/since").touch()
    os.utime(host.root / "backup/since", (1000, 1000))
    host.identity(7)
    assert host.state() == new | {"since": 1000, "restored": True}
    assert not host.calls("snapshots")


def test_no_backup_is_made_while_a_restore_can_be_given_up(host: Host) -> None:
    (host.root / "restore").mkdir()
    (host.root / "restore/begun.json").touch()
    assert host.run("backup", "now").stderr == "m1 makes no backup, because a restore is not finished\n"
    assert not host.calls("backup")


@pytest.mark.slow
@pytest.mark.parametrize("arguments", [(), ("now",)])
def test_an_empty_cluster_makes_no_backup_into_the_store_of_a_lost_one(host: Host, arguments: tuple[str, ...]) -> None:
    (host.bin / "empty").touch()
    host.has(stored(1, HOUR, cluster=7))
    assert "Restore one with the command 'restore --from latest'" in host.run("backup", *arguments).stderr
    assert not host.calls("backup")
    assert host.state()["backup"]["awaits_restore"]
    host.identity(8)
    assert host.run("backup", *arguments).returncode == 0
    assert len(host.calls("backup")) == 1


@pytest.mark.slow
@pytest.mark.parametrize("before", [[], [stored(1, INTERVAL), stored(2, 2 * INTERVAL, cluster=7)]])
def test_any_other_empty_cluster_makes_backups(host: Host, before: list[dict]) -> None:
    (host.bin / "empty").touch()
    host.has(*before)
    host.run("backup")
    assert host.state()["backup"]["ended"] == "done"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("alarm", "hashes", "refusal"),
    [
        (2**64 - 8, ("12 5", "12 5"), "etcd reports the alarm CORRUPT for its data"),
        (2**64 - 7, ("13 5", "12 5"), ""),
        (2**64 - 7, ("13 5", "13 5"), "no majority of the members has the same data"),
        (0, ("13 5", "14 5"), "no majority of the members has the same data"),
        (None, ("13 5", "13 5"), "its data differs from that of the majority at revision 60"),
        (None, ("13 6", "13 6"), ""),
    ],
    ids=["blamed", "another is blamed", "the wrong one is blamed", "all differ", "before the alarm", "compaction"],
)
def test_a_member_whose_data_may_be_damaged_makes_no_backup(
    host: Host, alarm: int | None, hashes: tuple[str, str], refusal: str
) -> None:
    if alarm is not None:
        status = host.bin / "status.1"
        status.write_text(status.read_text().replace("[]", f"[memberID:{alarm} alarm:CORRUPT ]"))
    for number, answer in enumerate(hashes, start=2):
        (host.bin / f"hash.192.0.2.{number}").write_text(f"{answer}\n")
    done = host.run("backup", "now")
    assert refusal in done.stderr
    assert (bool(done.returncode), len(host.calls("backup"))) == (bool(refusal), not refusal)
