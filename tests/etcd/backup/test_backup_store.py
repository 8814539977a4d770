"""Reading the backup store and trying it, with a stand-in for restic that answers as both versions do."""

import json
import socket
from datetime import timedelta
from pathlib import Path

import pytest

from tests.etcd.backup_host import RESTIC, Host, stored

HOUR = timedelta(hours=1)


@pytest.fixture
def host(tmp_path: Path) -> Host:
    return Host(tmp_path)


def listed(host: Host) -> list[int]:
    return [int(backup["id"], 16) for backup in json.loads(host.run("list").stdout)]


def test_the_backup_made_last_is_first_although_the_hosts_went_back_to_older_disks(host: Host) -> None:
    by_hand = {"time": "-", "id": "5" * 64, "tags": ["by hand"]}
    host.has(
        stored(1, 9 * HOUR, revision=800, cluster=7),
        stored(2, 4 * HOUR, revision=31),
        by_hand,
        stored(3, HOUR, revision=2),
    )
    assert listed(host) == [3, 2, 1]
    host.has()
    assert host.run("list").stdout == "[]\n"


def test_the_backup_made_last_is_first_although_a_clock_was_ahead(host: Host) -> None:
    ahead = stored(1, -99 * HOUR, revision=700)
    host.has(ahead)
    host.run("backup", "now")
    [call] = host.calls("backup")
    tags = call.partition("--tag ")[2].split()[0].split(",")
    host.has(ahead, stored(2, HOUR) | {"tags": tags})
    assert listed(host) == [2, 1]


def test_hosts_that_missed_a_restore_do_not_make_the_latest_backup(host: Host) -> None:
    """The cluster 7 was restored, but some hosts go on with it."""
    host.identity(7)
    previous = [stored(1, 9 * HOUR, cluster=7), stored(4, 2 * HOUR, cluster=7), stored(5, HOUR, cluster=7)]
    host.has(*previous, stored(2, 8 * HOUR), stored(3, 7 * HOUR))
    assert listed(host) == [3, 2, 5, 4, 1]


@pytest.mark.slow
@pytest.mark.parametrize("turn", [0, 1, 2])
def test_each_member_creates_the_repository_after_it_has_waited_for_those_before_it(host: Host, turn: int) -> None:
    (host.store / "config").unlink()
    host.settings(TURN=str(turn))
    host.program(host.root / "path/sleep", f'#!/bin/bash\necho "$1" >>{host.root}/slept\n')
    (host.root / "slept").touch()
    assert host.run("check").returncode == 0
    assert (host.store / "config").exists()
    assert sum(map(int, (host.root / "slept").read_text().split())) == 45 * turn


@pytest.mark.slow
@pytest.mark.parametrize("turn", [0, 1])
def test_of_new_hosts_only_the_first_creates_the_repository(host: Host, turn: int) -> None:
    (host.store / "config").unlink()
    host.settings(TURN=str(turn), IS_NEW_HOST="yes")
    assert host.run("check").stderr.startswith("the backup store has no repository: ") == bool(turn)
    assert (host.store / "config").exists() != bool(turn)


def test_a_store_that_has_had_a_repository_gets_no_new_one(host: Host) -> None:
    (host.store / "config").unlink()
    host.settings(TURN="0", IS_NEW_HOST="yes", KNOWN_STORE="yes")
    assert host.run("check").stderr.startswith("the backup store has no repository: ")
    assert not host.calls("init")


def test_a_member_uses_the_repository_that_appears_while_it_waits(host: Host) -> None:
    (host.store / "config").rename(host.root / "config")
    host.program(host.root / "path/sleep", f"#!/bin/bash\nmv {host.root}/config {host.store}\n")
    assert host.run("check").returncode == 0
    assert not host.calls("init")


def test_a_cluster_that_only_reads_creates_no_repository(host: Host) -> None:
    (host.store / "config").unlink()
    host.settings(TURN="0", READ_ONLY="yes")
    assert "with backup.read_only none is created" in host.run("check").stderr
    assert not host.calls("init")


@pytest.mark.parametrize(("mount", "created"), [("/", False), ("", False), ("/mnt", True)])
def test_a_repository_is_created_only_in_a_directory_that_is_mounted(host: Host, mount: str, created: bool) -> None:
    (host.store / "config").unlink()
    host.settings(TURN="0")
    (host.root / "backup/repository").write_text("/mnt/backups")
    host.program(host.root / "path/findmnt", f"#!/bin/bash\n[[ -e ${{@: -1}} ]] && echo '{mount}'\n")
    done = host.run("check")
    assert (host.store / "config").exists() == created
    assert ("/mnt/backups is not on a mounted file system" in done.stderr) != created


@pytest.mark.parametrize(
    ("repository", "login"),
    [
        ("sftp:backup@b.example:/b", "-p 22 backup@b.example -s sftp"),
        ("sftp://backup@b.example:2222//b", "-p 2222 backup@b.example -s sftp"),
        ("sftp://backup@[2001:db8::1]:2222//b", "-p 2222 backup@2001:db8::1 -s sftp"),
    ],
)
def test_ssh_gets_the_login_of_the_store_and_never_asks(host: Host, repository: str, login: str) -> None:
    (host.root / "backup/repository").write_text(repository)
    assert host.run("list").returncode == 0
    [call] = host.calls("snapshots")
    assert login in call
    assert "-o BatchMode=yes" in call


def before_each_call(host: Host, commands: str) -> None:
    """Lets the stand-in for restic run these commands in the store first."""
    no_output = '[[ "$*" != *" list "* && "$*" != */drill.json ]] || exit 0'
    host.program(host.root / "backup/restic", RESTIC.replace("case ", f"{no_output}\n{commands}\ncase ", 1))


@pytest.mark.parametrize(
    "fault",
    ["echo 'Fatal: dial tcp: connection refused' | tee error >&2; exit 1", "exit 124"],
    ids=["the store stops", "the time is up"],
)
def test_a_repair_that_has_not_read_the_whole_store_fails(host: Host, fault: str) -> None:
    host.has(stored(1, HOUR))
    before_each_call(host, "")
    assert host.run("repair").stdout == "the store contains the data of all backups\n"
    assert len(host.calls("--read-data")) == 1
    before_each_call(host, f'if [[ "$*" == *--read-data* ]]; then {fault}; fi')
    done = host.run("repair")
    assert (done.returncode, done.stdout) == (1, "")
    assert "not all backups are known to be whole" in done.stderr


@pytest.mark.parametrize("is_damaged", [False, True])
def test_one_failed_request_is_no_reason_to_delete_a_backup(host: Host, is_damaged: bool) -> None:
    host.has(stored(1, HOUR))
    fails = "true" if is_damaged else '[[ "$(grep -c " stats " calls)" == 1 ]]'
    before_each_call(host, f'if [[ "$*" == *" stats "* ]] && {fails}; then exit 1; fi')
    assert ("bin/forget 00000001" in host.run("repair").stderr) == is_damaged


@pytest.mark.parametrize("is_up", [True, False])
def test_a_later_member_creates_a_repository_in_a_directory_only_if_the_earlier_ones_are_down(
    host: Host, is_up: bool
) -> None:
    """Otherwise, a host that lacks the mount of the share would get a repository of its own."""
    (host.store / "config").unlink()
    with socket.socket() as earlier:
        earlier.bind(("127.0.0.1", 0))
        if is_up:
            earlier.listen()
        host.settings(TURN="1", EARLIER=f"127.0.0.1/{earlier.getsockname()[1]}")
        assert host.run("check").returncode == is_up
    assert bool(host.calls("init")) != is_up
