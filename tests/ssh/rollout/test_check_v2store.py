"""The script that looks for v2 data before an upgrade to etcd 3.6."""

import subprocess
from collections.abc import Iterator

import pytest

from tests.helpers.directory import Place

FILES = ("wal/0000000000000000-0000000000000000.wal", "snap/0000000000000002-00000000000186a1.snap")
# Behaves like etcdutl: it deletes the files of a defragmentation and renames raft snapshots that it cannot read.
TIDIES = """
cd "${@: -1}/member"
find . -type f | sort
rm -f snap/db.tmp*
for file in snap/*.snap; do mv "$file" "$file.broken"; done
"""


@pytest.fixture
def member(place: Place) -> Iterator[Place]:
    """A host with a running member, where systemd-run only runs the command."""
    for name in (*FILES, "snap/db", "snap/db.tmp1"):
        place.upload(f"data/member/{name}", name)
    (place.bin / "systemd-run").write_text('#!/bin/bash\nuntil [[ "$1" == /* ]]; do shift; done\nexec "$@"\n')
    (place.bin / "systemd-run").chmod(0o755)
    place.upload("running/bin/etcdutl", "")
    with subprocess.Popen(["sleep", "60"], cwd=place.root / "running") as process:
        place.main.write_text(str(process.pid))
        yield place
        process.kill()


def checked(member: Place, etcdutl: str) -> subprocess.CompletedProcess[str]:
    member.upload("running/bin/etcdutl", f"#!/bin/bash\n{etcdutl}\n")
    (member.root / "running/bin/etcdutl").chmod(0o755)
    return member.run("check_v2store")


def test_the_check_reads_only_the_raft_log_and_changes_nothing_of_the_running_member(member: Place) -> None:
    done = checked(member, f"{{ {TIDIES} }} >{member.root}/seen")
    assert (done.returncode, done.stderr) == (0, "")
    assert (member.root / "seen").read_text().split() == sorted(f"./{name}" for name in FILES)
    left = {str(path.relative_to(member.root / "data/member")) for path in (member.root / "data").rglob("*/*/*")}
    assert left == {*FILES, "snap/db", "snap/db.tmp1"}


def test_v2_data_are_told_apart_from_a_killed_and_from_a_failed_check(member: Place) -> None:
    for etcdutl, code, message in (
        ("echo started; echo 'Error: detected custom content in v2store' >&2; exit 1", 67, "Error: detected custom"),
        ("kill -KILL $$", 66, "was killed, because it needed more than"),
        ("echo 'Error: failed to read WAL' >&2; exit 1", 66, "the check for v2 data failed: Error: failed to read"),
    ):
        done = checked(member, etcdutl)
        assert done.returncode == code
        assert message in done.stderr
        assert not list((member.root / "data").glob("left-*"))
