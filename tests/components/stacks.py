"""Configurations for the program."""

import base64
from pathlib import Path
from typing import Any

import pulumi

from etcd_cluster.components.common.private_files import WriteGate
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.state.recorded import LastRun, engine_resources

RELEASE = {"version": "3.6.16", "url": "https://example.org/etcd-v3.6.16-linux-amd64.tar.gz", "sha256": "ab" * 32}

VIRTUAL: dict[str, Any] = {
    "name": "c",
    "release": RELEASE,
    "hypervisors": {"hv": {"uri": "qemu:///system", "network": "default", "subnet": "192.0.2.0/24"}},
    "image": {"source": "https://example.org/debian.qcow2", "sha256": "cd" * 32},
}
STORED_KEY = {"private_key": "-----BEGIN of all\n"}  # with it, pulumi-command connects to the hosts itself
RESTIC = {"url": "https://example.org/restic.bz2?token=t0ken", "sha256": "ef" * 32}
S3 = {"store": "s3:https://s3.example.org:9000/backups", "credentials": "ID:SE:CRET", "restic": RESTIC}
# VMs of the first release read their seed from a CloudInitDisk, and have ed25519 host keys.
ED25519 = {"type": "tls:index/privateKey:PrivateKey", "outputs": {"algorithm": "ED25519"}}
PREVIOUS: dict[str, dict[str, Any]] = {
    "pulumi:pulumi:readStackResourceOutputs": {"outputs": {f"urn::c-m{n}-host-key": ED25519 for n in (1, 2, 3)}},
    "libvirt:index/domain:Domain": {"cloudinit": "/pool/seed;uuid"},
    "pulumi:pulumi:readStackOutputs": {"outputs": {"cluster_id": "c1"}},
}


def host_key(place: int) -> str:
    blob = b"\0\0\0\x0bssh-ed25519\0\0\0\x20" + bytes([place]) * 32
    return f"ssh-ed25519 {base64.b64encode(blob).decode()}"


def existing(*names: str) -> dict[str, Any]:
    return {
        name: {"kind": "ssh", "address": f"192.0.2.{20 + place}", "user": "root", "host_key": host_key(place)}
        for place, name in enumerate(names, 1)
    }


def virtual(*names: str) -> dict[str, Any]:
    return {
        name: {
            "kind": "libvirt",
            "hypervisor": "hv",
            "address": f"192.0.2.{10 + place}",
            "mac": f"52:54:00:00:00:{place:02x}",
        }
        for place, name in enumerate(names, 1)
    }


def rollout_gate(*, has_cluster: bool, is_refused: bool) -> WriteGate:
    """The gate of a run. The ID of the cluster never becomes known in a run whose rollout is refused."""
    cluster_id = pulumi.Output.from_input(pulumi.UNKNOWN if is_refused else "c1")
    return WriteGate(has_cluster=has_cluster, cluster_id=cluster_id)


def recorded_state(last=None, resources=None, **fields: Any) -> RecordedState:
    """Return the recorded state of the cluster `c`, from what the engine returns."""
    records = {"last": LastRun.parse(last or {}), "resources": engine_resources(resources or {})}
    return RecordedState(**{"cluster": "c", "is_stack_cluster": True} | records | fields)


def own_program(folder: Path, *lines: str) -> Path:
    """Writes a program that uses the package, as users do."""
    path = folder / "__main__.py"
    path.write_text("\n".join(["import pulumi", "from etcd_cluster import Cluster, EtcdCluster", *lines, ""]))
    return path
