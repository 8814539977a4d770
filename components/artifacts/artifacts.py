"""Releases and images on this machine.

Each is one file, which is created once, and checked before it gets its name.
"""

import gzip
import hashlib
import os
import tarfile
import urllib.parse
from collections.abc import Callable, Mapping
from pathlib import Path
from threading import Lock
from typing import NamedTuple

import pulumi

from etcd_cluster.components.artifacts.unpacking import unpacked_content
from etcd_cluster.operations.downloads import DownloadError, copy_response, open_url

SECONDS = 60  # without data from a server
FASTEST = 1  # level of gzip, which already halves the upload
# Several hypervisors need the same image at the same time: it is downloaded once.
_DOWNLOADING = Lock()


class ArtifactError(Exception):
    """A file that is not available, with the reason."""


class Upload(NamedTuple):
    """A file for hosts, and the checksum that they compare; empty if each program has one."""

    file: Path
    sha256: str


def file_sha256(path: Path) -> str:
    """The SHA-256 of a file."""
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def url_without_secrets(url: str) -> str:
    """The URL with its host and file name only: the other parts may contain a token."""
    parts = urllib.parse.urlsplit(url)
    folders, _, file = parts.path.rpartition("/")
    ellipsis = ".../" if folders else ""
    return f"{parts.scheme}://{parts.netloc}/{ellipsis}{file}"


def verify_file(path: Path, sha256: str) -> Path:
    """The file; ArtifactError if it has another checksum."""
    _require_checksum(path, sha256, str(path))
    return path


def download_file(url: str, sha256: str, target: Path) -> Path:
    """The file, downloaded if it is missing; ArtifactError if that fails or gives another file."""
    source = url_without_secrets(url)

    def report(progress: str) -> None:
        pulumi.log.info(f"downloading {source}: {progress}", ephemeral=True)

    def download(new: Path) -> None:
        pulumi.log.info(f"downloading {source}")
        try:
            with open_url(url, seconds=SECONDS) as response, new.open("wb") as file:
                copy_response(url, response, file, report)
        except DownloadError as error:
            problem = f"could not download {source} to this machine: {error.reason}"
            raise ArtifactError(f"{problem}; nothing was changed") from None
        _require_checksum(new, sha256, source)

    with _DOWNLOADING:
        if target.exists() and file_sha256(target) == sha256:
            return target
        return _create_atomically(target, download)


def pack_directory(directory: Path, checksums: Mapping[str, str], target: Path) -> Path:
    """The files of a directory as a compressed archive; ArtifactError if one has another checksum.

    The same files give the same archive, because it is an input of uploads.
    """
    if target.exists():
        return target

    def pack(new: Path) -> None:
        with (
            new.open("wb") as raw,
            gzip.GzipFile("", "wb", FASTEST, raw, mtime=0) as stream,
            tarfile.open(fileobj=stream, mode="w") as archive,
        ):
            for name, sha256 in sorted(checksums.items()):
                _add_executable(archive, verify_file(directory / name, sha256))

    return _create_atomically(target, pack)


def unpack_for_hosts(checked: Upload, cache: Path) -> Upload:
    """The file in a form that every host can read; ArtifactError if it is damaged."""
    folder = cache / f"unpacked-{checked.sha256}"
    for file in folder.glob("[0-9a-f]*"):
        if file_sha256(file) == file.name:
            return Upload(file, file.name)
    try:
        content = unpacked_content(checked.file)
    except ValueError as error:
        problem = f"could not unpack {checked.file}: {error}; nothing was changed"
        raise ArtifactError(problem) from None
    if not content:
        return checked
    sha256 = hashlib.sha256(content).hexdigest()
    return Upload(_create_atomically(folder / sha256, lambda new: new.write_bytes(content)), sha256)


def _require_checksum(path: Path, sha256: str, source: str) -> None:
    actual = file_sha256(path)
    if actual != sha256:
        raise ArtifactError(
            f"{source} has the SHA-256 checksum {actual}, but {sha256} is expected; "
            "nothing was changed"
        )


def _add_executable(archive: tarfile.TarFile, path: Path) -> None:
    entry = tarfile.TarInfo(path.name)
    entry.size = path.stat().st_size
    entry.mode = 0o755
    with path.open("rb") as file:
        archive.addfile(entry, file)


def _create_atomically(target: Path, create: Callable[[Path], object]) -> Path:
    """Creates the target under another name first: two runs may create it at the same time."""
    target.parent.mkdir(parents=True, exist_ok=True)
    new = target.with_name(f".{target.name}.{os.getpid()}")
    try:
        create(new)
        new.rename(target)
    finally:
        new.unlink(missing_ok=True)
    return target
