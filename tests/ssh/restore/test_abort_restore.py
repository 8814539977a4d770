"""The scripts that begin a restore and give it up, killed before each command that changes a file."""

import itertools
import json
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.helpers.bounds import KILL_STEP
from tests.helpers.directory import CLUSTER_FILES, Place

pytestmark = pytest.mark.slow

# Stands in for a program, and kills the script at the call with the number in the file `calls`. The files of the
# firewall and of a file set are simply written again, so they do not count.
KILLER = """#!/bin/bash
[[ "$*" =~ /(firewall|endpoints|hosts|nftables|etcd-firewall|revisions/) ]] && exec "/usr/bin/${0##*/}" "$@"
calls=$(($(<"${0%/*}/calls") - 1))
echo "$calls" >"${0%/*}/calls"
((calls)) || { kill -KILL "$PPID"; exit 1; }
exec "/usr/bin/${0##*/}" "$@"
"""
SYSTEMCTL = """#!/bin/bash
case "$*" in
  *is-active*) exit 3 ;;
  *UnitFileState*) printf 'UnitFileState=enabled\\nActiveState=active\\n' ;;
  *LoadState*) echo loaded ;;
  start*etcd.service) touch "${0%/*}/started" ;;
esac
"""
CLOSED = CLUSTER_FILES | {"FIREWALL": "closed", "ENDPOINTS": "fewer", "HOSTS_BLOCK": ""}
REVISION = {"REVISION": "two", "RELEASE": "1", "SETTINGS": "s2", "CREDENTIALS": "c", "RESTART": "r"}
REPLACE = {"TOKEN": "t2", "INITIAL": "initial: restored", "IDENTITY": json.dumps({"token": "t2"})} | REVISION


class Member(Place):
    """A host with a member, and a restore that is prepared beside it."""

    def __init__(self, path: Path, *, data: bool = True) -> None:
        path.mkdir()
        super().__init__(path)
        self.settings("s1")
        self.settings("s2")
        self.bootstrap("one", "s1")
        self.run("mark_last_good", REVISION="one")
        self.upload("identity.json", json.dumps({"token": "t1"}))
        if data:
            self.upload("data/member/wal/0.wal", "previous")
        self.before = self.files()
        self.upload("restore/prepared.json", json.dumps({"token": "t2"}))
        self.upload("data/restored-t2/member/wal/0.wal", "restored")
        programs = {"systemctl": SYSTEMCTL, "sync": "#!/bin/sh\n", "mv": KILLER, "rm": KILLER}
        for name, text in programs.items():
            (self.bin / name).write_text(text)
            (self.bin / name).chmod(0o755)
        self.kill_at(0)

    def kill_at(self, call: int) -> None:
        (self.bin / "calls").write_text(str(call))

    @property
    def was_killed(self) -> bool:
        return (self.bin / "calls").read_text().strip() == "0"

    def files(self) -> dict[str, str]:
        names = ["identity.json", "initial.yml", "cfg/etcd.yml", "firewall.nft", "endpoints"]
        data = [path for path in (self.root / "data").rglob("*") if path.is_file()]
        texts = {str(path): path.read_text() for path in (self.hosts, *data, *(self.root / name for name in names))}
        return texts | {name: str((self.root / name).readlink()) for name in ("current", "proved")}

    def restore(self) -> Iterator[subprocess.CompletedProcess[str]]:
        yield self.run("begin_restore", **CLOSED)
        yield self.run("replace_data", **REPLACE)
        yield self.run("mark_last_good", REVISION="two")

    def abort(self) -> Iterator[subprocess.CompletedProcess[str]]:
        if (self.root / "restore/begun.json").exists():
            yield self.run("begin_abort", TOKEN="t2")
            yield self.run("return_previous_data", TOKEN="t2")
            yield self.run("finish_abort", **CLOSED)


def succeeds(scripts: Iterator[subprocess.CompletedProcess[str]]) -> bool:
    """Runs the scripts until one fails."""
    return all(done.returncode == 0 for done in scripts)


@pytest.mark.parametrize("data", [True, False])
def test_a_restore_that_was_killed_anywhere_is_given_up(tmp_path: Path, data: bool) -> None:
    for call in itertools.count(1, KILL_STEP):
        member = Member(tmp_path / str(call), data=data)
        member.kill_at(call)
        if succeeds(member.restore()):
            break
        assert member.was_killed
        member.kill_at(0)
        assert succeeds(member.abort())
        member.run("abandon_restore")
        assert member.files() == member.before
    assert call > 5


def test_giving_up_is_killed_anywhere_and_goes_on(tmp_path: Path) -> None:
    for call in itertools.count(1, KILL_STEP):
        member = Member(tmp_path / str(call))
        assert succeeds(member.restore())
        member.kill_at(call)
        if succeeds(member.abort()):
            break
        assert member.was_killed
        member.kill_at(0)
        assert succeeds(member.abort())
        assert member.files() == member.before
        assert (member.bin / "started").exists()
    assert call > 5


def test_restored_data_never_get_the_previous_identity(tmp_path: Path) -> None:
    member = Member(tmp_path / "host")
    assert succeeds(member.restore())
    shutil.rmtree(member.root / "data/before-t2")
    assert succeeds(member.abort())
    assert not (member.root / "data/member").exists()


def test_a_host_either_finishes_a_restore_or_gives_it_up(tmp_path: Path) -> None:
    finishing, aborting = Member(tmp_path / "finishing"), Member(tmp_path / "aborting")
    assert succeeds(finishing.restore())
    assert succeeds(aborting.restore())
    assert finishing.run("commit_restore").returncode == next(aborting.abort()).returncode == 0
    assert aborting.run("commit_restore").returncode == next(finishing.abort()).returncode == 65


def test_the_previous_firewall_is_readable_while_the_client_port_is_closed(place: Place) -> None:
    assert place.run("previous_firewall").stdout == ""
    place.upload("firewall.nft", "open")
    assert place.run("previous_firewall").stdout == "open"
    for file, text in {
        "restore/begun.json": "{}",
        "restore/undo/firewall.nft": "open",
        "firewall.nft": "closed",
    }.items():
        place.upload(file, text)
    assert place.run("previous_firewall").stdout == "open"
