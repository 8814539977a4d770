"""Lower limits for the time of `pulumi up`, with bare shell commands.

They upload and start the same release, or restart members. There are no certificates, no users,
and no checks before or after.
"""

import subprocess
import time
from collections.abc import Callable, Collection
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from bench.command import time_work
from etcd_cluster.components.artifacts import artifacts
from tests.engine.conftest import VERSION, Machines
from tests.engine.helpers.stack import PROJECT

BINARIES = ("etcd", "etcdctl", "etcdutl")


def time_bare_bootstrap(machines: Machines) -> float:
    """Starts a cluster on these machines, and returns the seconds until all members are healthy."""
    archive = _archive()
    cluster = ",".join(f"{one['name']}=http://{one['address']}:2380" for one in machines.machines)

    def start(machine: dict[str, Any]) -> None:
        name = machine["name"]
        client = f"http://{machine['address']}:2379"
        peer = f"http://{machine['address']}:2380"
        _push(machines, name, archive)
        machines.run(
            name,
            "systemd-run --quiet --unit=bare /opt/bare/etcd "
            f"--name {name} --data-dir /opt/bare/data "
            f"--listen-client-urls {client} --advertise-client-urls {client} "
            f"--listen-peer-urls {peer} --initial-advertise-peer-urls {peer} "
            f"--initial-cluster {cluster} --initial-cluster-state new",
        )

    def wait(machine: dict[str, Any]) -> None:
        health = f"/opt/bare/etcdctl --endpoints http://{machine['address']}:2379 endpoint health"
        machines.run(machine["name"], f"until {health} &>/dev/null; do sleep 0.1; done")

    began = time.monotonic()
    _run_everywhere(start, machines)
    _run_everywhere(wait, machines)
    return time.monotonic() - began


def time_bare_restarts(machines: Machines, names: Collection[str] = ()) -> float:
    """The seconds of a loop that restarts one running member at a time. No names: all."""
    names = names or [one["name"] for one in machines.machines]
    return time_work(lambda: [machines.run(name, "systemctl restart etcd") for name in names])


def _run_everywhere(act: Callable[[dict[str, Any]], None], machines: Machines) -> None:
    with ThreadPoolExecutor(len(machines.machines)) as pool:
        list(pool.map(act, machines.machines))


def _archive() -> Path:
    """The release as one compressed file, the same as `pulumi up` uploads."""
    release = PROJECT / ".cache" / "release" / VERSION
    checksums = {name: artifacts.file_sha256(release / name) for name in BINARIES}
    target = PROJECT / ".cache" / f"bench-{VERSION}.tar.gz"
    return artifacts.pack_directory(release, checksums, target)


def _push(machines: Machines, name: str, archive: Path) -> None:
    command = "mkdir -p /opt/bare && tar --extract --gzip --no-same-owner --directory /opt/bare"
    with archive.open("rb") as file:
        subprocess.run(
            [str(PROJECT / "lab/machines"), "exec", "--set", machines.name, name, command],
            stdin=file,
            cwd=PROJECT,
            check=True,
        )
