"""Opens a local file as a verified snapshot. It can also be packed, or a copy of member/snap/db.

The original file is never modified. Temporary files contain all the cluster's secrets, so they are
unnamed: no other user can open them, and they disappear even if the command is killed.
"""

import hashlib
import os
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import IO

from etcd_cluster.advice.actions import AGAIN, Again, ByHand, FreeSpace
from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.advice.fixes import Fix, FixOption, fix_option
from etcd_cluster.common.units import size_text
from etcd_cluster.etcd import paths
from etcd_cluster.local import memory
from etcd_cluster.local.progress import print_progress
from etcd_cluster.snapshot.pages import DamagedError, check_pages, is_database
from etcd_cluster.workflows.restore import packings

PAGE = 512  # bytes. A snapshot consists of whole pages
CHECKSUM = 32  # bytes of the SHA-256 that follows them
PART = 1 << 20  # bytes that are read at once
NO_CHECKSUM = "--no-checksum"


@dataclass(frozen=True)
class SizeLimit:
    """The maximum size of an unpacked snapshot, in bytes."""

    free: int = 100 << 30
    member: str = ""  # the member whose free disk space sets this limit


@dataclass(frozen=True, kw_only=True)
class SnapshotFile:
    """An open snapshot that ends with a valid checksum. The caller must close `content`."""

    content: IO[bytes]
    sha256: str
    was_sealed: bool = False  # the file had no checksum, so one was appended


def open_snapshot(path: Path, limit: SizeLimit, *, no_checksum: bool = False) -> SnapshotFile:
    """Unpack, verify and return the snapshot in a file. Raise OperationError if there is none."""
    try:
        with ExitStack() as files:
            original = files.enter_context(path.open("rb", buffering=0))
            content = _unpack_file(original, path, limit, files)
            if not is_database(_first_bytes(content)):
                raise _unknown_content_error(f"{path} is not a snapshot of etcd.")
            if _length(content) > limit.free:
                raise _too_large_refusal(path, limit)
            lacks_checksum = not _has_checksum_length(content)
            if lacks_checksum:
                content = _copy_with_checksum(content, path, files, allowed=no_checksum)
            sha256 = _check_snapshot(content, path)
            files.pop_all()
            return SnapshotFile(content=content, sha256=sha256, was_sealed=lacks_checksum)
    except OSError as error:
        problem = f"{path} cannot be read: {error.strerror}."
        raise InvalidInputError(problem, another_source()) from None


def another_source(what: str = "another file, a backup or a member", when: str = "") -> FixOption:
    """Return the fix that tells the user to choose another snapshot or backup with --from."""
    return fix_option(ByHand(task="choose_source", text=f"name {what} with --from"), when=when)


def _unpack_file(file: IO[bytes], path: Path, limit: SizeLimit, files: ExitStack) -> IO[bytes]:
    for _ in range(packings.MOST_LAYERS):
        kind = packings.packing_of(_first_bytes(file))
        if not kind:
            break
        print_progress(f"unpacking {path} ({kind})")
        try:
            with file, packings.open_packed(file, kind) as inner:
                if inner.name:
                    print_progress(_choice_text(inner))
                file = _write_temporary_file(_read_within_limit(inner.content, path, limit), files)
        except MemoryError:
            problem = f"{path} is not unpacked, because {memory.TOO_MUCH}."
            raise InvalidInputError(problem, _unpack_by_hand()) from None
        except packings.UnsupportedPackingError as error:
            problem = f"{path} cannot be unpacked: {error}."
            raise InvalidInputError(problem, _unpack_by_hand()) from None
        except packings.FAULTS as error:
            problem = (
                f"{path} cannot be unpacked, "
                f"because it is damaged or its end is missing ({kind}: {error})."
            )
            raise InvalidInputError(problem, *_damage_fix()) from None
    return file


def _choice_text(inner: packings.Unpacked) -> str:
    """Return a message naming the file chosen from an archive, and the files that were skipped."""
    text = f"taking {inner.name!r} from the archive"
    if inner.left_out:
        text += f". No snapshot was recognized in {packings.names_text(inner.left_out)}"
    return text


def _read_within_limit(inner: IO[bytes], path: Path, limit: SizeLimit) -> Iterator[bytes]:
    length = 0
    while part := inner.read(PART):
        if not length and not is_database(part) and not packings.packing_of(part):
            raise _unknown_content_error(f"{path} has no snapshot of etcd when it is unpacked.")
        length += len(part)
        if length > limit.free:
            raise _too_large_refusal(path, limit)
        yield part


