"""Locks a stack on the operator's machine: one change at a time. The kernel releases the lock of a dead process.

Every command takes its locks in this order, so commands cannot wait for each other: the stack, then the hosts in the
order of their names (`ssh/host_lock.py`), then in each script the lock of its host (`lock` in `ssh/scripts/lib.sh`).
"""

import fcntl
import getpass
import hashlib
import os
import socket
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import TypeVar

from etcd_cluster.operations.errors import OperationError, RefusalError
from etcd_cluster.operations.progress import print_progress

PAUSE = 0.05  # seconds between two attempts
TURN = 1.0  # seconds that other commands of the same run have to take the lock
MOST = 9  # different reasons to wait for: otherwise reasons that always change could block a command for ever
REPAIR_FILE = "Correct the permissions, or free up space, then run the command again"

Answer = TypeVar("Answer")


def run_signature(command: str, stack: str) -> str:
    """The user, command and start time of this run, in one line that is different for every run."""
    try:
        user = getpass.getuser()
    except (OSError, KeyError):  # the user ID has no name
        user = str(os.getuid())
    since = f"{datetime.now(UTC):%Y-%m-%d %H:%M:%S} UTC"
    return f"'{command}' of {user}@{socket.gethostname()}, stack {stack}, process {os.getpid()}, since {since}"


def lock_path(stack: str) -> Path:
    """The lock file of the stack."""
    state = Path(os.environ.get("XDG_STATE_HOME") or Path.home() / ".local" / "state")
    return state / "etcd-cluster" / "locks" / hashlib.sha256(stack.encode()).hexdigest()[:16]


def change_under_lock(
    stack: str, verb: str, seconds: float, change: Callable[[], Answer]
) -> Answer:
    """Makes the change with the stack's lock and returns its result.

    Members leave and join again one at a time. If another member has left and has to join first, this releases the lock
    and tries the change again later. The time limit starts again with each new reason to wait.
    """
    until, reasons = time.monotonic() + seconds, set[str]()
    while True:
        try:
            with stack_lock(stack, verb, seconds):
                return change()
        except RefusalError as error:
            new = str(error) not in reasons and len(reasons) < MOST
            if not error.retryable or (time.monotonic() > until and not (reasons and new)):
                raise
            if new:
                print_progress(f"waiting: {error}")
                until = time.monotonic() + seconds
                reasons.add(str(error))
        time.sleep(TURN)


@contextmanager
def stack_lock(stack: str, verb: str, seconds: float, waiting: str = "") -> Iterator[None]:
    """Locks the stack. RefusalError with the signature of another run if that run has the lock for so many seconds.

    While it waits, it prints `waiting`, or else that signature.
    """
    path = lock_path(stack)
    with _explained(path, stack):
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        opened = path.open("ab", buffering=0)
    with opened as file:
        _take(file.fileno(), path, stack, seconds, waiting)
        with _explained(path, stack):
            file.truncate(0)
            file.write(run_signature(verb, stack).encode())
        yield


@contextmanager
def _explained(path: Path, stack: str) -> Iterator[None]:
    """Adds the path and the fix to an error of the lock file."""
    try:
        yield
    except OSError as error:
        raise OperationError(
            f"{path}, the lock file of {stack}, cannot be written: {error.strerror}. {REPAIR_FILE}"
        ) from None


def _take(descriptor: int, path: Path, stack: str, seconds: float, waiting: str) -> None:
    until, reported = time.monotonic() + seconds, ""
    while True:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            holder = path.read_text() or "another run"
            if time.monotonic() > until and reported in {"", holder}:
                from etcd_cluster.operations.state.fixes import AFTER_THAT_RUN  # noqa: PLC0415  slow to import

                raise RefusalError(f"{stack} is locked by {holder}.", AFTER_THAT_RUN) from None
            if reported != holder:
                print_progress(waiting or f"waiting: {stack} is locked by {holder}")
                until, reported = time.monotonic() + seconds, holder
            time.sleep(PAUSE)
        else:
            return
