"""The script that restores a snapshot beside the data of a running member."""

import asyncio
import json
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.snapshot.contents import SnapshotContents, read_contents
from tests.etcd.cases import EACH_RELEASE, RELEASES
from tests.helpers.directory import Place
from tests.helpers.snapshots import DAMAGES, Damage, snapshot_file
from tests.ssh.prepared_restore import prepare
from tests.ssh.real_member import PEER_URL, running

Snapshots = dict[str, bytes]


@pytest.fixture(scope="module")
def snapshots(tmp_path_factory: pytest.TempPathFactory) -> Snapshots:
    """A snapshot of each minor version."""
    made = {}
    for version in RELEASES:
        folder = tmp_path_factory.mktemp(version)
        with running(version, folder / "data") as member:
            member.etcdctl("put", "a", version)
            # etcd writes the version of its storage some seconds after the first start. 3.5 writes none.
            while "storageVersion" not in (folder / "data/member/snap/db").read_text("latin-1") and version >= "3.6":
                member.etcdctl("put", "b", "c")
            member.etcdctl("snapshot", "save", folder / "etcd.db")
        made[version] = (folder / "etcd.db").read_bytes()
    return made


def contents(snapshot: bytes) -> SnapshotContents:
    async def read(offset: int, length: int) -> bytes:
        return snapshot[offset : offset + length]

    return asyncio.run(read_contents(read))


def restored(place: Place) -> list[str]:
    """What is left of the restore, except the snapshot."""
    files = [*(place.root / "data").glob("restored-*"), *(place.root / "restore").iterdir()]
    return sorted(path.name for path in files if path.name != "etcd.db")


@pytest.mark.engine
@pytest.mark.parametrize("bump", [0, 1000])
@pytest.mark.parametrize("version", EACH_RELEASE)
def test_a_member_starts_from_the_directory_with_the_recorded_ids(
    place: Place, snapshots: Snapshots, version: str, bump: int
) -> None:
    only = f"m1={PEER_URL}"
    done = prepare(place, snapshots[version], version, MEMBERS=only, BUMP=str(bump))
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")
    assert restored(place) == ["prepared.json", "restored-t2"]
    file = place.root / "restore/prepared.json"
    assert [path.stat().st_mode & 0o777 for path in (file, place.root / "data/restored-t2")] == [0o600, 0o700]
    record = json.loads(file.read_text())
    with running(version, place.root / "data/restored-t2") as member:
        status = member.status()
        assert member.etcdctl("get", "a", "--print-value-only") == f"{version}\n"
    assert record == {
        "token": "t2",
        "backup": "b1",
        "revision": int(status["Revision"]) - bump if bump else 0,  # etcdutl prints it only when it raises it
        "cluster_id": f"{int(status['ClusterID']):x}",
        "member_id": f"{int(status['MemberID']):x}",
    }
    assert (int(status["Revision"]) > 1000) == bool(bump)


@pytest.mark.engine
@pytest.mark.parametrize("version", EACH_RELEASE)
def test_every_release_restores_data_of_its_own_and_of_earlier_minor_versions(
    place: Place, snapshots: Snapshots, version: str
) -> None:
    for source in (source for source in RELEASES if source <= version):
        assert prepare(place, snapshots[source], version, f"t{source}").stderr == ""


@pytest.mark.engine
@pytest.mark.parametrize("version", EACH_RELEASE)
def test_a_snapshot_shows_the_minor_version_that_it_needs(snapshots: Snapshots, version: str) -> None:
    size = len(snapshots[version]) - 32  # without its checksum
    assert contents(snapshots[version]) == SnapshotContents(minor=version[:3] if version >= "3.6" else "", size=size)


@pytest.mark.engine
@pytest.mark.parametrize("version", EACH_RELEASE)
def test_users_and_roles_are_read_from_a_snapshot_and_authentication_is_turned_off(
    place: Place, tmp_path: Path, version: str
) -> None:
    many = [f"{'long' * 100}{number}" for number in range(12)]  # so that the users need several pages
    with running(version, tmp_path / "data") as member:
        member.etcdctl("put", "a", "protected")
        member.etcdctl("role", "add", "kubernetes")
        member.etcdctl("role", "grant-permission", "kubernetes", "--prefix", "readwrite", "/registry/")
        member.etcdctl("role", "grant-permission", "kubernetes", "read", "a")
        for user in ("apiserver", *many):
            member.etcdctl("user", "add", user, "--no-password")
        member.etcdctl("user", "add", "root:password")
        member.etcdctl("user", "grant-role", "root", "root")
        member.etcdctl("user", "grant-role", "apiserver", "kubernetes")
        member.etcdctl("snapshot", "save", tmp_path / "off.db")
        member.etcdctl("auth", "enable")
        member.etcdctl("--user=root:password", "snapshot", "save", tmp_path / "on.db")
    assert contents((tmp_path / "off.db").read_bytes()).accounts is None
    snapshot = (tmp_path / "on.db").read_bytes()
    found = contents(snapshot)
    assert found.accounts
    assert found.accounts.users == {"root": ("root",), "apiserver": ("kubernetes",)} | dict.fromkeys(many, ())
    assert [*map(str, found.accounts.permissions("apiserver"))] == ["read and write '/registry/'", "read 'a'"]

    switch = {"AUTH_SWITCH": str(found.auth_switch), "MEMBERS": f"m1={PEER_URL}"}
    assert (
        "its own checksum is wrong"
        in prepare(place, snapshot[:-1] + bytes([snapshot[-1] ^ 1]), version, **switch).stderr
    )
    assert prepare(place, snapshot, version, **switch).stderr == ""
    assert (place.root / "restore/etcd.db").read_bytes() == snapshot
    with running(version, place.root / "data/restored-t2") as member:
        assert member.etcdctl("get", "a", "--print-value-only") == "protected\n"
        assert "apiserver" in member.etcdctl("user", "list").split()
        member.etcdctl("auth", "enable")
        assert member.etcdctl("--user=root:password", "put", "a", "b") == "OK\n"


