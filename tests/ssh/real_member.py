"""A real member of etcd without TLS, on loopback, and its snapshots."""

import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from tests.etcd.releases import clean, free_ports, release

PEER_URL = "http://127.0.0.1:1"  # no other member ever connects


class Running:
    """A healthy member."""

    def __init__(self, version: str, endpoint: str) -> None:
        self.version, self.endpoint = version, endpoint

    def etcdctl(self, *arguments: object) -> str:
        command = [release(self.version) / "etcdctl", f"--endpoints={self.endpoint}", "--command-timeout=3s"]
        done = subprocess.run([*command, *map(str, arguments)], capture_output=True, text=True, env=clean(), timeout=30)
        assert not done.returncode, done.stderr
        return done.stdout

    def status(self) -> dict[str, str]:
        lines = self.etcdctl("endpoint", "status", "--write-out=fields").splitlines()
        return {name.strip('" '): value.strip('" ') for name, _, value in (line.partition(":") for line in lines)}


@contextmanager
def running(version: str, data: Path, name: str = "m1") -> Iterator[Running]:
    ports = free_ports()
    client, peer = (f"http://127.0.0.1:{port}" for port in (ports.client, ports.peer))
    options = {
        "name": name,
        "data-dir": data,
        "listen-client-urls": client,
        "advertise-client-urls": client,
        "listen-peer-urls": peer,
        "initial-advertise-peer-urls": PEER_URL,
        "initial-cluster": f"{name}={PEER_URL}",
    }
    command = [release(version) / "etcd", *(f"--{option}={value}" for option, value in options.items())]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env=clean()) as process:
        try:
            member = Running(version, client)
            wait_until_healthy(member, process)
            yield member
        finally:
            process.terminate()


def wait_until_healthy(member: Running, process: "subprocess.Popen[Any]") -> None:
    until = time.monotonic() + 30
    while time.monotonic() < until:
        assert process.poll() is None, "etcd did not start"
        try:
            member.etcdctl("endpoint", "health")
        except AssertionError:
            time.sleep(0.2)
        else:
            return
    raise AssertionError("the member is not healthy within 30 s")
