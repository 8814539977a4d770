"""The check scripts, with a fake etcdctl."""

import subprocess
from pathlib import Path

import pytest

from etcd_cluster.etcd.files import settings_files
from etcd_cluster.etcd.versions import Version
from tests.etcd.cases import TYPICAL

TABLE = """\
+------------------------+------+---------+-----------------+--------+-----------+
|        ENDPOINT        |  ID  | VERSION | STORAGE VERSION | ERRORS | IS LEADER |
+------------------------+------+---------+-----------------+--------+-----------+
| https://192.0.2.1:2379 | ef4c |  3.6.16 |           3.6.0 |        |     false |
+------------------------+------+---------+-----------------+--------+-----------+
"""


@pytest.fixture
def root(tmp_path: Path) -> Path:
    """The files of /opt/etcd that the scripts need."""
    (tmp_path / "ssl").mkdir()
    (tmp_path / "ssl/tools.key").touch()
    (tmp_path / "endpoints").write_text("https://192.0.2.1:2379\n")
    (tmp_path / "current/bin").mkdir(parents=True)
    (tmp_path / "current/settings/check").mkdir(parents=True)
    (tmp_path / "check").symlink_to("current/settings/check")
    for name, text in settings_files(*TYPICAL, Version.parse("3.6.16")).items():
        (tmp_path / "current/settings" / name).write_text(text)
        (tmp_path / "current/settings" / name).chmod(0o755)
    return tmp_path


def etcdctl(root: Path, script: str) -> None:
    for name in ("etcdctl", "etcdutl"):
        (root / "current/bin" / name).write_text(f"#!/bin/bash\n{script}\n")
        (root / "current/bin" / name).chmod(0o755)


def saved(root: Path, tmp_path: Path, snapshot: bytes) -> None:
    """`etcdctl snapshot save` writes this snapshot."""
    (tmp_path / "given").write_bytes(snapshot)
    script = f"""*save*) echo '{{"level":"info"}}' >&2; cp {tmp_path}/given {tmp_path}/s.db ;;"""
    etcdctl(root, f"""case "$*" in {script} *) echo 'of the snapshot' ;; esac""")


def check(root: Path, name: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    environment = {"PATH": f"{root}/path:/usr/bin:/bin", "ETCD_ROOT": str(root)}
    return subprocess.run([root / "check" / name, *arguments], env=environment, capture_output=True, text=True)


def test_status_shows_only_columns_that_fit_into_a_terminal_and_fails_if_a_member_is_unreachable(root: Path) -> None:
    etcdctl(root, f"cat <<'END'\n{TABLE}END\nexit 1")
    done = check(root, "status")
    assert done.returncode == 1
    assert done.stdout.splitlines() == [
        "+------------------------+---------+--------+-----------+",
        "|        ENDPOINT        | VERSION | ERRORS | IS LEADER |",
        "+------------------------+---------+--------+-----------+",
        "| https://192.0.2.1:2379 |  3.6.16 |        |     false |",
        "+------------------------+---------+--------+-----------+",
    ]


COMPACTED = """\
case "$*" in
  get*) echo '"Revision" : 16' ;;
  *" compaction --physical 16") echo "$ANSWER" >&2; exit "$CODE" ;;
  *) exit 9 ;;
esac"""


def test_compact_removes_all_old_revisions_and_names_the_next_commands(root: Path) -> None:
    etcdctl(root, COMPACTED.replace("$CODE", "0"))
    done = check(root, "compact")
    assert (done.returncode, done.stderr) == (0, "")
    assert done.stdout.startswith("Revision 16 is compacted.")
    assert f"{root}/check/defrag on the host of each member" in done.stdout
    assert "'pulumi up'" in done.stdout


def test_a_second_compact_is_harmless_but_any_other_error_is_reported(root: Path) -> None:
    answers = {"Error: etcdserver: mvcc: required revision has been compacted": 0, "Error: permission denied": 1}
    for answer, code in answers.items():
        etcdctl(root, COMPACTED.replace("$CODE", "1").replace("$ANSWER", answer))
        done = check(root, "compact")
        assert done.returncode == code
        assert done.stderr == (f"{answer}\ncompact: the database was not compacted\n" if code else "")


def test_snapshot_does_not_write_through_a_link_beside_its_file(root: Path) -> None:
    other = root / "other"
    other.write_text("of another program")
    (root / "s.db.part").symlink_to(other)
    etcdctl(root, 'echo data >"${@: -1}.part"; exit 1')  # as etcdctl, which renames this file at the end
    check(root, "snapshot", f"{root}/s.db")
    assert other.read_text() == "of another program"


def test_defrag_syncs_the_directory_of_the_new_database(root: Path) -> None:
    (root / "data/member/snap").mkdir(parents=True)
    (root / "path").mkdir()
    (root / "path/sync").write_text(f'#!/bin/bash\n[ "$1" != --version ] || exit 0\necho "sync $*" >>{root}/log\n')
    (root / "path/sync").chmod(0o755)
    etcdctl(root, f'[[ "$*" != *defrag ]] || echo defrag >>{root}/log')
    assert check(root, "defrag").returncode == 0
    assert (root / "log").read_text().splitlines() == ["defrag", f"sync {root}/data/member/snap"]
