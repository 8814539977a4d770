"""Whether an installation creates a repository in a store that has none. The scripts run here, on a directory."""

import base64
import hashlib
import json
import subprocess
from pathlib import Path

import pytest

from etcd_cluster.components.remote.bundle import File, pack
from etcd_cluster.components.remote.commands import script_text
from tests.etcd.backup_host import Host

UNITS = ("etcd-backup.service", "etcd-backup.timer", "etcd-drill.service", "etcd-drill.timer")


@pytest.fixture
def host(tmp_path: Path) -> Host:
    """A running member that has the programs for backups, and a store without a repository."""
    host = Host(tmp_path / "etcd")
    (tmp_path / "units").mkdir()
    (host.root / "releases/etcd").mkdir(parents=True)
    (host.root / "releases/etcd/.sums").write_text("0  .sums\n")
    host.program(host.root / "path/systemctl", "#!/bin/sh\n")
    host.settings(TURN="0")
    for name in ("repository", "password", "credentials"):
        with (host.root / "backup" / name).open("a") as file:
            file.write("\n")  # as an installation writes them
    (host.store / "config").unlink()
    return host


def install_again(host: Host) -> subprocess.CompletedProcess[str]:
    """Install the files of the host once more, after a run has finished with the same store."""
    backup, upload = host.root / "backup", host.root.parent / "upload"
    restic = (backup / "restic").read_text().replace("${0%/*}/store", str(host.store))
    restic = restic.replace("\n", '\n[[ "$1" != version ]] || exit 0\n', 1)  # it needs no repository for that
    for file in (backup / "restic", upload):
        host.program(file, restic)
    sha256 = hashlib.sha256(upload.read_bytes()).hexdigest()
    scripts = {f"bin/{file.name}": File(content=file.read_text(), mode="0755") for file in host.programs.iterdir()}
    scripts |= {f"units/{unit}": File(content="# Put here by etcd-cluster\n") for unit in UNITS}

    def bundle(*names: str) -> str:
        return pack({name: File(content=(backup / name).read_text()) for name in names})

    script = script_text("release.sh", "backup.sh", BINARY_SUMS="", SCRIPTS=pack(scripts), KNOWN_STORE="yes")
    script = script.replace("/opt/etcd", str(host.root)).replace("/etc/systemd/system", f"{host.root.parent}/units")
    release = [f"{host.root}/releases/etcd", "", "", ""]
    arguments = [*release, f"{host.root}/releases/restic", str(upload), sha256, bundle("settings", "repository")]
    secrets = base64.b64encode(bundle("password", "credentials").encode()).decode()
    return subprocess.run(
        ["bash", "-c", script, "test", *arguments],
        input=f"\n\n{secrets}\n",
        capture_output=True,
        text=True,
        env={"PATH": f"{host.root}/path:/usr/bin:/bin"},
    )


def test_a_store_that_has_never_worked_gets_its_repository_after_an_adoption(host: Host) -> None:
    done = install_again(host)
    assert done.returncode == 0, done.stderr
    assert len(host.calls("init")) == 1


def test_a_failed_backup_does_not_show_that_the_store_has_had_a_repository(host: Host) -> None:
    assert host.run("backup", "now").returncode != 0
    assert not json.loads((host.root / "backup/backup.json").read_text()).get("newest")
    assert install_again(host).returncode == 0
    assert len(host.calls("init")) == 1


def test_a_store_that_has_lost_its_backups_gets_no_new_repository(host: Host) -> None:
    (host.store / "config").touch()
    assert host.run("backup", "now").returncode == 0
    (host.store / "config").unlink()

    done = install_again(host)

    assert (done.returncode, host.calls("init")) == (0, [])
    assert "the backup store has no repository" in done.stderr


def test_a_new_host_of_a_member_does_not_hide_that_the_repository_is_lost(host: Host) -> None:
    (host.root / "current").rename(host.root / "previous")
    done = install_again(host)
    assert (done.returncode, host.calls("init")) == (0, [])
    assert "the backup store has no repository" in done.stderr
