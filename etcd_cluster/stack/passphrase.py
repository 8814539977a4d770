"""Asks for the stack's passphrase, and hands it to every `pulumi` that this command starts.

Pulumi would prompt in each of its processes, and some of them run at the same time.
"""

import getpass
import os
import sys
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO

PASSPHRASE = "PULUMI_CONFIG_PASSPHRASE"  # noqa: S105  the name of a variable
PASSPHRASE_FILE = f"{PASSPHRASE}_FILE"
EXPORT_PASSPHRASE = f"read -rs {PASSPHRASE} && export {PASSPHRASE}"
MISSING = "passphrase must be set"  # in Pulumi's errors, like the next one
INCORRECT = "incorrect passphrase"
ATTEMPTS = 3

_typed: list[str] = []


def typed_passphrase() -> str | None:
    """Return the passphrase that the user has typed during this command, if any."""
    return _typed[-1] if _typed else None


def ask_after(error: str, stack: str) -> bool:
    """Prompt if Pulumi's `error` calls for a passphrase, and return whether one was typed.

    As with Pulumi, an incorrect passphrase in the environment causes no prompt.
    """
    is_needed = (INCORRECT if _typed else MISSING) in error and len(_typed) < ATTEMPTS
    # Only the main thread gets Ctrl-C, and others read the stack while a table is on the screen.
    if is_needed and os.isatty(0) and threading.current_thread() is threading.main_thread():
        retry = "The passphrase is incorrect.\n" if _typed else ""
        with suppress(EOFError):
            _typed.append(getpass.getpass(f"{retry}Passphrase of the stack {stack}: "))
            return True
    return False


@contextmanager
def passphrase_variables(passphrase: str | None) -> Iterator[dict[str, str]]:
    """Yield the environment variables that point Pulumi to a private file with `passphrase`.

    Yield {} if `passphrase` is None. A pipe would not work in place of the file, because Pulumi and
    each process that it starts may read the passphrase again.
    """
    if passphrase is None:
        yield {}
        return
    with _private_file() as file:
        file.write_bytes(os.fsencode(passphrase))
        yield {PASSPHRASE_FILE: str(file)}


@contextmanager
def _private_file() -> Iterator[Path]:
    """Yield a file that only this user can open. On Linux, it exists only in memory."""
    if sys.platform == "linux":
        with _file_in_memory() as file:
            yield Path(f"/proc/{os.getpid()}/fd/{file.fileno()}")
    else:
        with tempfile.TemporaryDirectory() as folder:
            yield Path(folder, "passphrase")


def _file_in_memory() -> IO[bytes]:
    """Open a new file that has no name, so that it disappears even if this process is killed."""
    if hasattr(os, "memfd_create"):  # missing in builds for an old glibc, such as conda's
        return os.fdopen(os.memfd_create("passphrase"), "rb")
    return tempfile.TemporaryFile(dir="/dev/shm")
