"""A mirror with the files of a bundle, under the names of their publishers."""

import hashlib
import io
import re
import subprocess
import tarfile
import zipfile
from collections.abc import Iterable, Mapping
from importlib import metadata
from pathlib import Path

from etcd_cluster.project.init.software import ETCD_VERSION, RESTIC_VERSION
from etcd_cluster.project.own_package import plugin_versions

PROJECT = Path(__file__).parents[2]
PULUMI_VERSION = metadata.version("pulumi")  # of a bundle
[TOOLCHAIN_VERSION] = re.findall(r"/pkg/v3 v(\S+)", (PROJECT / "toolchain/pulumi/go.mod").read_text())
SDK = "https://get.pulumi.com/releases/sdk"
ETCD = f"etcd-v{ETCD_VERSION}-linux-amd64.tar.gz"
ETCD_RELEASE = f"https://github.com/etcd-io/etcd/releases/download/v{ETCD_VERSION}"
RESTIC = f"restic_{RESTIC_VERSION}_linux_amd64.bz2"
LANGUAGE_HOST = b"""#!/bin/sh
python=$PWD/.venv/bin/python
[ -x "$python" ] || python=python3
exec "$python" -uP "${0%/*}/host.py" "$@"
"""


def pulumi_name(platform: str = "linux-amd64", version: str = PULUMI_VERSION) -> str:
    return f"pulumi-v{version}-{platform.replace('amd64', 'x64')}.tar.gz"


def plugin_names(platform: str = "linux-amd64") -> dict[str, str]:
    return {name: f"pulumi-resource-{name}-v{version}-{platform}.tar.gz" for name, version in plugin_versions().items()}


def pack(file: Path, programs: Mapping[str, bytes]) -> None:
    with tarfile.open(file, "w:gz", compresslevel=0) as archive:
        for name, content in programs.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o755
            archive.addfile(entry, io.BytesIO(content))


def pack_toolchain(shelf: Path, version: str = PULUMI_VERSION) -> None:
    """Our own builds of Pulumi and its plugins, as a release with this version."""
    tools = Path(subprocess.check_output([PROJECT / "toolchain/build"], text=True).strip())
    pulumi = {
        "pulumi/pulumi": (tools / "pulumi").read_bytes(),
        "pulumi/pulumi-language-python": LANGUAGE_HOST,
        "pulumi/host.py": (PROJECT / "toolchain/language/host.py").read_bytes(),
    }
    pack(shelf / pulumi_name(version=version), pulumi)
    for plugin, name in plugin_names().items():
        program = tools / f"pulumi-resource-{plugin}"
        pack(shelf / name, {program.name: program.read_bytes()})
    publish_pulumi_checksums(shelf, version)


def pack_etcd(shelf: Path, binaries: Path) -> tuple[Path, Path]:
    """The binaries of this folder as a release of etcd. Returns its archive and its checksums."""
    folder = ETCD.removesuffix(".tar.gz")
    pack(shelf / ETCD, {f"{folder}/{name}": (binaries / name).read_bytes() for name in ("etcd", "etcdctl", "etcdutl")})
    write_checksums(shelf / "SHA256SUMS", [shelf / ETCD])
    return shelf / ETCD, shelf / "SHA256SUMS"


def write_checksums(target: Path, files: Iterable[Path]) -> None:
    target.write_text("".join(f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n" for file in files))


def publish_pulumi_checksums(shelf: Path, version: str) -> None:
    write_checksums(shelf / f"pulumi-{version}-checksums.txt", shelf.glob("pulumi-v*"))


def publish_checksums(shelf: Path) -> None:
    """Those of Pulumi, etcd and restic."""
    write_checksums(shelf / "SHA256SUMS", [shelf / ETCD, shelf / RESTIC])
    publish_pulumi_checksums(shelf, PULUMI_VERSION)


def write_empty_wheel(shelf: Path, name: str, version: str, tag: str = "any") -> Path:
    file = shelf / f"{name}-{version}-py3-none-{tag}.whl"
    with zipfile.ZipFile(file, "w") as wheel:
        info = f"{name}-{version}.dist-info"
        wheel.writestr(f"{info}/METADATA", f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n")
        wheel.writestr(f"{info}/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
        wheel.writestr(f"{info}/RECORD", "")
    return file
