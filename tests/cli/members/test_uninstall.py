"""`vacate` uninstalls etcd from a host, and changes nothing else."""

import asyncio
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.common.lines import values_by_word
from etcd_cluster.shell import library
from etcd_cluster.ssh.dial import OTHER_HOST_KEY
from etcd_cluster.ssh.script import CHANGED, Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.uninstall import failed_parts_warnings
from etcd_cluster.workflows.members.vacate import uninstall_etcd
from tests.helpers.desired_states import desired
from tests.helpers.directory import CLUSTER_FILES, Place
from tests.helpers.wrapping import one_line

WRITE = Path(__file__).parents[3] / "etcd_cluster/etcd/textfile/write"
DIGEST = "0123456789abcdef"
TOKEN = "c-stamp-restored-20260101T000000Z-0c5e1f2a"
OURS = "# Put here by etcd-cluster; and so on\n[Service]\n"


@pytest.fixture
def place(tmp_path: object) -> Place:
    made = Place(tmp_path)  # type: ignore[arg-type]
    made.settings("s")
    made.upload("settings/s/etcd.service", OURS)
    for store in ("releases/1", "settings/s", "credentials/c"):
        made.upload(f"{store}/.sums", "x")
    assert made.run("bootstrap", **REVISION, **CLUSTER_FILES | {"FIREWALL_SERVICE": OURS}).returncode == 0
    made.upload("data/member/wal/0.wal", "x")
    made.upload("backup/bin/check", "x")
    for unit in ("etcd-backup.service", "etcd-backup.timer"):
        (made.root.parent / unit).write_text(OURS)
    (made.root / "proved").symlink_to(f"revisions/{DIGEST}")
    (made.root / "data/.keep").unlink()
    return made


REVISION = {
    "REVISION": DIGEST,
    "SETTINGS": "s",
    "CREDENTIALS": "c",
    "RELEASE": "1",
    "RESTART": "r",
    "INITIAL": 'initial-cluster-token: "c-stamp-1"',
}


def test_only_archived_data_stay(place: Place) -> None:
    done = place.run("uninstall", DATA="keep", TOKEN_PREFIX="")
    assert (done.returncode, done.stderr) == (0, "")
    assert [path.name for path in place.root.iterdir()] == ["data"]
    [kept] = (place.root / "data").glob("left-*/wal/0.wal")
    assert kept.read_text() == "x"
    assert place.hosts.read_text() == "127.0.0.1 localhost\n"
    assert sorted(path.name for path in place.root.parent.iterdir()) == ["bin", "hosts", "lock", "opt"]
    asked = (place.bin / "systemctl.log").read_text()
    assert "disable --now --quiet etcd.service" in asked
    assert "disable --now --quiet etcd-firewall.service" in asked
    assert "disable --now --quiet etcd-backup.timer" in asked


def test_the_metrics_for_node_exporter_are_deleted(place: Place) -> None:
    metrics = place.bin / "etcd-cluster.prom"
    for path in (metrics, place.bin / "node.prom", place.root.parent / "etcd-metrics.timer"):
        path.write_text(OURS)
    place.upload("textfile/settings", f"DIRECTORY={place.bin}\n")
    place.upload("textfile/write", library.program_text(WRITE))
    (place.root / "textfile/write").chmod(0o755)
    assert place.run("uninstall", DATA="delete", TOKEN_PREFIX="").stderr == ""
    assert not place.root.exists()
    assert [path.name for path in place.bin.glob("*.prom")] == ["node.prom"]
    assert not (place.root.parent / "etcd-metrics.timer").exists()


def test_an_incomplete_upload_is_deleted(place: Place) -> None:
    home = place.bin / "home"
    home.mkdir()
    (home / ".etcd-cluster-3.6.16-0c5e1f2a.archive").write_text("x")
    (home / ".profile").write_text("theirs")
    assert place.run("uninstall", DATA="keep", TOKEN_PREFIX="").stderr == ""
    assert [path.name for path in home.iterdir()] == [".profile"]


