"""Runs the scripts for the leases of a restore in a directory, with a real etcd."""

import asyncio
import sys
from dataclasses import dataclass, field

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.apply.stale_locks import delete_stale_locks
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.restores import SnapshotClients
from tests.etcd.releases import release
from tests.helpers.directory import Place
from tests.ssh.real_member import Running

RELAY = """
import select, socket, sys
host, _, port = sys.argv[sys.argv.index("-connect") + 1].rpartition(":")
connection, received = socket.create_connection((host, port)), b""
connection.sendall(sys.stdin.buffer.read())
while select.select([connection], [], [], 1 if received else 30)[0] and (more := connection.recv(1 << 20)):
    received += more
sys.stdout.buffer.write(received[:MOST])
"""


@dataclass
class PlaceAsHosts:
    """Runs scripts in the directory, and records their names."""

    place: Place
    scripts: list[str] = field(default_factory=list)

    async def run(self, name: str, script: Script, *_: float) -> str:
        self.scripts.append(script.name)
        done = self.place.run(script.name, **script.values)
        if done.returncode:
            raise ScriptError(name, script.name, done.returncode, done.stderr)
        assert done.stderr == ""
        return done.stdout


def delete_locks(place: Place, member: Running, clients: SnapshotClients, before_request: str = "") -> list[str]:
    """Delete the stale locks, and return the arguments of each etcdctl that ran.

    `before_request` is a shell command that runs before each of them, with the same arguments.
    """
    log = place.root / "requests"
    etcdctl = f'exec "{release(member.version)}/etcdctl" "$1" "${{@:6}}"'  # without the options for TLS
    place.upload("current/bin/etcdctl", f'#!/bin/bash\necho "${{*:6}}" >>"{log}"\n{before_request}\n{etcdctl}')
    (place.root / "current/bin/etcdctl").chmod(0o755)
    log.write_text("")
    asyncio.run(delete_stale_locks("m1", member.endpoint, clients, PlaceAsHosts(place), 60))
    return log.read_text().splitlines()


def relay_without_tls(place: Place, most_bytes: int = 1 << 30) -> None:
    """Replace `openssl s_client`. Without TLS, etcd ignores the request to close, so this waits until it is silent."""
    (place.bin / "openssl").write_text(f"#!{sys.executable}\nMOST = {most_bytes}\n{RELAY}")
    (place.bin / "openssl").chmod(0o755)
