"""Reads and replaces users' text files, preserving encoding, line endings and permissions."""

import os
import shutil
from contextlib import suppress
from pathlib import Path

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.decoding import detect_encoding
from etcd_cluster.common.invocation import typed_command


def read_text_file(path: Path) -> tuple[str, str]:
    """Return the file's text and encoding, or raise OperationError if it cannot be read."""
    try:
        data = path.read_bytes()
        encoding = detect_encoding(data)
        return data.decode(encoding), encoding
    except OSError as error:
        raise OperationError(f"{path} cannot be read: {error.strerror}") from None
    except UnicodeDecodeError:
        raise OperationError(
            f"{path} is not in UTF-8: save the file in UTF-8, then run {typed_command()} again"
        ) from None


def replace_text_file(path: Path, text: str, encoding: str) -> None:
    """Replace the file's content atomically, so that a killed command leaves the previous text."""
    target = path.resolve()  # preserve a symbolic link
    new = target.with_name(f".{target.name}.new")
    try:
        with target.open("ab"):  # fails if the file is read-only
            previous = target.stat()
        new.write_bytes(text.encode(encoding))
        shutil.copymode(target, new)
        with suppress(PermissionError):  # only root can preserve the owner
            os.chown(new, previous.st_uid, previous.st_gid)
        new.replace(target)
    except OSError as error:
        new.unlink(missing_ok=True)
        raise OperationError(
            f"{path} cannot be written: {error.strerror}. The file was not changed"
        ) from None
