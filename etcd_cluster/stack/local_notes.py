"""Stores small results of commands ("notes") in files next to a stack's lock files.

A file that cannot be read counts as missing.
"""

from contextlib import suppress
from pathlib import Path

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.stack.lock import file_advice, lock_path


def read_note(topic: str) -> str:
    """Return the text cached on this machine under `topic`, or "" if there is none."""
    with suppress(OSError, ValueError):
        return _note_path(topic).read_text()
    return ""


def write_note(topic: str, text: str) -> None:
    """Cache text on this machine under `topic`, replacing any previous text."""
    path = _note_path(topic)
    try:
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        path.write_text(text)
    except OSError as error:
        raise OperationError(
            f"{path} cannot be written: {error.strerror}. {file_advice()}"
        ) from None


def delete_note(topic: str) -> None:
    """Delete the text cached on this machine under `topic`, if there is any."""
    _note_path(topic).unlink(missing_ok=True)


def _note_path(topic: str) -> Path:
    return lock_path(topic).with_suffix(".json")
