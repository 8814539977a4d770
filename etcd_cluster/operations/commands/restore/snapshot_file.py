"""Makes a checked snapshot of a file on this machine: a snapshot, a packed one, or a copy of member/snap/db.

The file itself never changes. A temporary file has all secrets of the cluster, so it has no name: no other user can
open it, and it is gone also after the command was killed.
"""

import hashlib
import os
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import IO

from etcd_cluster.etcd import paths
from etcd_cluster.operations.commands.restore import packings
from etcd_cluster.operations.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.operations.observe.pages import DamagedError, check_pages, is_database
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.state.fixes import AGAIN, Again, ByHand, FreeSpace, Way, way
from etcd_cluster.operations.state.units import size_text

PAGE, CHECKSUM = 512, 32  # bytes: a snapshot has whole pages, and then its SHA-256
PART = 1 << 20  # bytes that are read at once
MOST_LAYERS = 3  # such as etcd.db.gz in a tar.gz
NO_CHECKSUM = "--no-checksum"


@dataclass(frozen=True)
class SizeLimit:
    """The most bytes that a snapshot can have."""

    free: int = 100 << 30
    member: str = ""  # whose host has no more free space


@dataclass(frozen=True, kw_only=True)
class SnapshotFile:
    """An open snapshot with a right checksum at its end. Whoever opened it closes `content`."""

    content: IO[bytes]
    sha256: str
    was_sealed: bool = False  # the file had no checksum, and this program has added one


def open_snapshot(path: Path, room: SizeLimit, *, no_checksum: bool = False) -> SnapshotFile:
    """The snapshot in this file; OperationError if there is none."""
    try:
        with ExitStack() as files:
            content = _unpacked(
                files.enter_context(path.open("rb", buffering=0)), path, room, files
            )
            was_sealed = _length(content) % PAGE != CHECKSUM and is_database(_start(content))
            if was_sealed:
                content = _sealed(content, path, files, allowed=no_checksum)
            found = SnapshotFile(
                content=content, sha256=_checked(content, path), was_sealed=was_sealed
            )
            files.pop_all()
            return found
    except OSError as error:
        raise InvalidInputError(
            f"{path} cannot be read: {error.strerror}.", another_source()
        ) from None


def another_source(what: str = "another file, a backup or a member", when: str = "") -> Way:
    """The way out if this source has no snapshot."""
    return way(ByHand(task="choose_source", words=f"name {what} with --from"), when=when)


def _unpacked(file: IO[bytes], path: Path, room: SizeLimit, files: ExitStack) -> IO[bytes]:
    for _ in range(MOST_LAYERS):
        if not (kind := packings.packing_of(_start(file))):
            break
        print_progress(f"unpacking {path} ({kind})")
        try:
            with file, packings.open_packed(file, kind) as inner:
                file = _temporary(_bounded(inner, path, room), files)
        except packings.UnsupportedPackingError as error:
            raise InvalidInputError(
                f"{path} cannot be unpacked: {error}.", _unpack_by_hand()
            ) from None
        except packings.FAULTS as error:
            problem = f"{path} cannot be unpacked, because it is damaged or its end is missing ({kind}: {error})."
            raise InvalidInputError(problem, *_after_damage()) from None
    return file


def _bounded(inner: IO[bytes], path: Path, room: SizeLimit) -> Iterator[bytes]:
    length = 0
    while part := inner.read(PART):
        length += len(part)
        if length > room.free:
            raise _too_large(path, room)
        yield part


def _too_large(path: Path, room: SizeLimit) -> RefusalError:
    problem = f"{path} has more than {size_text(room.free)} when it is unpacked"
    if not room.member:
        return RefusalError(f"{problem}.", _unpack_by_hand())
    return RefusalError(
        f"{problem}, and the host of {room.member} has no more free space.",
        way(FreeSpace(member=room.member, path=str(paths.DATA)), AGAIN),
        _unpack_by_hand("the snapshot is only a small part of this file"),
    )


