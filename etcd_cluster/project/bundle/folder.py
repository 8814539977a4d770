"""Writes the bundle folder. SHA256SUMS is written last, so it marks a complete bundle."""

import json
import shutil
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.common.command import CommandOptions
from etcd_cluster.local.progress import print_progress
from etcd_cluster.project.bundle import archives, install, wheels
from etcd_cluster.project.bundle.install import CHECKSUMS, MANIFEST, file_checksum
from etcd_cluster.project.init import software
from etcd_cluster.project.own_package import plugin_versions
from etcd_cluster.version import VERSION

INSTALLER = "install.py"


@dataclass(frozen=True, kw_only=True)
class BundleRequest(CommandOptions):
    """The target machines of a bundle, and the sources of its files."""

    folder: Path
    platform: str
    python: str
    hosts: str  # the architecture of the members' hosts
    release: str | None
    restic: str | None
    pulumi: str | None
    wheels: str | None


def write_bundle(request: BundleRequest) -> dict[str, str]:
    """Write the offline bundle, reusing valid archives, and return each file's SHA-256 by path."""
    folder = request.folder
    wheels.require_other_source(folder, request.wheels)
    print_progress("reading the published checksums")
    releases = [
        archives.release_archive(software.ETCD, request.release, request.hosts),
        archives.release_archive(software.RESTIC, request.restic, request.hosts),
    ]
    pulumi = archives.pulumi_archive(request.pulumi, request.platform)
    versions = plugin_versions()
    plugins = {
        name: archives.plugin_archive(request.pulumi, request.platform, name, version)
        for name, version in versions.items()
    }
    manifest = {
        "version": VERSION,
        "platform": request.platform,
        "python": request.python,
        "releases": [release.name for release in releases],
        "pulumi": pulumi.name,
        "plugins": [
            {"name": name, "version": versions[name], "file": plugin.name}
            for name, plugin in plugins.items()
        ],
    }
    _begin(folder, json.dumps(manifest, indent=2).encode())

    names = [INSTALLER]
    shutil.copyfile(install.__file__, folder / INSTALLER)
    for archive in (*releases, pulumi, *plugins.values()):
        archives.fetch_archive(archive, folder)
        names.append(archive.name)
    for file in (Path(release.name) for release in releases):  # as `init` expects them
        _write_checksums(folder / file.parent, [file.name])
        names.append(str(file.with_name(CHECKSUMS)))
    names += wheels.fetch_wheels(folder, request.platform, request.python, request.wheels)
    return _write_checksums(folder, [*sorted(names), MANIFEST])


def _begin(folder: Path, manifest: bytes) -> None:
    """Create the bundle's folder and manifest. Raise RefusalError if it has unrelated content."""
    file = folder / MANIFEST
    is_same = file.is_file() and file.read_bytes() == manifest
    if not is_same and folder.exists() and any(folder.iterdir()):
        content = "a bundle for other versions or machines" if file.exists() else "other files"
        raise RefusalError(f"{folder} contains {content}.\nName an empty folder, or a new one.")
    folder.mkdir(parents=True, exist_ok=True)
    (folder / CHECKSUMS).unlink(missing_ok=True)
    if not is_same:
        file.write_bytes(manifest)


def _write_checksums(folder: Path, names: Iterable[str]) -> dict[str, str]:
    checksums = {name: file_checksum(folder / name) for name in names}
    lines = [f"{checksum}  {name}\n" for name, checksum in checksums.items()]
    (folder / CHECKSUMS).write_text("".join(lines))
    return checksums