def test_nothing_stays_if_the_data_are_deleted_too(place: Place) -> None:
    place.upload("data/left-20260101T000000Z/wal/0.wal", "x")
    place.upload("snapshots/before-etcd-3.6.db", "x")
    assert place.run("uninstall", DATA="delete", TOKEN_PREFIX="").returncode == 0
    assert not place.root.exists()


@pytest.mark.parametrize("data", ["keep", "delete"])
def test_the_copies_of_a_restore_are_deleted_and_the_data_before_it_are_archived_data(place: Place, data: str) -> None:
    for name in ("restore/etcd.db", f"data/restored-{TOKEN}/member/x", f"data/restored-{TOKEN}.new/x", "data/rescue/x"):
        place.upload(name, "a copy")
    place.upload(f"data/before-{TOKEN}/wal/0.wal", "x")
    place.upload("snapshots/rescued.db", "x")
    assert place.run("uninstall", DATA=data, TOKEN_PREFIX="").stderr == ""
    if data == "delete":
        assert not place.root.exists()
        return
    assert sorted(path.name for path in place.root.iterdir()) == ["data", "snapshots"]
    assert sorted(path.name.partition("-")[0] for path in (place.root / "data").iterdir()) == ["before", "left"]


def test_archived_data_can_be_deleted_too(place: Place) -> None:
    place.run("archive_data")
    assert place.run("uninstall", DATA="delete", TOKEN_PREFIX="").returncode == 0
    assert not place.root.exists()


def test_a_second_run_changes_nothing(place: Place) -> None:
    place.run("uninstall", DATA="keep", TOKEN_PREFIX="")
    assert place.run("uninstall", DATA="keep", TOKEN_PREFIX="").stderr == ""
    assert len(list((place.root / "data").iterdir())) == 1


@pytest.mark.parametrize("has_identity", [True, False], ids=["a member", "a member before its first health check"])
def test_a_member_of_a_cluster_that_stays_is_uninstalled_only_after_it_has_left(place: Place, has_identity) -> None:
    if has_identity:
        place.upload("identity.json", "{}")
    files = sorted(place.root.parent.rglob("*"))

    refused = place.run("uninstall", DATA="delete", TOKEN_PREFIX="", KEEPS_MEMBER="yes")

    assert (refused.returncode, "has not left" in refused.stderr) == (CHANGED, True)
    assert sorted(place.root.parent.rglob("*")) == files
    assert place.run("archive_data").returncode == 0
    assert place.run("uninstall", DATA="delete", TOKEN_PREFIX="", KEEPS_MEMBER="yes").returncode == 0
    assert not place.root.exists()


def test_a_host_of_another_stack_is_not_changed(place: Place) -> None:
    done = place.run("uninstall", DATA="delete", TOKEN_PREFIX="c-other")
    assert (done.returncode, done.stdout) == (0, "foreign\n")
    assert (place.root / "data/member/wal/0.wal").exists()
    assert place.run("uninstall", DATA="delete", TOKEN_PREFIX="c-stamp").stdout == ""
    assert not place.root.exists()


def test_a_host_whose_member_was_renamed_is_not_changed(place: Place) -> None:
    place.upload(f"revisions/{DIGEST}/cfg/etcd.yml", 'name: "m1"\ndata-dir: "/opt/etcd/data"\n')
    done = place.run("uninstall", DATA="delete", TOKEN_PREFIX="c-stamp", MEMBER="a")
    assert (done.returncode, done.stdout) == (0, "m1\n")
    assert (place.root / "data/member/wal/0.wal").exists()
    assert "disable" not in (place.bin / "systemctl.log").read_text()
    assert place.run("uninstall", DATA="delete", TOKEN_PREFIX="c-stamp", MEMBER="m1").stdout == ""
    assert not place.root.exists()


def test_files_of_other_programs_stay(tmp_path: object) -> None:
    place = Place(tmp_path)  # type: ignore[arg-type]
    place.upload("data/member/wal/0.wal", "theirs")
    place.upload("ssl/ca.crt", "theirs")
    place.upload("backup/monday.db", "theirs")
    place.upload("restore/monday.db", "theirs")
    unit, wrapper = place.root.parent / "etcd.service", place.root.parent / "etcdctl"
    for path in (unit, wrapper):
        path.write_text("theirs")
    assert place.run("uninstall", DATA="delete", TOKEN_PREFIX="").stderr == ""
    assert unit.read_text() == wrapper.read_text() == (place.root / "ssl/ca.crt").read_text() == "theirs"
    assert (place.root / "data/member/wal/0.wal").exists()
    assert (place.root / "backup/monday.db").exists()
    assert (place.root / "restore/monday.db").exists()
    assert "disable" not in (place.bin / "systemctl.log").read_text()


