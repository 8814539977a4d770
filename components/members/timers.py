"""Programs that timers run on the host of a member: the defragmentation, and metrics for node_exporter."""

import shlex
from pathlib import Path

from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd.members import Member
from etcd_cluster.operations.state.client_copies import ExpiryByClient
from etcd_cluster.remote.bundle import pack_public

SOURCES = Path(__file__).parents[2] / "etcd"


def timer_bundles(spec: ClusterSpec, member: Member, clients: ExpiryByClient) -> dict[str, str]:
    """The variables of `timers.sh`. The bundle of a program that the configuration turns off is empty."""
    defrag = pack_public(_files("defrag")) if spec.defrag else ""
    return {"DEFRAG": defrag, "TEXTFILE": _textfile(spec, member, clients)}


def _textfile(spec: ClusterSpec, member: Member, clients: ExpiryByClient) -> str:
    if spec.metrics_textfile is None:
        return ""
    settings = {
        "DIRECTORY": spec.metrics_textfile,
        "CLUSTER": spec.name,
        "MEMBER": member.name,
        "ENDPOINT": member.loopback_client_url,
        "CLIENTS": " ".join(
            f"{client}={end.timestamp():.0f}" for client, end in sorted(clients.items())
        ),
    }
    text = "".join(f"{name}={shlex.quote(value)}\n" for name, value in settings.items())
    return pack_public(_files("textfile") | {"settings": text})


def _files(folder: str) -> dict[str, str]:
    return {path.name: path.read_text() for path in (SOURCES / folder).iterdir()}
