"""The script that reads a backup from the store before a restore."""

import fcntl
import json
import os
import signal
import subprocess
import time
from collections.abc import Callable
from datetime import timedelta
from hashlib import sha256
from pathlib import Path

import pytest

from tests.etcd.backup_host import Host, stored
from tests.helpers.snapshots import flip_a_bit

PROJECT = Path(__file__).parents[3]
DATA = b"a snapshot"
SUM = sha256(DATA).hexdigest()
RESTIC = """#!/bin/bash
cd "${0%/*}/store"
echo "$*" >>calls
case " $* " in
  *" cat config "*) if [[ -e away ]]; then cat away >&2; exit 1; fi ;;
  *" snapshots "*) cat snapshots ;;
  *" dump "*) cat etcd.db; [[ ! -e slow ]] || exec sleep 60; [[ ! -e fault ]] || { cat fault >&2; exit 1; } ;;
esac
"""


@pytest.fixture
def host(tmp_path: Path) -> Host:
    made = Host(tmp_path)
    made.program(tmp_path / "backup/restic", RESTIC)
    (tmp_path / "path/sleep").unlink()
    made.has(stored(1, timedelta(hours=1)), stored(2, timedelta(hours=2)))
    (made.store / "etcd.db").write_bytes(DATA)
    return made


def fetch(host: Host, backup: str = "00000001", size: int = len(DATA)) -> subprocess.CompletedProcess[str]:
    return host.run("fetch", backup, str(host.root / "restore/etcd.db"), SUM, str(size))


def test_the_snapshot_is_read_once_and_only_root_can_read_it(host: Host) -> None:
    for _ in range(2):
        done = fetch(host)
        assert (done.returncode, done.stdout, done.stderr) == (0, "", "")
    [file] = (host.root / "restore").iterdir()
    assert file.read_bytes() == DATA
    assert [path.stat().st_mode & 0o777 for path in (file.parent, file)] == [0o700, 0o600]
    assert len(host.calls("dump")) == 1
    assert f"00000001 {host.root}/backup/snapshot/etcd.db" in host.calls("dump")[0]


def test_a_backup_or_drill_that_hangs_does_not_block_a_restore(host: Host) -> None:
    with (host.root / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert fetch(host).returncode == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "cause"),
    [
        (
            lambda store: (store / "etcd.db").write_bytes(b"another"),
            "is damaged: its checksum is wrong. Choose another",
        ),
        (lambda store: (store / "fault").write_text("Fatal: verification failed"), "is damaged: verification failed. "),
        (lambda store: (store / "fault").write_text("write /dev/stdout: no space left on device"), "is full. Free up"),
        (lambda store: (store / "away").write_text("Fatal: wrong password"), "does not open the repository"),
        (lambda store: (store / "away").write_text("Fatal: dial tcp: timeout"), "store does not answer: dial tcp"),
        (lambda store: (store / "fault").write_text("Fatal: no matching ID found"), "no matching ID found. Choose"),
    ],
)
def test_a_failure_has_one_sentence_with_the_cause_and_leaves_no_file(
    host: Host, fault: Callable[[Path], object], cause: str
) -> None:
    (host.root / "restore").mkdir()
    (host.root / "restore/etcd.db").write_text("of another backup")
    fault(host.store)
    done = fetch(host)
    assert done.returncode == 1
    assert cause in done.stderr
    assert done.stderr.count("\n") == 1
    assert not list((host.root / "restore").iterdir())


def test_a_backup_that_is_too_large_for_the_disk_is_not_read(host: Host) -> None:
    assert f"a restore needs {9 << 38} MiB in {host.root}/restore, but only " in fetch(host, size=1 << 60).stderr
    assert not host.calls("dump")


def started(host: Host, **more: str) -> subprocess.Popen[str]:
    """The script, with progress each second."""
    command = [host.programs / "fetch", "00000001", host.root / "restore/etcd.db", SUM, "0"]
    variables = {"PATH": "/usr/bin:/bin", "ETCD_ROOT": str(host.root), "PROGRESS_EVERY": "1"} | more
    return subprocess.Popen(command, env=variables, stderr=subprocess.PIPE, text=True, start_new_session=True)


@pytest.mark.slow
def test_a_store_that_sends_nothing_any_more_is_given_up(host: Host) -> None:
    (host.store / "slow").touch()
    (host.store / "etcd.db").write_bytes(b"")
    with started(host, SILENT_FOR="1") as running:
        assert running.stderr
        assert running.stderr.read().startswith("the backup store has sent nothing for 1 s. Check the connection")
        assert running.wait(10) == 1
    assert not list((host.root / "restore").iterdir())


@pytest.mark.slow
def test_an_interrupted_run_prints_its_progress_and_leaves_no_file(host: Host) -> None:
    (host.store / "slow").touch()
    with started(host) as running:
        assert running.stderr
        assert running.stderr.readline() == "read 0 of 0 MiB from the backup store\n"
        os.killpg(running.pid, signal.SIGINT)
        began = time.monotonic()
        assert running.wait(10) == 130
        assert time.monotonic() - began < 5
    assert not list((host.root / "restore").iterdir())


@pytest.mark.engine
def test_a_backup_of_restic_with_a_changed_byte_is_refused(host: Host) -> None:
    subprocess.run([PROJECT / "lab/restic"], check=True)
    subprocess.run(["dpkg", "-x", PROJECT / ".cache/restic/restic.deb", host.root / "deb"], check=True)
    backup, restic = host.root / "backup", host.root / "backup/restic"
    restic.unlink()
    restic.symlink_to(host.root / "deb/usr/bin/restic")
    (backup / "repository").write_text(str(host.root / "real"))
    (backup / "snapshot").mkdir()
    (backup / "snapshot/etcd.db").write_bytes(DATA)
    command = [restic, "--quiet", "--no-cache", "--repo", host.root / "real", "--password-file", backup / "password"]
    tags = ",".join(stored(1, timedelta(hours=1))["tags"])
    for arguments in (["init"], ["backup", "--host", "prod", "--tag", tags, backup / "snapshot"]):
        subprocess.run([*command, *arguments], check=True)
    [entry] = json.loads(host.run("list").stdout)
    assert fetch(host, entry["id"]).stderr == ""
    assert (host.root / "restore/etcd.db").read_bytes() == DATA
    (host.root / "restore/etcd.db").unlink()
    for pack in (host.root / "real/data").glob("*/*"):
        pack.chmod(0o600)
        pack.write_bytes(flip_a_bit(pack.read_bytes()))
    assert "in the store is damaged: " in fetch(host, entry["id"]).stderr