@pytest.mark.parametrize(
    "theirs",
    [
        "releases/v3.5.9/etcd",
        "releases/3.5.9-20240101/etcd",
        "releases/etcd.tar.gz",
        "settings/etcd.yml",
        "credentials/server.key",
        "revisions/2024/etcd.yml",
        "snapshots/monday.db",
        "snapshots/before-migration.db",
        "data/restored-monday/member/snap/db",
        "data/before-upgrade/snap/db",
        "data/left-over/snap/db",
    ],
)
def test_only_our_own_files_leave_a_shared_directory(place: Place, theirs: str) -> None:
    place.upload(theirs, "theirs")
    place.upload(f"credentials/{DIGEST}-former.new/server.key", "of an interrupted run")
    place.upload("credentials/.incoming.AbCdEf/server.key", "of an interrupted run")
    place.upload(".incoming.AbCdEf/password", "of the backups, from an interrupted run")
    place.upload("snapshots/before-adoption.db", "x")
    done = place.run("uninstall", DATA="delete", TOKEN_PREFIX="")
    assert (done.stdout, done.stderr) == ("", "")
    assert [path for path in place.root.rglob("*") if not path.is_dir()] == [place.root / theirs]


@pytest.mark.parametrize("link", ["cfg", "ssl", "check", "current", "proved"])
def test_a_link_of_an_etcd_that_was_given_back_stays(place: Place, link: str) -> None:
    (place.root / link).unlink()
    (place.root / link).symlink_to(place.bin)
    assert place.run("uninstall", DATA="delete", TOKEN_PREFIX="").stderr == ""
    assert [path.name for path in place.root.iterdir()] == [link]


def test_an_administrators_link_to_another_etcdctl_stays(place: Place) -> None:
    link = Path(place.values["WRAPPER"])
    link.unlink()
    link.symlink_to(place.root / "bin/etcdctl")
    assert place.run("uninstall", DATA="keep", TOKEN_PREFIX="").stderr == ""
    assert link.is_symlink()


def test_a_data_volume_that_is_not_mounted_is_reported(place: Place, capsys: pytest.CaptureFixture[str]) -> None:
    for name, text in {"findmnt": "true", "mountpoint": "false"}.items():
        (place.bin / name).write_text(f"#!/bin/sh\n{text}\n")
        (place.bin / name).chmod(0o755)
    printed = place.run("uninstall", DATA="delete", TOKEN_PREFIX="").stdout

    class Uninstalled(Answer):
        async def run(self, *_: object, **__: object) -> str:
            return printed

    asyncio.run(uninstall_etcd("m1", desired(1), Uninstalled(None)))
    assert f"neither archived nor deleted, because {place.root}/data is not mounted" in one_line(
        capsys.readouterr().err
    )


def warnings_after(place: Place, program: str, argument: str) -> str:
    """The warnings of an uninstall in which this program fails for this argument."""
    real = "true" if program == "systemctl" else f"/bin/{program}"
    refuse = f'[[ "$*" != *"{argument}"* ]] || {{ echo Read-only file system >&2; exit 1; }}'
    (place.bin / program).write_text(f'#!/bin/bash\n{refuse}\nexec {real} "$@"\n')
    (place.bin / program).chmod(0o755)
    failures = values_by_word(place.run("uninstall", DATA="keep", TOKEN_PREFIX="").stdout)["failed"]
    return "\n".join(failed_parts_warnings("m1", failures, desired(1)))


