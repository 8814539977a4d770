"""The scripts that install and remove the backups of a host, run here on a directory."""

import base64
import bz2
import hashlib
import os
import subprocess
from pathlib import Path

import pytest

from etcd_cluster.components.remote.bundle import File, pack
from etcd_cluster.components.remote.commands import script_text

OURS = "# Put here by etcd-cluster\n"
UNITS = ("etcd-backup.service", "etcd-backup.timer", "etcd-drill.service", "etcd-drill.timer")
PASSWORD = "secret"
CACHE = 'mkdir -p "$ETCD_ROOT/backup/cache"; : >"$ETCD_ROOT/backup/cache/tag"'  # restic writes it
CHECK = f'#!/bin/sh\n{CACHE}\n[ ! -e /HOST/away ] && [ "$(cat "$ETCD_ROOT/backup/password")" != wrong ]\n'
LIST = '#!/bin/sh\ngrep -Fxf "$ETCD_ROOT/backup/repository" /HOST/repositories\n'
RESTIC = b"#!/bin/sh\necho restic 0.18.0\n"


@pytest.fixture
def host(tmp_path: Path) -> Path:
    """A host with a release of etcd, and a systemctl that only logs its arguments."""
    for directory in ("bin", "etcd/releases/etcd", "units"):
        (tmp_path / directory).mkdir(parents=True)
    (tmp_path / "etcd/releases/etcd/.sums").write_text("0  .sums\n")
    (tmp_path / "bin/systemctl").write_text(f'#!/bin/sh\necho "$*" >>{tmp_path}/log\n')
    (tmp_path / "bin/systemctl").chmod(0o755)
    return tmp_path


def run(
    host: Path, script: str, arguments: list[str], stdin: str, **variables: str
) -> subprocess.CompletedProcess[str]:
    listed = '\nprintf "%s\\n" "${INSTALLED[@]}" >/opt/etcd/installed'  # as store.sh does
    whole = (script_text("release.sh", script, BINARY_SUMS="", **variables) + listed).replace(
        "/opt/etcd", f"{host}/etcd"
    )
    argv = ["bash", "-c", whole.replace("/etc/systemd/system", f"{host}/units"), "test", f"{host}/etcd/releases/etcd"]
    environment = {"PATH": f"{host}/bin:/usr/bin:/bin"}
    return subprocess.run(
        [*argv, "", "", "", *arguments], input=f"\n{stdin}", capture_output=True, text=True, env=environment
    )


def install(
    host: Path,
    password: str = PASSWORD,
    store: str = "/srv/one",
    restic: bytes = RESTIC,
    turn: int = 0,
    previous: str = "",
    **secret: str,
) -> subprocess.CompletedProcess[str]:
    upload, sha256 = host / "upload", hashlib.sha256(restic).hexdigest()
    upload.write_bytes(restic)
    scripts = {f"units/{unit}": File(content=OURS) for unit in UNITS}
    scripts["bin/check"] = File(content=CHECK.replace("/HOST", str(host)), mode="0755")
    plain = {
        "settings": File(content=f"TURN={turn}\n"),
        "repository": File(content=f"{store}\n", mode="0600"),
    }
    if previous:
        scripts["bin/list"] = File(content=LIST.replace("/HOST", str(host)), mode="0755")
        plain["former_repository"] = File(content=f"{previous}\n")
    secrets = {name: File(content=f"{one}\n", mode="0600") for name, one in {"password": password, **secret}.items()}
    return run(
        host,
        "backup.sh",
        [f"{host}/etcd/releases/restic-{sha256[:8]}", str(upload), sha256, pack(plain)],
        f"\n{base64.b64encode(pack(secrets).encode()).decode()}\n",
        SCRIPTS=pack(scripts),
    )


def files(host: Path) -> dict[str, str]:
    place = host / "etcd/backup"
    return {str(path.relative_to(place)): path.read_text() for path in place.rglob("*") if path.is_file()}


def test_all_files_are_installed_and_the_timers_are_started(host: Path) -> None:
    done = install(host, credentials="key")
    assert done.returncode == 0, done.stderr
    assert sorted(files(host)) == ["bin/check", "credentials", "password", "repository", "restic", "settings", "since"]
    assert files(host)["password"] == "secret\n"
    place = host / "etcd/backup"
    assert [path.stat().st_mode & 0o777 for path in (place, place / "credentials", place / "restic")] == [
        0o700,
        0o600,
        0o755,
    ]
    assert sorted(path.name for path in (host / "units").iterdir()) == sorted(UNITS)
    assert (host / "log").read_text() == "daemon-reload\nenable --now --quiet etcd-backup.timer etcd-drill.timer\n"
    assert not (host / "upload").exists()
    assert not list((host / "etcd").glob(".incoming*"))


def test_a_second_run_keeps_the_results_of_previous_backups_and_removes_an_old_login(host: Path) -> None:
    install(host, credentials="key")
    (host / "etcd/backup/backup.json").write_text("{}")
    assert install(host).returncode == 0
    assert sorted(files(host)) == ["backup.json", "bin/check", "password", "repository", "restic", "settings", "since"]


@pytest.mark.parametrize("lost", ["etcd/backup/bin/check", "etcd/backup/password", "units/etcd-drill.timer"])
def test_a_lost_file_is_installed_again_also_while_the_store_is_away(host: Path, lost: str) -> None:
    install(host)
    (host / "etcd/current").touch()
    (host / lost).unlink()
    (host / "away").touch()
    done = install(host)
    assert done.returncode == 0, done.stderr
    assert (host / lost).exists()


