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
MOST_NAMES = 5  # in a message
# RuntimeError: a zip file with a password, or with a method that Python does not have
FAULTS = (
    OSError,
    EOFError,
    RuntimeError,
    zlib.error,
    lzma.LZMAError,
    tarfile.TarError,
    zipfile.BadZipFile,
)


class UnsupportedPackingError(Exception):
    """The file may be whole, but a person has to unpack it. The text says why."""


def packing_of(start: bytes) -> str:
    """The packing of a file that begins with these bytes; empty if it has none that is known."""
    return next(
        (
            name
            for name, (offset, signature) in SIGNATURES.items()
            if start.startswith(signature, offset)
        ),
        "",
    )


def open_packed(file: IO[bytes], kind: str) -> AbstractContextManager[IO[bytes]]:
    """The unpacked bytes, or those of the one snapshot in an archive. A damaged file raises one of FAULTS."""
    openers: dict[str, Callable[[IO[bytes]], object]] = {
        "tar": _from_tar,
        "gzip": gzip.open,
        "xz": lzma.open,
        "bzip2": bz2.open,
        "zstd": _from_zstd,
        "zip": _from_zip,
    }
    file.seek(0)
    return cast("AbstractContextManager[IO[bytes]]", openers[kind](file))


@contextmanager
def _from_zstd(file: IO[bytes]) -> Iterator[IO[bytes]]:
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
def _from_tar(file: IO[bytes]) -> Iterator[IO[bytes]]:
    with tarfile.open(fileobj=file, mode="r:") as archive:
        files = [
            (one.name, cast("Opener", partial(archive.extractfile, one)))
            for one in archive
            if one.isfile()
        ]
        with _only_snapshot(files)() as snapshot:
            yield snapshot


@contextmanager
def _from_zip(file: IO[bytes]) -> Iterator[IO[bytes]]:
    with zipfile.ZipFile(file) as archive:
        if any(one.flag_bits & 1 for one in archive.infolist()):
            raise UnsupportedPackingError("it has a password")
        files = [
            (one.filename, partial(archive.open, one))
            for one in archive.infolist()
            if not one.is_dir()
        ]
        with _only_snapshot(files)() as snapshot:
            yield snapshot


def _only_snapshot(files: Sequence[tuple[str, Opener]]) -> Opener:
    """Backups often have certificates beside the snapshot, also packed ones. Names in an archive are never paths."""
    databases, packed = [], []
    for name, opener in files:
        with opener() as file:
            start = file.read(START)
        if is_database(start):
            databases.append((name, opener))
        elif packing_of(start):
            packed.append((name, opener))
    found = databases or packed
    if not found:
        raise UnsupportedPackingError("it has no snapshot of etcd")
    if len(found) > 1:
        names = ", ".join(repr(name) for name, _ in found[:MOST_NAMES])
        raise UnsupportedPackingError(
            f"it has {len(found)} files that can be the snapshot, such as {names}"
        )
    return found[0][1]
