"""Production and a rehearsal with the same name, store and password. etcd and restic are real."""

import asyncio
import json
import shutil
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.backups.reports import BACKUP_LIST, parse_host_backups
from etcd_cluster.state.observed import Identity, Observation
from etcd_cluster.workflows.restore import sources
from tests.etcd.backup_host import WITHOUT_TLS
from tests.etcd.cases import RELEASES
from tests.etcd.real_store import RealStore
from tests.etcd.releases import release
from tests.helpers.generated_observations import confirmed
from tests.helpers.released import V0_2_0, V0_3_0, checkout
from tests.ssh.real_member import PEER_URL, Running, running

pytestmark = pytest.mark.engine

VERSION = RELEASES[1]


@dataclass(frozen=True)
class Cluster:
    """One member. All clusters take turns on one host, because restic stores the path of the snapshot."""

    host: RealStore
    member: Running
    previous: tuple[str, ...] | None  # None: it was never restored

    @property
    def id(self) -> str:
        return f"{int(self.member.status()['ClusterID']):x}"

    def run(self, *program: str, **settings: str) -> subprocess.CompletedProcess[str]:
        origin = {"former": self.previous, "sha256": "5a"} if self.previous else None
        identity = {"cluster_id": self.id, "member_id": "1", "token": "t", "origin": origin}
        (self.host.root / "identity.json").write_text(json.dumps(identity) + "\n")
        (self.host.root / "endpoints").write_text(self.member.endpoint)
        self.host.settings(ENDPOINT=self.member.endpoint, KEEP_LAST="2", KEEP_WITHIN="0h", **settings)
        return self.host.run(*program)

    def back_up(self, value: str, program: str = "backup") -> str:
        self.member.etcdctl("put", "key", value)
        done = self.run(program, "now")
        assert done.returncode == 0, done.stderr
        return str(json.loads(done.stdout)["id"])

    def observe(self) -> Observation:
        """After a run of the timer."""
        assert self.run("backup").returncode == 0
        facts = {
            "identity": Identity.model_validate_json((self.host.root / "identity.json").read_text()),
            "backups": parse_host_backups(self.run("state").stdout),
            "clock": time.time(),
        }
        return Observation(hosts=(copy_with(confirmed()[0].hosts[0], **facts),))

    def latest(self) -> str:
        listed = BACKUP_LIST.validate_json(self.run("list").stdout)
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(sources, "stored_backups", lambda *_: asyncio.sleep(0, listed))
            return asyncio.run(sources.choose_source("latest", confirmed()[1], self.observe(), None)).backup


@pytest.fixture
def members() -> Iterator[ExitStack]:
    with ExitStack() as started:
        yield started


@pytest.fixture
def production(tmp_path: Path, members: ExitStack) -> Cluster:
    host = RealStore(tmp_path / "host", "0.14")
    for name in ("etcdctl", "etcdutl"):
        host.program(host.bin / name, WITHOUT_TLS.format(release(VERSION) / name))
    return Cluster(host, members.enter_context(running(VERSION, tmp_path / "production")), None)


def restored(host: RealStore, backup: str, previous: tuple[str, ...], members: ExitStack) -> Cluster:
    """A cluster with the data of this backup, in the place of the clusters `previous`."""
    [entry] = [one for one in json.loads(host.run("list").stdout) if one["id"] == backup]
    file, data = host.root / "restore/etcd.db", host.root / f"after-{previous[-1]}"
    assert host.run("fetch", backup, str(file), entry["sha256"], str(entry["size"])).returncode == 0
    options = ["--name=m1", f"--initial-cluster=m1={PEER_URL}", f"--initial-advertise-peer-urls={PEER_URL}"]
    options += [f"--data-dir={data}", f"--initial-cluster-token={data.name}"]
    subprocess.run([release(VERSION) / "etcdutl", "snapshot", "restore", file, *options], check=True)
    return Cluster(host, members.enter_context(running(VERSION, data)), previous)


def released_programs(host: RealStore) -> list[str]:
    """The paths of the program `backup` of 0.2.0 and of 0.3.0."""
    second, third = host.root / "second", host.root / "third"
    for folder, commit in ((second, V0_2_0), (third, V0_3_0)):
        folder.mkdir()
        checkout(folder, commit)
    shutil.copy(second / "etcd/checksum.sh", host.root / "current/settings")
    for file in (third / "etcd_cluster/etcd/backup").iterdir():
        file.write_text(file.read_text().replace("\nsource ", f"\nLIBRARY={third}/etcd_cluster/shell\nsource ", 1))
    return [str(folder / "etcd/backup/backup") for folder in (second, third / "etcd_cluster")]


def test_each_cluster_expires_and_restores_only_its_own_backups(production: Cluster, members: ExitStack) -> None:
    host = production.host
    real = [production.back_up("real", program) for program in released_programs(host)]
    rehearsal = restored(host, real[-1], ("e0",), members)
    played = [rehearsal.back_up("played") for _ in range(2)]
    assert set(host.ids()) == {*real, *played}

    assert (production.latest(), rehearsal.latest()) == (real[-1], played[-1])
    for cluster, other in ((production, rehearsal), (rehearsal, production)):
        [warning] = cluster.observe().backups.warnings
        assert warning.startswith(f"the store is shared: another cluster with this name, {other.id},")

    successor = restored(host, real[0], (production.id,), members)
    assert successor.member.etcdctl("get", "key", "--print-value-only") == "real\n"
    kept = {successor.back_up("later") for _ in range(2)}
    assert set(host.ids()) == {*kept, *played}

    for arguments in (kept, ("--cluster", successor.id), ("--cluster",)):
        assert "nothing was deleted" in successor.run("forget", *arguments).stderr
    assert successor.run("forget", "--cluster", rehearsal.id).returncode == 0
    assert set(host.ids()) == kept
    assert not successor.observe().backups.warnings


def test_no_program_writes_into_a_store_that_is_only_read(production: Cluster) -> None:
    place = production.host.place
    backup = production.back_up("real")
    before = {path: path.stat().st_mtime_ns for path in place.rglob("*")}
    for program in ("check", "list", "backup", "drill due"):
        assert production.run(*program.split(), READ_ONLY="yes", EVERY="1").returncode == 0, program
    for program in ("backup now", f"forget {backup}", "repair", "unlock"):
        done = production.run(*program.split(), READ_ONLY="yes")
        assert (done.returncode, "backup.read_only is set" in done.stderr) == (1, True), program
    assert {path: path.stat().st_mtime_ns for path in place.rglob("*")} == before
