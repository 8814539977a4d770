"""A mirror with the files of a bundle, under the names of their publishers."""

import hashlib
import io
import tarfile
from collections.abc import Mapping
from importlib import metadata
from pathlib import Path

from etcd_cluster.operations.commands.init.software import ETCD_VERSION, RESTIC_VERSION
from etcd_cluster.operations.commands.shared.own_package import plugin_versions

PULUMI_VERSION = metadata.version("pulumi")
ETCD = f"etcd-v{ETCD_VERSION}-linux-amd64.tar.gz"
RESTIC = f"restic_{RESTIC_VERSION}_linux_amd64.bz2"


def pulumi_name(platform: str = "linux-amd64") -> str:
    return f"pulumi-v{PULUMI_VERSION}-{platform.replace('amd64', 'x64')}.tar.gz"


def plugin_names(platform: str = "linux-amd64") -> dict[str, str]:
    return {name: f"pulumi-resource-{name}-v{version}-{platform}.tar.gz" for name, version in plugin_versions().items()}


def pack(file: Path, programs: Mapping[str, bytes]) -> None:
    with tarfile.open(file, "w:gz", compresslevel=0) as archive:
        for name, content in programs.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o755
            archive.addfile(entry, io.BytesIO(content))


def publish_checksums(shelf: Path) -> None:
    """Those of Pulumi, etcd and restic."""
    lists = {
        "SHA256SUMS": [shelf / ETCD, shelf / RESTIC],
        f"pulumi-{PULUMI_VERSION}-checksums.txt": shelf.glob("pulumi-v*"),
    }
    for name, files in lists.items():
        lines = [f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n" for file in files]
        (shelf / name).write_text("".join(lines))
