"""Reads what is inside a packed file. Its first bytes show the packing, never its name."""

import bz2
import gzip
import lzma
import subprocess
import tarfile
import zipfile
import zlib
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from functools import partial
from typing import IO, cast

from etcd_cluster.operations.observe.pages import is_database

Opener = Callable[[], AbstractContextManager[IO[bytes]]]

START = 512  # bytes that show the kind of a file
SIGNATURES = {  # with their offsets. tar is first, because it begins with any name
    "tar": (257, b"ustar"),
    "gzip": (0, b"\x1f\x8b"),
    "xz": (0, b"\xfd7zXZ\0"),
    "bzip2": (0, b"BZh"),
    "zstd": (0, b"\x28\xb5\x2f\xfd"),
    "zip": (0, b"PK\3\4"),
}
ZIP_ENCRYPTED = 1  # a flag of an entry
MOST_NAMES = 5  # in a message
FAULTS = (
    OSError,
    EOFError,
    RuntimeError,  # a zip file with a password, or with a method that Python does not have
    zlib.error,
    lzma.LZMAError,
    tarfile.TarError,
    zipfile.BadZipFile,
)


class UnsupportedPackingError(Exception):
    """The file may be whole, but a person has to unpack it. The text says why."""


def packing_of(start: bytes) -> str:
    """The packing of a file that begins with these bytes; empty if it has none that is known."""
    for name, (offset, signature) in SIGNATURES.items():
        if start.startswith(signature, offset):
            return name
    return ""


def open_packed(file: IO[bytes], kind: str) -> AbstractContextManager[IO[bytes]]:
    """The unpacked bytes, or those of the one snapshot in an archive.

    A damaged file raises one of FAULTS.
    """
    openers: dict[str, Callable[[IO[bytes]], object]] = {
        "tar": _open_tar,
        "gzip": gzip.open,
        "xz": lzma.open,
        "bzip2": bz2.open,
        "zstd": _open_zstd,
        "zip": _open_zip,
    }
    file.seek(0)
    return cast("AbstractContextManager[IO[bytes]]", openers[kind](file))


@contextmanager
def _open_zstd(file: IO[bytes]) -> Iterator[IO[bytes]]:
    """Python reads zstd only from 3.14 on."""
    command = ["zstd", "--decompress", "--stdout", "--quiet"]
    try:
        process = subprocess.Popen(
            command, stdin=file, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
        )
    except FileNotFoundError:
        raise UnsupportedPackingError(
            "it is packed with zstd, and the program zstd is not on PATH"
        ) from None
    with process:
        yield cast("IO[bytes]", process.stdout)
    if process.returncode:
        raise EOFError(f"zstd ended with exit code {process.returncode}")


@contextmanager
def _open_tar(file: IO[bytes]) -> Iterator[IO[bytes]]:
    with tarfile.open(fileobj=file, mode="r:") as archive:
        entries = [entry for entry in archive if entry.isfile()]
        files = [
            (entry.name, cast("Opener", partial(archive.extractfile, entry))) for entry in entries
        ]
        open_snapshot = _find_snapshot(files)
        with open_snapshot() as snapshot:
            yield snapshot


@contextmanager
def _open_zip(file: IO[bytes]) -> Iterator[IO[bytes]]:
    with zipfile.ZipFile(file) as archive:
        if any(entry.flag_bits & ZIP_ENCRYPTED for entry in archive.infolist()):
            raise UnsupportedPackingError("it has a password")
        entries = [entry for entry in archive.infolist() if not entry.is_dir()]
        files = [(entry.filename, partial(archive.open, entry)) for entry in entries]
        open_snapshot = _find_snapshot(files)
        with open_snapshot() as snapshot:
            yield snapshot


def _find_snapshot(files: Sequence[tuple[str, Opener]]) -> Opener:
    """The one file of an archive that can be the snapshot. Names in an archive are never paths.

    Backups often have certificates beside the snapshot, also packed ones.
    """
    databases = []
    packed = []
    for name, opener in files:
        with opener() as file:
            start = file.read(START)
        if is_database(start):
            databases.append((name, opener))
        elif packing_of(start):
            packed.append((name, opener))
    candidates = databases or packed
    if not candidates:
        raise UnsupportedPackingError("it has no snapshot of etcd")
    if len(candidates) > 1:
        names = ", ".join(repr(name) for name, _ in candidates[:MOST_NAMES])
        raise UnsupportedPackingError(
            f"it has {len(candidates)} files that can be the snapshot, such as {names}"
        )
    [(_, opener)] = candidates
    return opener
