"""The script that saves a snapshot of a member without quorum, with real etcd and stand-ins for systemd."""

import subprocess
from hashlib import sha256
from pathlib import Path

import pytest

from tests.etcd.cases import EACH_RELEASE, RELEASES
from tests.etcd.drill_host import NEW_NETWORK
from tests.etcd.releases import release
from tests.helpers.directory import Place
from tests.ssh.prepared_restore import prepare
from tests.ssh.real_member import PEER_URL, running

SYSTEMCTL = """#!/bin/bash
case "$*" in
  *ActiveState*) cat "$0.state" ;;
  "stop etcd.service" | "start --no-block etcd.service") echo "$1" >>"$0.log" ;;
esac
"""
SYSTEMD_RUN = f"""#!/bin/bash
while [[ "$1" != bash ]]; do shift; done
exec {NEW_NETWORK} "$@"
"""
UNSHARE = "#!/bin/bash\n"  # for tests that start no sandbox: the real one needs root


def program(place: Place, name: str, text: str) -> None:
    (place.bin / name).write_text(text)
    (place.bin / name).chmod(0o755)


def rescue(place: Place, version: str = "", state: str = "inactive") -> subprocess.CompletedProcess[str]:
    program(place, "systemctl", SYSTEMCTL)
    (place.bin / "systemctl.state").write_text(state)
    if not (place.bin / "systemd-run").exists():
        program(place, "systemd-run", SYSTEMD_RUN)
    if version:
        (place.root / "current").mkdir()
        (place.root / "current/bin").symlink_to(release(version))
    return place.run("rescue_snapshot", NAME="m1", SECONDS_EACH="60")


def contents(folder: Path) -> dict[str, str]:
    return {
        str(path.relative_to(folder)): sha256(path.read_bytes()).hexdigest()
        for path in folder.rglob("*")
        if path.is_file()
    }


@pytest.mark.engine
@pytest.mark.parametrize("version", EACH_RELEASE)
def test_the_snapshot_can_be_restored_and_the_data_of_the_member_do_not_change(place: Place, version: str) -> None:
    with running(version, place.root / "data") as member:
        for number in range(20):
            member.etcdctl("put", "a", number)
    before = contents(place.root / "data")
    done = rescue(place, version)
    assert (done.returncode, done.stdout, done.stderr) == (0, f"{place.root}/snapshots/rescued.db\n", "")
    assert contents(place.root / "data") == before
    [file] = (place.root / "snapshots").iterdir()
    assert file.stat().st_mode & 0o777 == 0o600
    assert prepare(place, file.read_bytes(), version, MEMBERS=f"m1={PEER_URL}").stderr == ""
    with running(version, place.root / "data/restored-t2") as member:
        assert member.etcdctl("get", "a", "--print-value-only") == "19\n"


def asked(place: Place) -> list[str]:
    """What systemd was asked to do with the member."""
    log = place.bin / "systemctl.log"
    return log.read_text().split() if log.exists() else []


@pytest.mark.engine
def test_a_member_that_runs_without_quorum_stops_only_while_its_data_are_copied(place: Place) -> None:
    [version, *_] = RELEASES
    with running(version, place.root / "data"):
        pass
    log = place.bin / "systemctl.log"
    program(place, "systemd-run", SYSTEMD_RUN.replace("while", f"cp {log} {log}.before\nwhile", 1))
    assert rescue(place, version, "activating").returncode == 0
    assert asked(place) == (place.bin / "systemctl.log.before").read_text().split() == ["stop", "start"]


@pytest.mark.engine
def test_damaged_data_are_refused_with_the_reason_of_etcd(place: Place) -> None:
    [version, *_] = RELEASES
    with running(version, place.root / "data"):
        pass
    for file in (place.root / "data/member/wal").glob("*.wal"):
        file.write_bytes(b"\1" * 4096)
    done = rescue(place, version)
    assert done.returncode == 66
    assert done.stderr.startswith("etcd did not start with a copy of the data of m1: ")
    assert done.stderr.endswith("Use another member or backup.\n")
    assert not list((place.root / "snapshots").iterdir())
    assert not (place.root / "data/rescue").exists()


def test_a_member_that_ran_starts_again_if_its_data_cannot_be_copied(place: Place) -> None:
    for file in ("member/wal/0.wal", "member/snap/db"):
        place.upload(f"data/{file}", "x")
    program(place, "unshare", UNSHARE)
    program(place, "cp", "#!/bin/bash\necho 'cp: no space left on device' >&2\nexit 1\n")
    done = rescue(place, state="activating")
    assert "no space left on device" in done.stderr
    assert asked(place) == ["stop", "start"]
    assert not (place.root / "data/rescue").exists()


@pytest.mark.parametrize(
    ("name", "does", "cause"),
    [
        ("unshare", "exit 1", "this host cannot create network namespaces"),
        ("df", "echo Avail; echo 0", "a copy of the data of m1 needs 128 MiB in "),
    ],
)
def test_a_host_that_cannot_start_a_copy_is_not_changed(place: Place, name: str, does: str, cause: str) -> None:
    program(place, "unshare", UNSHARE)
    program(place, name, f"#!/bin/bash\n{does}\n")
    assert "has no data of a member" in rescue(place, state="activating").stderr
    for file in ("member/wal/0.wal", "member/snap/db"):
        place.upload(f"data/{file}", "x")
    assert cause in rescue(place, state="activating").stderr
    assert not asked(place)


def test_a_member_that_may_serve_clients_is_not_stopped(place: Place) -> None:
    place.upload("data/member/wal/0.wal", "x")
    done = rescue(place, state="active")
    assert done.returncode == 65
    assert done.stderr.startswith(
        "etcd on m1 runs and may still serve clients, so it is not stopped.\nIf etcd hangs, on m1, run as root"
    )
    assert not asked(place)


def test_root_changes_no_file_to_which_the_sandbox_leaves_a_link(place: Place, tmp_path: Path) -> None:
    for file in ("data/member/wal/0.wal", "data/member/snap/db", "current/bin/etcdutl"):
        place.upload(file, "#!/bin/bash\n")
    (place.root / "current/bin/etcdutl").chmod(0o755)
    other = tmp_path / "other"
    other.write_text("of another program")
    program(place, "unshare", "#!/bin/bash\n")
    program(place, "systemd-run", f"#!/bin/bash\nln -sf {other} {place.root}/data/rescue/member/snap/db\n")
    assert rescue(place).stderr.startswith("the database of m1 cannot be read: ")
    assert other.read_text() == "of another program"


def test_nothing_is_copied_if_a_link_takes_the_place_of_the_new_directory(place: Place, tmp_path: Path) -> None:
    for file in ("member/wal/0.wal", "member/snap/db"):
        place.upload(f"data/{file}", "x")
    other = tmp_path / "other"
    other.mkdir(mode=0o700)
    program(place, "unshare", "#!/bin/bash\n")
    replaced = f'[[ "$*" != */rescue ]] || exec ln -s {other} "${{@: -1}}"'
    program(place, "mkdir", f'#!/bin/bash\n{replaced}\nexec /bin/mkdir "$@"\n')
    assert rescue(place).stderr.startswith(f"another program has replaced {place.root}/data/rescue")
    assert not list(other.iterdir())
