"""The command and the output `etcdctl` pass their arguments on, and find a binary or say what to install."""

import hashlib
import io
import json
import os
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest

from etcd_cluster.etcd.members import Member
from etcd_cluster.workflows.etcdctl.one_member import most_current_member, needs_one_member
from tests.cli.calls import PROJECT, options_of

pytestmark = pytest.mark.slow
ECHO = '#!/bin/sh\necho "{} $* proxy=$https_proxy"\n'


def write_program(path: Path, text: str) -> None:
    path.parent.mkdir(exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)


def configure_release(folder: Path, etcdctl: str, sha256: str = "") -> None:
    """An archive with this etcdctl, and a pulumi that prints a configuration with it."""
    with tarfile.open(folder / "etcd.tar.gz", "w:gz") as archive:
        entry = tarfile.TarInfo("etcd-v3.6.18-linux-amd64/etcdctl")
        entry.size, entry.mode = len(etcdctl), 0o755
        archive.addfile(entry, io.BytesIO(etcdctl.encode()))
    sha256 = sha256 or hashlib.sha256((folder / "etcd.tar.gz").read_bytes()).hexdigest()
    release = {"version": "3.6.18", "archive": "etcd.tar.gz", "sha256": sha256}
    (folder / "config.json").write_text(json.dumps({"etcd-cluster:release": {"value": json.dumps(release)}}))
    write_program(folder / "bin/pulumi", f"#!/bin/sh\n{shutil.which('cat')} config.json\n")


def run_output(folder: Path) -> subprocess.CompletedProcess[str]:
    argv = [sys.executable, "-m", "etcd_cluster.operations", "run-etcdctl", "prod", "--endpoints=a", "get", "-h"]
    variables = {"PATH": str(folder / "bin"), "PYTHONPATH": str(PROJECT), "https_proxy": "http://127.0.0.1:9"}
    return subprocess.run(argv, cwd=folder, env=os.environ | variables, capture_output=True, text=True)


def test_the_etcdctl_of_the_release_is_unpacked_once_and_gets_all_arguments_but_no_proxy(tmp_path: Path) -> None:
    configure_release(tmp_path, ECHO.format("release"))
    assert run_output(tmp_path).stdout == "release --endpoints=a get -h proxy=\n"
    (tmp_path / "etcd.tar.gz").unlink()
    assert run_output(tmp_path).stdout.startswith("release ")
    write_program(tmp_path / "bin/etcdctl", ECHO.format("installed"))
    assert run_output(tmp_path).stdout.startswith("installed ")


@pytest.mark.parametrize(
    ("etcdctl", "sha256", "reason"),
    [("for another system", "", "does not run on this machine"), (ECHO, "a" * 64, "does not match its checksum")],
)
def test_without_a_usable_etcdctl_it_says_what_to_install(tmp_path: Path, etcdctl, sha256, reason) -> None:
    configure_release(tmp_path, etcdctl, sha256)
    done = run_output(tmp_path)
    assert (done.returncode, done.stdout) == (1, "")
    assert reason in done.stderr
    assert "Install etcdctl on this machine" in done.stderr
    assert list((tmp_path / ".cache/etcdctl").iterdir()) == []


def test_an_etcdctl_for_another_system_on_path_is_reported(tmp_path: Path) -> None:
    write_program(tmp_path / "bin/etcdctl", "for another system")
    done = run_output(tmp_path)
    assert done.returncode == 1
    assert "bin/etcdctl cannot start: Exec format error" in done.stderr


@pytest.mark.parametrize(
    ("typed", "cluster", "passed"),
    [
        ("--stack prod get a", "", "get a"),
        ("get a --stack prod --prefix", "", "get a --prefix"),
        ("-w table member list --stack=prod", "", "-w table member list"),
        ("--cluster events endpoint health --cluster --stack prod", "events", "endpoint health --cluster"),
        ("--stack prod get --help", "", "get --help"),
        ("--stack prod -- --help", "", "--help"),
        ("--stack prod put -- --stack --json", "", "put -- --stack --json"),
    ],
)
def test_own_options_are_separated_from_those_of_etcdctl(typed: str, cluster: str, passed: str) -> None:
    options = options_of("etcdctl", *typed.split())
    assert (options.stack, options.cluster, options.arguments) == ("prod", cluster, passed.split())


@pytest.mark.parametrize(
    "typed",
    [
        "defrag",
        "def",
        "defrag --cluster",
        "--debug defrag",
        "-w json --command-timeout 1s --hex=true defrag",
        "snapshot save a.db",
        "snap -wjson --user a sa a.db",
        "check perf --auto-defrag",
        "check datascale --auto-defrag=true",
    ],
)
def test_a_command_that_blocks_members_or_saves_a_snapshot_gets_one_member(typed: str) -> None:
    assert needs_one_member(typed.split())


@pytest.mark.parametrize(
    "typed",
    [
        "",
        "del a",
        "get defrag",
        "--user defrag get a",
        "put -- a --auto-defrag",
        "snapshot",
        "snapshot status a.db",
        "check perf",
        "move-leader 1",
        "endpoint status",
        "help defrag",
    ],
)
def test_other_commands_get_all_members(typed: str) -> None:
    assert not needs_one_member(typed.split())


def test_the_member_with_the_newest_data_is_chosen() -> None:
    down, behind, current = members = [Member(name=f"m{number}", address=f"192.0.2.{number}") for number in (1, 2, 3)]
    indexes = {behind.endpoint: 7, current.endpoint: 9}
    statuses = [{"Endpoint": url, "Status": {"raftIndex": index}} for url, index in indexes.items()]
    assert most_current_member(members, json.dumps(statuses).encode()) == current
    assert {most_current_member(members, nothing) for nothing in (b"", b"null")} == {down}


def test_a_script_must_name_the_stack(capsys: pytest.CaptureFixture) -> None:
    with pytest.raises(SystemExit, match="2"):
        options_of("etcdctl", "del", "a")
    assert "required: --stack" in capsys.readouterr().err
