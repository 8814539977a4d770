"""Downloads, verifies and packs releases and images on the machine that runs Pulumi.

Each artifact is a single file. It is created once, and verified before it gets its final name.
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
from etcd_cluster.components.engine import messages
from etcd_cluster.local.downloads import DownloadError, copy_response, open_url

SECONDS = 60  # timeout while a server sends no data
FASTEST = 1  # gzip level, which already halves the upload
# Several hypervisors need the same image at the same time: it is downloaded once.
_DOWNLOADING = Lock()


class ArtifactError(Exception):
    """A release or image could not be downloaded, read or verified."""


class Upload(NamedTuple):
    """A file to upload, with its checksum (empty if each binary in it has its own)."""

    file: Path
    sha256: str


def file_sha256(path: Path) -> str:
    """Return the SHA-256 checksum of a file in hexadecimal."""
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def url_without_secrets(url: str) -> str:
    """Return the URL without its directories, query and fragment, which may contain a token."""
    parts = urllib.parse.urlsplit(url)
    folders, _, file = parts.path.rpartition("/")
    ellipsis = ".../" if folders else ""
    return f"{parts.scheme}://{parts.netloc}/{ellipsis}{file}"


def verify_file(path: Path, sha256: str) -> Path:
    """Return `path`, or raise ArtifactError if the file has a different checksum."""
    _require_checksum(path, sha256, str(path))
    return path


def download_file(url: str, sha256: str, target: Path) -> Path:
    """Download `url` to `target` unless a valid copy exists, and return `target`.

    Raise ArtifactError if the download fails or has the wrong checksum.
    """
    source = url_without_secrets(url)

    def report(progress: str) -> None:
        pulumi.log.info(f"downloading {source}: {progress}", ephemeral=True)

    def download(new: Path) -> None:
        messages.inform(f"downloading {source}")
        try:
            with open_url(url, seconds=SECONDS) as response, new.open("wb") as file:
                copy_response(url, response, file, report)
        except DownloadError as error:
            problem = f"could not download {source} to this machine: {error.reason}"
            fix = "correct the URL, or copy the file to this machine and configure its path"
            raise ArtifactError(_with_fix(problem, fix)) from None
        _require_checksum(new, sha256, source)

    with _DOWNLOADING:
        if target.exists() and file_sha256(target) == sha256:
            return target
        return _create_atomically(target, download)


def pack_directory(directory: Path, checksums: Mapping[str, str], target: Path) -> Path:
    """Pack the files listed in `checksums` into `target`, unless it exists, and return it.

    Raise ArtifactError if a file has the wrong checksum. The archive is reproducible, because it is
    an input of the upload resources.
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
    """Unpack a bzip2, xz or Debian file into `cache`, and return the file to upload.

    Other files are returned unchanged. Raise ArtifactError if the file is corrupt.
    """
    folder = cache / f"unpacked-{checked.sha256}"
    for file in folder.glob("[0-9a-f]*"):
        if file_sha256(file) == file.name:
            return Upload(file, file.name)
    try:
        content = unpacked_content(checked.file)
    except ValueError as error:
        problem = f"could not unpack {checked.file}: {error}"
        fix = "configure an intact file and its checksum"
        raise ArtifactError(_with_fix(problem, fix)) from None
    if not content:
        return checked
    sha256 = hashlib.sha256(content).hexdigest()
    return Upload(_create_atomically(folder / sha256, lambda new: new.write_bytes(content)), sha256)


def _require_checksum(path: Path, sha256: str, source: str) -> None:
    actual = file_sha256(path)
    if actual != sha256:
        problem = f"{source} has the SHA-256 checksum {actual}, but {sha256} is expected"
        fix = "get the file again, and compare the configured checksum with its publisher's"
        raise ArtifactError(_with_fix(problem, fix))


def _with_fix(problem: str, fix: str) -> str:
    return f"{problem}; no host was changed.\nTo fix this, {fix}."


def _add_executable(archive: tarfile.TarFile, path: Path) -> None:
    entry = tarfile.TarInfo(path.name)
    entry.size = path.stat().st_size
    entry.mode = 0o755
    with path.open("rb") as file:
        archive.addfile(entry, file)


def _create_atomically(target: Path, create: Callable[[Path], object]) -> Path:
    """Let `create` write a temporary file, then rename it to `target` and return that path.

    This makes concurrent runs safe.
    """
    target.parent.mkdir(parents=True, exist_ok=True)
    new = target.with_name(f".{target.name}.{os.getpid()}")
    try:
        create(new)
        new.rename(target)
    finally:
        new.unlink(missing_ok=True)
    return target
