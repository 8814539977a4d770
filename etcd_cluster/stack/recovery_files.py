"""Writes the files in `.recovery/` on the operator's machine, which survive `pulumi destroy`.

Only their owner can read them, and git ignores them.
"""

import hashlib
import os
import tempfile
from collections.abc import AsyncGenerator, Mapping
from contextlib import aclosing, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import BinaryIO

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.invocation import typed_command

PAGE = "recovery.md"
CHECKSUM_BYTES = 32  # a snapshot ends with the SHA-256 of everything before


async def save_snapshot(path: Path, parts: AsyncGenerator[bytes]) -> None:
    """Write and verify a snapshot. Raise OperationError if it is damaged or cannot be written.

    The data goes to a temporary file that is renamed when it is complete.
    """
    incomplete = path.with_name(f"{path.name}.part")
    try:
        prepare_folder(path.parent)
        with _create_private_file(incomplete) as file:
            await _write_and_verify(file, parts)
        incomplete.replace(path)
    except OSError as error:
        raise _write_error(path, error) from None
    finally:
        with suppress(OSError):  # on a read-only file system, this fails even for a missing file
            incomplete.unlink()


async def _write_and_verify(file: BinaryIO, parts: AsyncGenerator[bytes]) -> None:
    digest = hashlib.sha256()
    tail = b""  # the last bytes so far, which may be the checksum
    async with aclosing(parts):
        async for part in parts:
            file.write(part)
            unhashed = tail + part
            digest.update(unhashed[:-CHECKSUM_BYTES])
            tail = unhashed[-CHECKSUM_BYTES:]
    file.flush()
    os.fsync(file.fileno())
    if digest.digest() != tail:
        raise OperationError(
            f"the snapshot was damaged during the transfer to this machine. "
            f"Run {typed_command()} again"
        )


def save_page(path: Path, text: str) -> None:
    """Write the disaster recovery instructions `text` to a new file that only its owner can read.

    Raise OperationError if it cannot be written.
    """
    try:
        prepare_folder(path.parent)
        with _create_private_file(path) as file:
            file.write(text.encode())
    except OSError as error:
        raise _write_error(path, error) from None


def _write_error(path: Path, error: OSError) -> OperationError:
    return OperationError(f"{path} cannot be written on this machine: {error.strerror}")


def _create_private_file(path: Path) -> BinaryIO:
    """Create a new file with mode 0600, and open it for writing."""
    return os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb")


def prepare_folder(folder: Path) -> None:
    """Create a private, git-ignored directory, and delete any leftover *.part files in it."""
    create_private_folder(folder)
    for incomplete in folder.glob("*.part"):
        incomplete.unlink()


def create_private_folder(path: Path) -> None:
    """Create the relative `path` with mode 0700, and add a .gitignore to its first directory."""
    for directory in (*reversed(path.parents), path):
        directory.mkdir(mode=0o700, exist_ok=True)
    ignored = Path(path.parts[0], ".gitignore")
    if not ignored.exists():
        ignored.write_text("*\n")


def dated_path(folder: Path, name: str) -> Path:
    """Return an unused path in `folder`, made of `name` with a timestamp before its suffix."""
    undated = Path(name)
    time = datetime.now(UTC)
    while True:
        path = folder / f"{undated.stem}-{time:%Y%m%dT%H%M%SZ}{undated.suffix}"
        if not os.path.exists(path):
            return path
        time += timedelta(seconds=1)


def write_files(folder: Path, files: Mapping[str, str]) -> None:
    """Write files with mode 0600 into a directory with mode 0700, skipping unchanged ones."""
    create_private_folder(folder)
    for name, content in files.items():
        path = folder / name
        is_private = path.exists() and path.stat().st_mode & 0o777 == 0o600
        if not is_private or path.read_text(errors="replace") != content:
            descriptor, temporary = tempfile.mkstemp(dir=folder)  # mode 0600 from the start
            with os.fdopen(descriptor, "w") as file:
                file.write(content)
            Path(temporary).rename(path)
