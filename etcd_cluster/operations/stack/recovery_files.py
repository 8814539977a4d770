"""The files in `.recovery/<stack>/` on the operator's machine. They stay after `pulumi destroy`.

Only their owner can read them, and git ignores them.
"""

import hashlib
import os
from collections.abc import AsyncGenerator
from contextlib import aclosing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import BinaryIO

from etcd_cluster.operations.errors import OperationError

ROOT = Path(".recovery")
CHECKSUM = 32  # bytes: a snapshot ends with the SHA-256 of everything before
DAMAGED = "the snapshot was damaged on its way to this machine. Run the command again"


def recovery_folder(stack: str) -> Path:
    """The directory of the stack, whose name can include its organisation and its project."""
    return ROOT / stack.rpartition("/")[2]


async def save_snapshot(path: Path, parts: AsyncGenerator[bytes]) -> None:
    """Writes a snapshot; OperationError if it is damaged or cannot be written. An incomplete one has another name."""
    new = path.with_name(f"{path.name}.part")
    try:
        prepare_folder(path.parent)
        with _private(new) as file:
            digest, end = hashlib.sha256(), b""
            async with aclosing(parts):
                async for part in parts:
                    file.write(part)
                    known = end + part
                    digest.update(known[:-CHECKSUM])
                    end = known[-CHECKSUM:]
            file.flush()
            os.fsync(file.fileno())
        if digest.digest() != end:
            raise OperationError(DAMAGED)
        new.replace(path)
    except OSError as error:
        raise OperationError(
            f"{path} cannot be written on this machine: {error.strerror}"
        ) from None
    finally:
        new.unlink(missing_ok=True)


def save_page(path: Path, text: str) -> None:
    """Writes the recovery page under a name that no later `pulumi up` replaces; OperationError if it cannot."""
    try:
        prepare_folder(path.parent)
        with _private(path) as file:
            file.write(text.encode())
    except OSError as error:
        raise OperationError(
            f"{path} cannot be written on this machine: {error.strerror}"
        ) from None


def _private(path: Path) -> BinaryIO:
    """A new file with mode 0600."""
    return os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb")


def prepare_folder(own: Path) -> None:
    """Creates the directory of a stack, without the incomplete files of a command that was killed."""
    create_private_folder(own)
    for left in own.glob("*.part"):
        left.unlink()


def create_private_folder(path: Path) -> None:
    """Creates a directory below the project, with mode 0700. Its first part ignores itself in git."""
    for directory in (*reversed(path.parents), path):
        directory.mkdir(mode=0o700, exist_ok=True)
    ignored = Path(path.parts[0], ".gitignore")
    if not ignored.exists():
        ignored.write_text("*\n")


def dated_path(stack: str, name: str) -> Path:
    """A path in the directory of the stack that does not exist yet: the name, with the current time."""
    plain = Path(name)
    now = datetime.now(UTC)
    while (
        path := recovery_folder(stack) / f"{plain.stem}-{now:%Y%m%dT%H%M%SZ}{plain.suffix}"
    ).exists():
        now += timedelta(seconds=1)
    return path
