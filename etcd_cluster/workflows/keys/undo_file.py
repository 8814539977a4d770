"""The undo file, which records the writes of `restore-keys` so that --undo can revert them.

It contains the overwritten values, so only its owner can read it. Each line is synced to disk
before the corresponding write starts.
"""

import base64
import hashlib
import json
import os
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

from etcd_cluster.advice.errors import InvalidInputError, OperationError
from etcd_cluster.common.decoding import decode_text
from etcd_cluster.stack import recovery_files
from etcd_cluster.state.keys import KeyWrite

UNKNOWN_SIZE = 32 << 10  # undo files of version 0.5.0 record no sizes


class UndoEntry(NamedTuple):
    """The record of one written etcd key."""

    key: bytes
    written: str  # the digest of the value
    previous: bytes | None  # None: the key did not exist
    size: int  # bytes of the value that was written

    @property
    def request_size(self) -> int:
        """The estimated bytes that undoing this write adds to an etcd request or response."""
        return 2 * len(self.key) + self.size + len(self.previous or b"")


def value_digest(value: bytes) -> str:
    """Return the SHA-256 of a value, used to detect whether a key changed after it was written."""
    return hashlib.sha256(value).hexdigest()


class UndoFile:
    """An append-only undo file, which is created on the first write."""

    def __init__(self, folder: Path, cluster_id: str) -> None:
        self.path = recovery_files.dated_path(folder, "keys.jsonl")
        self._cluster_id = cluster_id

    def add(self, writes: Iterable[KeyWrite]) -> None:
        """Append these writes to the undo file. Call this before sending them to etcd."""
        self._append(
            {
                "key": _text(write.key),
                "written": value_digest(write.value or b""),
                "size": len(write.value or b""),
                "previous": _text(write.previous.value) if write.previous else None,
            }
            for write in writes
        )

    def withdraw(self, writes: Iterable[KeyWrite]) -> None:
        """Mark these writes as failed in the undo file, so that an undo skips them.

        Otherwise it could revert a client's write of the same value.
        """
        self._append({"key": _text(write.key), "written": None} for write in writes)

    def _append(self, lines: Iterable[dict[str, Any]]) -> None:
        try:
            if not self.path.exists():
                recovery_files.create_private_folder(self.path.parent)
                lines = [{"cluster_id": self._cluster_id}, *lines]
            descriptor = os.open(self.path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
            with os.fdopen(descriptor, "w") as file:
                file.writelines(f"{json.dumps(line)}\n" for line in lines)
                file.flush()
                os.fsync(file.fileno())
        except OSError as error:
            problem = f"{self.path} cannot be written on this machine: {error.strerror}"
            raise OperationError(problem) from None


def read_undo_file(path: Path) -> tuple[str, list[UndoEntry]]:
    """Return an undo file's cluster ID, and each key's last write unless it failed, newest first.

    Raise InvalidInputError if the file is unreadable or invalid.
    """
    entries: dict[bytes, UndoEntry] = {}
    try:
        head, *lines = _whole_lines(path)
        for line in lines:
            key = base64.b64decode(line["key"])
            entries.pop(key, None)
            if line["written"]:
                previous = None if line["previous"] is None else base64.b64decode(line["previous"])
                size = int(line.get("size", UNKNOWN_SIZE))
                entries[key] = UndoEntry(key, line["written"], previous, size)
        return str(head["cluster_id"]), list(reversed(entries.values()))
    except OSError as error:
        raise InvalidInputError(f"{path} cannot be read: {error.strerror}") from None
    except ValueError, KeyError, TypeError:
        raise InvalidInputError(f"{path} is not a file that restore-keys has written") from None


def _whole_lines(path: Path) -> Iterator[Any]:
    """Yield each line of the undo file as parsed JSON, skipping an incomplete last line.

    Such a line remains if the process was killed, but then its write was never sent to etcd.
    """
    yield from map(json.loads, decode_text(path.read_bytes()).split("\n")[:-1])


def _text(data: bytes) -> str:
    return base64.b64encode(data).decode()
