"""Bundles the scripts that systemd timers run: defragmentation and node_exporter metrics."""

import shlex
from collections.abc import Mapping
from pathlib import Path

from etcd_cluster.components.remote.bundle import pack_public
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd.members import Member
from etcd_cluster.shell import library
from etcd_cluster.state.client_copies import ExpiryByClient

SOURCES = Path(__file__).parents[2] / "etcd"


def timer_bundles(spec: ClusterSpec, member: Member, clients: ExpiryByClient) -> dict[str, str]:
    """Return the packed defragmentation and metrics scripts by shell variable; "" if disabled."""
    defrag = pack_public(_source_files("defrag")) if spec.configuration.defrag else ""
    return {"DEFRAG": defrag, "TEXTFILE": _textfile_bundle(spec, member, clients)}


def settings_file(settings: Mapping[str, str]) -> str:
    """Render settings as shell variable assignments."""
    return "".join(f"{name}={shlex.quote(value)}\n" for name, value in settings.items())


def _textfile_bundle(spec: ClusterSpec, member: Member, clients: ExpiryByClient) -> str:
    if spec.configuration.metrics_textfile is None:
        return ""
    expiries = [f"{client}={end.timestamp():.0f}" for client, end in sorted(clients.items())]
    settings = {
        "DIRECTORY": spec.configuration.metrics_textfile,
        "CLUSTER": spec.name,
        "MEMBER": member.name,
        "ENDPOINT": member.loopback_client_url,
        "CLIENTS": " ".join(expiries),
    }
    files = _source_files("textfile")
    files["settings"] = settings_file(settings)
    return pack_public(files)


def _source_files(folder: str) -> dict[str, str]:
    return {path.name: library.program_text(path) for path in (SOURCES / folder).iterdir()}
