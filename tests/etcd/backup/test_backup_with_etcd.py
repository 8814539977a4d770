"""Backups of three real members, one of which has damaged data. restic is a stand-in."""

import http.client
import json
import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from tests.etcd.backup_host import WITHOUT_TLS, Host
from tests.etcd.cases import EACH_RELEASE

pytestmark = pytest.mark.engine

PROJECT = Path(__file__).parents[3]
NAMES = ("m1", "m2", "m3")


def free_ports(count: int) -> list[int]:
    with ExitStack() as sockets:
        return [sockets.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


class Cluster:
    def __init__(self, programs: Path, folder: Path) -> None:
        self.programs, self.folder = programs, folder
        ports = iter(free_ports(2 * len(NAMES)))
        self.clients = {name: f"http://127.0.0.1:{next(ports)}" for name in NAMES}
        self.peers = {name: f"http://127.0.0.1:{next(ports)}" for name in NAMES}
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    def start(self, name: str) -> None:
        options = {
            "name": name,
            "data-dir": self.folder / name,
            "listen-client-urls": self.clients[name],
            "advertise-client-urls": self.clients[name],
            "listen-peer-urls": self.peers[name],
            "initial-advertise-peer-urls": self.peers[name],
            "initial-cluster": ",".join(f"{member}={url}" for member, url in self.peers.items()),
            "log-outputs": self.folder / f"{name}.log",
        }
        arguments = [f"--{option}={value}" for option, value in options.items()]
        self.processes[name] = subprocess.Popen([self.programs / "etcd", *arguments])

    def stop(self, name: str) -> None:
        self.processes[name].terminate()
        self.processes[name].wait()

    def ask(self, name: str, *arguments: str) -> str:
        command = [self.programs / "etcdctl", f"--endpoints={self.clients[name]}", "--dial-timeout=60s"]
        return subprocess.check_output([*command, "--command-timeout=60s", *arguments], text=True)

    def raise_alarm(self, name: str) -> None:
        [status] = json.loads(self.ask(name, "endpoint", "status", "--write-out=json"))
        alarm = {"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": str(status["Status"]["header"]["member_id"])}
        with closing(http.client.HTTPConnection(self.clients[name].removeprefix("http://"))) as connection:
            connection.request("POST", "/v3/maintenance/alarm", json.dumps(alarm))
            assert b"CORRUPT" in connection.getresponse().read()

    def back_up(self, host: Host, name: str) -> subprocess.CompletedProcess[str]:
        host.settings(MEMBER=name, ENDPOINT=self.clients[name])
        return host.run("backup", "now")


@pytest.fixture(params=EACH_RELEASE)
def cluster(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Cluster]:
    """The disk of m1 has changed a value."""
    subprocess.run([PROJECT / "lab/release", request.param], check=True)
    made = Cluster(PROJECT / ".cache/release" / request.param, tmp_path)
    try:
        for name in NAMES:
            made.start(name)
        made.ask("m1", "put", "key", "the right value")
        made.stop("m1")
        database = tmp_path / "m1/member/snap/db"
        database.write_bytes(database.read_bytes().replace(b"the right value", b"the wrong value"))
        made.start("m1")
        assert "the wrong value" in made.ask("m1", "get", "key")
        yield made
    finally:
        for process in made.processes.values():
            process.kill()
            process.wait()


def test_only_members_with_the_data_of_the_majority_make_backups(cluster: Cluster, tmp_path: Path) -> None:
    host = Host(tmp_path / "host")
    host.program(host.bin / "etcdctl", WITHOUT_TLS.format(cluster.programs / "etcdctl"))
    host.program(host.bin / "etcdutl", f'#!/bin/bash\nexec {cluster.programs}/etcdutl "$@"\n')
    (host.root / "endpoints").write_text(",".join(cluster.clients.values()) + "\n")

    assert "its data differs from that of the majority" in cluster.back_up(host, "m1").stderr
    cluster.raise_alarm("m1")
    assert "etcd reports the alarm CORRUPT for its data" in cluster.back_up(host, "m1").stderr
    assert not host.calls("backup")
    assert (done := cluster.back_up(host, "m2")).returncode == 0, done.stderr
    assert b"the right value" in (host.store / "etcd.db").read_bytes()
    assert json.loads((host.store / "record.json").read_text())["confirmed"]