def test_only_files_that_are_installed_are_listed(host: Path) -> None:
    install(host, previous="/srv/previous")
    listed = (host / "etcd/installed").read_text().split()
    assert str(host / "units/etcd-backup.timer") in listed
    assert [file for file in listed if not Path(file).exists()] == []


def test_a_host_remembers_since_when_it_has_backups_also_from_an_earlier_release(host: Path) -> None:
    install(host)
    (host / "etcd/backup/since").unlink()
    os.utime(host / "etcd/backup/settings", (1000, 1000))
    for _ in range(2):
        install(host)
        assert (host / "etcd/backup/since").stat().st_mtime == 1000


def test_a_new_store_that_cannot_be_used_is_an_error_and_the_previous_one_stays(host: Path) -> None:
    (host / "away").touch()
    assert install(host).returncode == 1
    assert files(host) == {}
    (host / "away").unlink()
    install(host)
    assert install(host, password="wrong").returncode == 1
    (host / "away").touch()
    for changed in (
        {"password": "other"},
        {"store": "/srv/two"},
        {"credentials": "key"},
        {"proxy": "p"},
        {"options": "o"},
    ):
        done = install(host, **changed)
        assert done.returncode == 1
        assert "the backups of this host were not changed. Correct 'backup' in the configuration" in done.stderr
        assert (files(host)["password"], files(host)["repository"]) == ("secret\n", "/srv/one\n")


def test_a_known_store_that_is_away_is_only_a_warning(host: Path) -> None:
    install(host)
    (host / "away").touch()
    done = install(host)
    assert done.returncode == 0
    assert "warning: this host cannot use the backup store now" in done.stderr


def test_a_store_that_is_away_does_not_stop_a_member_that_gets_a_new_host(host: Path) -> None:
    (host / "away").touch()
    assert install(host, turn=1).returncode == 0
    assert install(host, password="other").returncode == 1, "a new cluster needs a store that works"
    (host / "etcd/data/member").mkdir(parents=True)
    assert install(host, password="other").returncode == 0, "a new VM has the data volume of the previous one"
    (host / "etcd/current").touch()
    assert install(host, turn=1).returncode == 1, "the configuration of a running member is new"


def test_restic_can_be_packed_as_its_project_publishes_it(host: Path) -> None:
    assert install(host, restic=bz2.compress(RESTIC)).returncode == 0
    assert (host / "etcd/backup/restic").read_bytes() == RESTIC


def test_a_file_that_is_no_restic_is_refused(host: Path) -> None:
    done = install(host, restic=b"\x7fELF of another machine")
    assert "does not run on this host" in done.stderr
    assert files(host) == {}


def test_units_that_somebody_else_made_are_not_replaced(host: Path) -> None:
    (host / "units/etcd-backup.timer").write_text("[Timer]\n")
    assert "units/etcd-backup.timer exists, but this program did not create it: move it away" in install(host).stderr
    assert (host / "units/etcd-backup.timer").read_text() == "[Timer]\n"


def test_without_backup_in_the_configuration_everything_is_removed(host: Path) -> None:
    install(host)
    done = run(host, "no_backup.sh", [], "")
    assert done.returncode == 0, done.stderr
    assert [path.name for path in host.rglob("*") if "backup" in path.name or "drill" in path.name] == []
    (host / "log").unlink()
    assert run(host, "no_backup.sh", [], "").returncode == 0
    assert not (host / "log").exists()


def test_the_timers_of_a_previous_cluster_are_removed_also_without_their_programs(host: Path) -> None:
    (host / "units/etcd-drill.timer").write_text("# Put here by etcd-cluster\n")
    assert run(host, "no_backup.sh", [], "").returncode == 0
    assert not (host / "units/etcd-drill.timer").exists()


def test_the_backups_that_somebody_else_makes_stay(host: Path) -> None:
    (host / "etcd/backup").mkdir()
    theirs = [host / "etcd/backup/monday.db", host / "units/etcd-backup.timer"]
    for path in theirs:
        path.write_text("theirs")
    assert run(host, "no_backup.sh", [], "").returncode == 0
    theirs.pop().unlink()
    assert f"{host}/etcd/backup exists, but this program did not create it: move it away" in install(host).stderr
    assert [path.read_text() for path in theirs] == ["theirs"]
    assert not (host / "log").exists()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("installed", "repositories", "used"),
    [
        ("", "", "a%231"),
        ("a#1", "", "a#1"),
        ("", "a#1", "a#1"),
        ("a%231", "a#1", "a#1"),
        ("", "a#1\na%231", "a%231"),
        ("a#2", "a#1", "a%231"),
    ],
    ids=["new stack", "old stack, store away", "new host", "new host again", "both exist", "another store"],
)
def test_a_path_is_taken_as_written_unless_an_earlier_release_has_put_the_backups_elsewhere(
    host: Path, installed: str, repositories: str, used: str
) -> None:
    if installed:
        install(host, store=installed)
    (host / "repositories").write_text(repositories)
    done = install(host, store="a%231", previous="a#1")
    assert done.returncode == 0, done.stderr
    assert files(host)["repository"] == f"{used}\n"
    assert ("The backups stay at that path" in done.stderr) == (used == "a#1")


def test_units_get_the_selinux_label_of_their_place(host: Path) -> None:
    (host / "bin/restorecon").write_text(f'#!/bin/sh\nls "$@" >>{host}/labelled\n')
    (host / "bin/restorecon").chmod(0o755)
    assert install(host).returncode == 0
    assert (host / "labelled").read_text().split() == [f"{host}/units/{unit}" for unit in UNITS]