@pytest.mark.engine
@pytest.mark.parametrize("version", EACH_RELEASE)
def test_the_alarm_corrupt_is_read_from_a_snapshot(tmp_path: Path, version: str) -> None:
    with running(version, tmp_path / "data") as member:
        request = json.dumps({"action": "ACTIVATE", "memberID": member.status()["MemberID"], "alarm": "CORRUPT"})
        with closing(HTTPConnection(member.endpoint.removeprefix("http://"))) as connection:
            connection.request("POST", "/v3/maintenance/alarm", request)
            assert b"CORRUPT" in connection.getresponse().read()
        member.etcdctl("snapshot", "save", tmp_path / "etcd.db")
    assert contents((tmp_path / "etcd.db").read_bytes()).corrupt


@pytest.mark.engine
def test_a_snapshot_with_damaged_pages_is_an_error_without_a_traceback(snapshots: Snapshots) -> None:
    whole = snapshots[RELEASES[0]]
    for damaged in (b"", snapshot_file(), whole[:8192], whole[:8192] + b"\xff" * len(whole)):
        with pytest.raises(OperationError, match="the snapshot is damaged"):
            contents(damaged)


@pytest.mark.engine
@pytest.mark.parametrize("damage", DAMAGES)
def test_a_damaged_snapshot_is_refused(place: Place, snapshots: Snapshots, damage: Damage) -> None:
    done = prepare(place, damage(snapshots[RELEASES[0]]), RELEASES[0])
    assert done.returncode == 66
    assert done.stderr == "the snapshot is damaged: its own checksum is wrong.\nUse another member or backup.\n"
    assert not restored(place)


@pytest.mark.engine
def test_a_second_run_changes_nothing_and_another_restore_replaces_the_first(
    place: Place, snapshots: Snapshots
) -> None:
    [version, *_] = RELEASES
    for token in ("t2", "t3"):
        prepare(place, snapshots[version], version, token)
        directory = place.root / f"data/restored-{token}"
        (directory / "mark").touch()
        assert prepare(place, snapshots[version], version, token).returncode == 0
        assert (directory / "mark").exists()
        assert restored(place) == ["prepared.json", f"restored-{token}"]


def test_a_restore_that_has_begun_comes_first(place: Place) -> None:
    place.upload("restore/begun.json", '{"token": "t1"}\n')
    place.upload("data/restored-t1/member/wal/0.wal", "x")
    done = prepare(place, b"snapshot")
    assert (done.returncode, done.stderr) == (
        65,
        "another restore has started on this host.\nRun the command again.\n",
    )
    assert restored(place) == ["begun.json", "restored-t1"]
    assert prepare(place, b"snapshot", restore="t1").returncode == 0


def test_the_snapshot_has_to_be_that_of_the_restore_and_needs_space(place: Place) -> None:
    place.upload("releases/1/etcdutl", "")
    assert prepare(place, b"snapshot", SHA256="0").stderr == (
        f"{place.root}/restore/etcd.db is not the snapshot of this restore.\nRun the command again.\n"
    )
    place.upload("data/restored-t1.new/member/snap/db", "of a run that was killed")
    (place.bin / "df").write_text("#!/bin/bash\necho Avail\necho $((9 << 20))\n")
    (place.bin / "df").chmod(0o755)
    done = prepare(place, b"snapshot")
    assert f"needs 128 MiB in {place.root}/data, but only 9 MiB are free.\nOn m1, free up space" in done.stderr
    assert not restored(place)


def test_a_file_set_that_is_not_on_the_host_is_found_before_the_restore_begins(place: Place) -> None:
    place.upload("releases/1/etcdutl", "")
    assert "credentials/other/server.crt does not exist" in prepare(place, b"snapshot", CREDENTIALS="other").stderr