@pytest.mark.parametrize(
    ("program", "argument", "message"),
    [
        ("rm", "/etcdctl", "remove the link /usr/local/bin/etcdctl by hand"),
        ("mv", "/hosts.new", "remove the etcd-cluster block in /etc/hosts by hand"),
        ("systemctl", "etcd-backup.timer", "remove the timers"),
        ("systemctl", "daemon-reload", "etcd-firewall.service"),
    ],
)
def test_a_failed_part_is_named_and_all_others_are_done(
    place: Place, program: str, argument: str, message: str
) -> None:
    assert message in warnings_after(place, program, argument)
    assert [path.name for path in place.root.iterdir()] == ["data"]


@pytest.mark.parametrize(("program", "argument"), [("systemctl", "etcd.service"), ("mv", "/data/member")])
def test_data_that_cannot_be_archived_stay_usable_but_no_key_stays(place: Place, program: str, argument: str) -> None:
    assert "Read-only file system. The private keys of m1 were deleted" in warnings_after(place, program, argument)
    names = ("credentials", "backup", "data/member", "initial.yml")
    assert [name for name in names if (place.root / name).exists()] == ["data/member", "initial.yml"]


def test_keys_that_cannot_be_deleted_are_named(place: Place) -> None:
    assert "The private keys of m1 are still on the host" in warnings_after(place, "rm", "/credentials")


def test_a_member_is_installed_without_the_link_to_etcdctl(tmp_path: Path) -> None:
    place = Place(tmp_path)
    place.settings("s")
    place.values["WRAPPER"] = str(tmp_path / "missing/etcdctl")
    assert place.bootstrap("one", "s").returncode == 0
    assert (place.root / "current").exists()


class Answer:
    """A host on which every script raises this error."""

    names = ("m1",)

    def __init__(self, error: Exception) -> None:
        self.error = error

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:  # noqa: ARG002
        raise self.error

    async def sleep(self, seconds: float) -> None:  # noqa: ARG002
        raise AssertionError

    def clock(self) -> float:
        return 0


def failing(error: Exception, wanted: Desired | None = None) -> None:
    asyncio.run(uninstall_etcd("m1", wanted or desired(1), Answer(error)))


def test_an_unreachable_host_causes_a_warning_with_the_remaining_files(capsys: pytest.CaptureFixture[str]) -> None:
    failing(UnreachableError("m1", "no route to host"))
    said = capsys.readouterr().err
    assert "no route to host\netcd was not uninstalled from this host, which still has the keys of m1" in said
    assert "systemctl disable --now etcd" in said


def test_the_advice_for_an_unreachable_host_keeps_its_data_and_stops_its_timers(capsys) -> None:
    failing(UnreachableError("m1", "no route to host"))
    said = capsys.readouterr().err
    assert "etcd-*.timer" in said
    assert said.index("Move /opt/etcd/data and /opt/etcd/snapshots to a safe place") < said.index(". Delete ")


def test_a_reinstalled_host_gets_no_advice_that_would_delete_its_new_member(capsys) -> None:
    failing(UnreachableError("m1", OTHER_HOST_KEY, has_other_host_key=True))
    said = capsys.readouterr().err
    assert "has another SSH host key now" in said
    assert not [word for word in ("systemctl", "delete", "/opt/etcd") if word in said]


def test_a_rejected_login_or_a_failed_script_is_an_error() -> None:
    with pytest.raises(UnreachableError, match=r"Correct the user and the SSH key in the configuration"):
        failing(UnreachableError("m1", "the host rejects the SSH user or key", refused=True))
    with pytest.raises(ScriptError):
        failing(ScriptError("m1", "uninstall", 75, "another run changes this host"))


def test_the_data_of_a_previous_cluster_stays_on_a_host_that_never_had_a_member_of_this_one(tmp_path: Path) -> None:
    place = Place(tmp_path)
    place.settings("s")  # the run was stopped after the installation, and its edit is reverted
    theirs = ["data/left-20260101T000000Z/snap/db", f"data/before-{TOKEN}/snap/db"]
    for path in theirs:
        place.upload(path, "the only copy")
    done = place.run("uninstall", DATA="delete", TOKEN_PREFIX="c-other")
    assert (done.stdout, done.stderr) == (f"kept {place.root}/data/left-20260101T000000Z\n", "")
    assert all((place.root / path).exists() for path in theirs)
