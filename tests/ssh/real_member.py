"""A real member of etcd without TLS, on loopback, and its snapshots."""

import base64
import json
import subprocess
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from tests.etcd.releases import clean, free_ports, release

PEER_URL = "http://127.0.0.1:1"  # no other member ever connects
CONNECTIONS = 16  # etcd syncs the disk once for simultaneous requests


class Running:
    """A healthy member."""

    def __init__(self, version: str, endpoint: str) -> None:
        self.version, self.endpoint = version, endpoint

    def etcdctl(self, *arguments: object) -> str:
        command = [release(self.version) / "etcdctl", f"--endpoints={self.endpoint}", "--command-timeout=3s"]
        done = subprocess.run([*command, *map(str, arguments)], capture_output=True, text=True, env=clean(), timeout=30)
        assert not done.returncode, done.stderr
        return done.stdout

    def grant(self, leases: Sequence[int], seconds: int) -> None:
        """Create leases with these IDs."""
        self._post("lease/grant", [{"ID": lease, "TTL": seconds} for lease in leases])

    def put(self, leases: Mapping[bytes, int]) -> None:
        """Write empty keys, each with the lease of this ID, or with none for 0."""
        self._post("kv/put", [{"key": base64.b64encode(key).decode(), "lease": lease} for key, lease in leases.items()])

    def _post(self, path: str, requests: Sequence[object]) -> None:
        """Send requests to etcd's HTTP gateway, which is much faster than one etcdctl for each."""

        def send(first: int) -> None:
            with closing(HTTPConnection(self.endpoint.removeprefix("http://"), timeout=30)) as connection:
                for request in requests[first::CONNECTIONS]:
                    connection.request("POST", f"/v3/{path}", json.dumps(request))
                    response = connection.getresponse()
                    answer = response.read()
                    assert response.status == 200, answer

        with ThreadPoolExecutor(CONNECTIONS) as pool:
            list(pool.map(send, range(CONNECTIONS)))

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


def wait_until_healthy(member: Running, process: subprocess.Popen[Any]) -> None:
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
