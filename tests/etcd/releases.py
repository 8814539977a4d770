"""The real releases of etcd, and what they need to run on this machine."""

import os
import socket
import subprocess
from collections.abc import Mapping
from pathlib import Path

from etcd_cluster.etcd.members import Ports

PROJECT = Path(__file__).parents[2]


def release(version: str) -> Path:
    directory = PROJECT / ".cache" / "release" / version
    if not (directory / "SHA256SUMS").exists():
        subprocess.run([PROJECT / "lab" / "release", version], check=True, timeout=900)
    return directory


def free_ports() -> Ports:
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(3)]
    numbers = [one.getsockname()[1] for one in sockets]
    for one in sockets:
        one.close()
    return Ports(client=numbers[0], peer=numbers[1], metrics=numbers[2])


def clean() -> Mapping[str, str]:
    return {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
