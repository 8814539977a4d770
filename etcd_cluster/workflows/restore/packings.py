"""Reads compressed files and archives. The format is detected from the content, never the name."""

import bz2
import gzip
import lzma
import tarfile
import tempfile
import zipfile
import zlib
from collections.abc import Callable, Iterator, Sequence
from compression import zstd
from contextlib import AbstractContextManager, contextmanager
from functools import partial
from typing import IO, Any, NamedTuple, cast

from etcd_cluster.common.decoding import MALFORMED
from etcd_cluster.local.memory import UNPACKING, limited_memory
from etcd_cluster.snapshot.pages import is_database

Opener = Callable[[], AbstractContextManager[IO[bytes]]]
Files = Sequence[tuple[str, Opener]]  # the name and opener of each file in an archive

START = 512  # bytes needed to detect the format of a file
HEAD = 32 << 20  # bytes of a packed file in an archive that are searched for a snapshot
MOST_LAYERS = 3  # such as etcd.db.gz in a tar.gz
# pzstd starts a file with a skippable frame.
ZSTD_SKIPPABLE = tuple(bytes([first]) + b"\x2a\x4d\x18" for first in range(0x50, 0x60))
# By default, zstd rejects the windows of more than 128 MiB that `zstd --long` writes.
ZSTD_LONG: dict[int, int] = {zstd.DecompressionParameter.window_log_max: 31}
ZSTD_WINDOW = 1 << 31
# Offset and magic bytes. tar is first, because it starts with a file name that could match others.
SIGNATURES: dict[str, tuple[int, bytes | tuple[bytes, ...]]] = {
    "tar": (257, b"ustar"),
    "gzip": (0, b"\x1f\x8b"),
    "xz": (0, b"\xfd7zXZ\0"),
    "bzip2": (0, b"BZh"),
    "zstd": (0, (b"\x28\xb5\x2f\xfd", *ZSTD_SKIPPABLE)),
    "zip": (0, b"PK\3\4"),
}
ZIP_ENCRYPTED = 1  # a flag of an entry
ZIP_METHODS = (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED, zipfile.ZIP_BZIP2, zipfile.ZIP_LZMA)
MOST_NAMES = 5  # in a message
FAULTS = (
    *MALFORMED,  # such as a damaged name in a zip archive
    OSError,
    EOFError,
    RuntimeError,  # a zip feature that Python does not support
    zlib.error,
    lzma.LZMAError,
    zstd.ZstdError,
    tarfile.TarError,
    zipfile.BadZipFile,
)


class UnsupportedPackingError(Exception):
    """The file may be intact, but the user must unpack it. The message says why."""


class _NoSnapshotError(UnsupportedPackingError):
    """The archive contains no file that could be a snapshot."""


class Unpacked(NamedTuple):
    """The content of a compressed file, or of the snapshot in an archive."""

    content: IO[bytes]
    name: str = ""  # of this file in an archive
    left_out: tuple[str, ...] = ()  # the other files of that archive


def packing_of(start: bytes) -> str:
    """Return the archive or compression format of a file with these first bytes, or "" if none."""
    for name, (offset, signature) in SIGNATURES.items():
        if start.startswith(signature, offset):
            return name
    return ""


def names_text(names: Sequence[str]) -> str:
    """Return the first MOST_NAMES names, quoted and comma-separated, plus a count of the rest."""
    more = f" and {len(names) - MOST_NAMES} more" if len(names) > MOST_NAMES else ""
    return ", ".join(map(repr, names[:MOST_NAMES])) + more


@contextmanager
def open_packed(file: IO[bytes], kind: str, layers: int = MOST_LAYERS) -> Iterator[Unpacked]:
    """Yield the decompressed content of a file, or the only snapshot in an archive.

    A damaged file raises one of FAULTS, and a file that needs too much memory raises MemoryError.
    `layers` limits how deeply nested files are searched.
    """
    archives = {"tar": _list_tar, "zip": _list_zip}
    streams: dict[str, Callable[[IO[bytes]], Any]] = {
        "gzip": gzip.open,
        "xz": lzma.open,
        "bzip2": bz2.open,
        "zstd": partial(zstd.open, options=ZSTD_LONG),
    }
    file.seek(0)
    if kind in streams:
        window = ZSTD_WINDOW if kind == "zstd" else 0
        with limited_memory(UNPACKING + window), streams[kind](file) as content:
            yield Unpacked(content)
        return
    with limited_memory(), archives[kind](file) as files:
        name, opener = _find_snapshot(files, layers)
        with opener() as content:
            yield Unpacked(content, name, tuple(other for other, _ in files if other != name))


@contextmanager
def _list_tar(file: IO[bytes]) -> Iterator[Files]:
    with tarfile.open(fileobj=file, mode="r:") as archive:
        entries = [entry for entry in archive if entry.isfile()]
        _check_end_of_tar(file, archive.offset)
        yield [
            (entry.name, cast("Opener", partial(archive.extractfile, entry))) for entry in entries
        ]


def _check_end_of_tar(file: IO[bytes], offset: int) -> None:
    """Raise an error unless the tar archive really ends at `offset`.

    Python treats a damaged or missing header as the end, which could hide a newer snapshot.
    """
    file.seek(offset)
    if file.read(tarfile.BLOCKSIZE) != bytes(tarfile.BLOCKSIZE):
        raise EOFError(f"no valid header at byte {offset}")
    while part := file.read(HEAD):
        if part.strip(b"\0"):
            raise UnsupportedPackingError("it has more data after the end of its tar archive")


@contextmanager
def _list_zip(file: IO[bytes]) -> Iterator[Files]:
    with zipfile.ZipFile(file) as archive:
        entries = [entry for entry in archive.infolist() if not entry.is_dir()]
        if any(entry.flag_bits & ZIP_ENCRYPTED for entry in entries):
            raise UnsupportedPackingError("it has a password")
        if any(entry.compress_type not in ZIP_METHODS for entry in entries):
            raise UnsupportedPackingError("it uses a zip compression method that is not supported")
        yield [(entry.filename, partial(archive.open, entry)) for entry in entries]


def _find_snapshot(files: Files, layers: int) -> tuple[str, Opener]:
    """Return the archive's only possible etcd snapshot, or raise UnsupportedPackingError.

    Entry names are never used as paths. Backups often also contain certificates, sometimes packed.
    """
    candidates = []
    for name, opener in files:
        with opener() as file:
            if _can_be_snapshot(file, layers):
                candidates.append((name, opener))
    if not candidates:
        raise _NoSnapshotError("it has no snapshot of etcd")
    if len(candidates) > 1:
        names = names_text([name for name, _ in candidates])
        raise UnsupportedPackingError(
            f"it has {len(candidates)} files that can be the snapshot, such as {names}"
        )
    return candidates[0]


def _can_be_snapshot(file: IO[bytes], layers: int) -> bool:
    """Return whether the file may be or contain an etcd snapshot. True for unreadable archives."""
    start = file.read(START)
    kind = packing_of(start)
    if not kind:
        return is_database(start)
    if not layers:
        return True
    try:
        with tempfile.TemporaryFile(buffering=0) as head:
            head.write(start + file.read(HEAD))
            with open_packed(head, kind, layers - 1) as inner:
                return bool(inner.name) or _can_be_snapshot(inner.content, layers - 1)
    except _NoSnapshotError:
        return False
    except (UnsupportedPackingError, *FAULTS):
        return True