def _sealed(file: IO[bytes], path: Path, files: ExitStack, *, allowed: bool) -> IO[bytes]:
    """A copy of the database with a checksum at its end, as etcd sends a snapshot."""
    if not allowed:
        _used_length(file, path)  # the option would not help a damaged file
        raise RefusalError(
            f"{path} is a database of etcd without a checksum, such as a copy of member/snap/db. Its pages are in "
            "order, but a changed value cannot be found, and the last writes can be missing.",
            another_source(
                "this member, backup or snapshot", "a member, a backup or a snapshot has these data"
            ),
            way(Again(add=(NO_CHECKSUM,)), when="this file is all that is left", loses_data=True),
        )
    with file:
        copy = _temporary(
            _parts(file, _length(file)), files
        )  # first, because etcd may still write to the file
    length = _used_length(copy, path)
    copy.truncate(length)
    copy.seek(length)
    copy.write(_digest(copy, length).digest())
    return copy


def _used_length(file: IO[bytes], path: Path) -> int:
    try:
        return check_pages(
            lambda offset, length: os.pread(file.fileno(), length, offset), _length(file)
        )
    except DamagedError as error:
        raise InvalidInputError(
            f"{path} is no complete snapshot: {error}.", *_after_damage()
        ) from None


def _checked(file: IO[bytes], path: Path) -> str:
    """The SHA-256 of the whole file."""
    length = _length(file)
    if length % PAGE == CHECKSUM:
        digest, end = (
            _digest(file, length - CHECKSUM),
            os.pread(file.fileno(), CHECKSUM, length - CHECKSUM),
        )
        if digest.digest() == end:
            digest.update(end)
            return digest.hexdigest()
    problem = f"{path} is no complete snapshot: its checksum is wrong or missing."
    if is_database(_start(file)):
        raise InvalidInputError(problem, *_after_damage())
    other = f"it is encrypted, or packed with another program than {', '.join(packings.SIGNATURES)}"
    saved = another_source("a file of 'etcdctl snapshot save'", "it is something else")
    raise InvalidInputError(problem, _unpack_by_hand(other), saved)


def _temporary(parts: Iterable[bytes], files: ExitStack) -> IO[bytes]:
    """Errors of this file are no OSError, so that they are not taken for errors of the parts."""
    try:
        file = files.enter_context(tempfile.TemporaryFile(buffering=0))  # noqa: SIM115
    except OSError as error:
        raise _no_room(error) from None
    for part in parts:
        try:
            rest = memoryview(part)
            while rest:
                rest = rest[file.write(rest) :]
        except OSError as error:
            raise _no_room(error) from None
    return file


def _no_room(error: OSError) -> OperationError:
    elsewhere = ByHand(task="set_tmpdir", words="set TMPDIR to a directory with enough free space")
    problem = (
        f"a temporary copy of the snapshot cannot be written on this machine: {error.strerror}."
    )
    return OperationError(problem, way(elsewhere, AGAIN))


def _unpack_by_hand(when: str = "") -> Way:
    words = "unpack the file yourself, and name the snapshot with --from"
    return way(ByHand(task="unpack", words=words), when=when)


def _after_damage() -> tuple[Way, ...]:
    copy = ByHand(task="copy_file", words="copy the file again")
    return way(copy, AGAIN, when="the original is whole"), another_source(when="it is damaged too")


def _digest(file: IO[bytes], length: int) -> "hashlib._Hash":
    digest = hashlib.sha256()
    for part in _parts(file, length):
        digest.update(part)
    return digest


def _parts(file: IO[bytes], length: int) -> Iterator[bytes]:
    return (
        os.pread(file.fileno(), min(PART, length - offset), offset)
        for offset in range(0, length, PART)
    )


def _start(file: IO[bytes]) -> bytes:
    return os.pread(file.fileno(), packings.START, 0)


def _length(file: IO[bytes]) -> int:
    return os.fstat(file.fileno()).st_size