def _too_large_refusal(path: Path, limit: SizeLimit) -> RefusalError:
    problem = f"the content of {path} is larger than {size_text(limit.free)}"
    if not limit.member:
        return RefusalError(f"{problem}.", _unpack_by_hand())
    return RefusalError(
        f"{problem}, and the host of {limit.member} has no more free space.",
        fix_option(FreeSpace(member=limit.member, path=str(paths.DATA)), AGAIN),
        _unpack_by_hand("the snapshot is only a small part of this file"),
    )


def _copy_with_checksum(
    file: IO[bytes], path: Path, files: ExitStack, *, allowed: bool
) -> IO[bytes]:
    """Return a temporary copy of an etcd database plus a checksum. Refuse unless `allowed`."""
    if not allowed:
        _used_length(file, path)  # the option would not help a damaged file
        raise _no_checksum_refusal(path)
    with file:
        # Copy before checking, because etcd may still be writing to the file.
        copy = _write_temporary_file(_read_parts(file, _length(file)), files)
    length = _used_length(copy, path)
    copy.truncate(length)
    copy.seek(length)
    copy.write(_digest(copy, length).digest())
    return copy


def _no_checksum_refusal(path: Path) -> RefusalError:
    has_data = "a member, a backup or a snapshot has this data"
    return RefusalError(
        f"{path} is a database of etcd without a checksum, such as a copy of member/snap/db. "
        "Its pages are intact, but a changed value cannot be detected, "
        "and the last writes can be missing.",
        another_source("this member, backup or snapshot", has_data),
        fix_option(
            Again(add=(NO_CHECKSUM,)), when="this file is all that is left", loses_data=True
        ),
    )


def _used_length(file: IO[bytes], path: Path) -> int:
    def read_bytes(offset: int, length: int) -> bytes:
        return os.pread(file.fileno(), length, offset)

    try:
        return check_pages(read_bytes, _length(file))
    except DamagedError as error:
        problem = f"{path} is not a complete snapshot: {error}."
        raise InvalidInputError(problem, *_damage_fix()) from None


def _check_snapshot(file: IO[bytes], path: Path) -> str:
    """Verify the checksum at the end of the file, and return the SHA-256 of the whole file."""
    if _has_checksum_length(file):
        pages_length = _length(file) - CHECKSUM
        digest = _digest(file, pages_length)
        checksum = os.pread(file.fileno(), CHECKSUM, pages_length)
        if digest.digest() == checksum:
            digest.update(checksum)
            return digest.hexdigest()
    problem = f"{path} is not a complete snapshot: its checksum is wrong or missing."
    raise InvalidInputError(problem, *_damage_fix())


def _unknown_content_error(problem: str) -> InvalidInputError:
    programs = ", ".join(packings.SIGNATURES)
    return InvalidInputError(
        problem,
        _unpack_by_hand(f"it is encrypted, or packed with a tool other than {programs}"),
        another_source("a file of 'etcdctl snapshot save'", "it is something else"),
    )


def _has_checksum_length(file: IO[bytes]) -> bool:
    return _length(file) % PAGE == CHECKSUM


def _write_temporary_file(parts: Iterable[bytes], files: ExitStack) -> IO[bytes]:
    """Write `parts` to a new temporary file and return it. Raise OperationError if writing fails.

    Callers treat OSError as a failure to read `parts`.
    """
    try:
        file = files.enter_context(tempfile.TemporaryFile(buffering=0))  # noqa: SIM115
    except OSError as error:
        raise _temporary_file_error(error) from None
    for part in parts:
        try:
            rest = memoryview(part)
            while rest:
                rest = rest[file.write(rest) :]
        except OSError as error:
            raise _temporary_file_error(error) from None
    return file


def _temporary_file_error(error: OSError) -> OperationError:
    elsewhere = ByHand(task="set_tmpdir", text="set TMPDIR to a directory with enough free space")
    return OperationError(
        f"a temporary copy of the snapshot cannot be written on this machine: {error.strerror}.",
        fix_option(elsewhere, AGAIN),
    )


def _unpack_by_hand(when: str = "") -> FixOption:
    text = "unpack the file yourself, and name the snapshot with --from"
    return fix_option(ByHand(task="unpack", text=text), when=when)


def _damage_fix() -> Fix:
    copy = ByHand(task="copy_file", text="copy the file again")
    return fix_option(copy, AGAIN, when="the original is intact"), another_source(
        when="it is damaged too"
    )


def _digest(file: IO[bytes], length: int) -> hashlib._Hash:
    digest = hashlib.sha256()
    for part in _read_parts(file, length):
        digest.update(part)
    return digest


def _read_parts(file: IO[bytes], length: int) -> Iterator[bytes]:
    for offset in range(0, length, PART):
        yield os.pread(file.fileno(), min(PART, length - offset), offset)


def _first_bytes(file: IO[bytes]) -> bytes:
    return os.pread(file.fileno(), packings.START, 0)


def _length(file: IO[bytes]) -> int:
    return os.fstat(file.fileno()).st_size
