"""Locks a cluster on the operator's machine: one change at a time.

The kernel releases the lock of a dead process. Every command takes its locks in this order,
so commands cannot wait for each other:
1. the cluster, by its `lock_name`;
2. the hosts, in the order of their names (`ssh/host_lock.py`);
3. in each script, the lock of its host (`lock` in the shell library).
"""

import getpass
import hashlib
import os
import socket
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.common.invocation import typed_command
from etcd_cluster.local.progress import print_progress
from etcd_cluster.local.state_home import state_home, try_flock

if TYPE_CHECKING:  # slow to import
    from etcd_cluster.state.desired import Desired

PAUSE = 0.05  # seconds between two attempts
TURN = 1.0  # seconds that other commands of the same run have to take the lock
# The most distinct reasons to wait for. Otherwise, ever-changing reasons could block forever.
MOST_REASONS = 9


def operator_and_machine() -> tuple[str, str]:
    """Return the names of the user who runs this command, and of their machine."""
    try:
        user = getpass.getuser()
    except OSError, KeyError:  # the user ID has no name
        user = str(os.getuid())
    return user, socket.gethostname()


def run_signature(command: str, stack: str) -> str:
    """Return a line that identifies a lock holder: command, user, stack, process ID and time."""
    account = "@".join(operator_and_machine())
    since = f"{datetime.now(UTC):%Y-%m-%d %H:%M:%S} UTC"
    return f"'{command}' of {account}, stack {stack}, process {os.getpid()}, since {since}"


def lock_name(desired: Desired) -> str:
    """Return the name of the local lock that keeps two runs from changing this cluster at once."""
    return _lock_name(desired.stack, desired.cluster if desired.by_name else "")


def lock_name_in_json(desired: Mapping[str, Any]) -> str:
    """Return the cluster's lock name from a desired state as parsed JSON, or raise KeyError."""
    stack = str(desired["stack"])
    return _lock_name(stack, desired["cluster"] if desired.get("by_name") else "")


def _lock_name(stack: str, cluster: str) -> str:
    """Return the lock name. Without `cluster` it is the stack name, as in earlier releases."""
    return f"{stack} (cluster {cluster})" if cluster else stack


def lock_path(stack: str) -> Path:
    """Return the path of the stack's lock file."""
    return state_home() / "locks" / hashlib.sha256(stack.encode()).hexdigest()[:16]


def change_under_lock[T](stack: str, verb: str, seconds: float, change: Callable[[], T]) -> T:
    """Call `change` while holding the stack's lock, and return its result.

    If `change` raises a retryable RefusalError, release the lock and try again for up to `seconds`.
    This happens if another member has left and must rejoin first, because members do so one at a
    time. The timeout restarts with each new reason to wait.
    """
    deadline = time.monotonic() + seconds
    reasons: set[str] = set()
    while True:
        try:
            with stack_lock(stack, verb, seconds):
                return change()
        except RefusalError as error:
            if not error.retryable:
                raise
            is_new_reason = str(error) not in reasons and len(reasons) < MOST_REASONS
            has_reason_changed = bool(reasons) and is_new_reason
            if time.monotonic() > deadline and not has_reason_changed:
                raise
            if is_new_reason:
                print_progress(f"waiting: {error}")
                deadline = time.monotonic() + seconds
                reasons.add(str(error))
        time.sleep(TURN)


@contextmanager
def stack_lock(stack: str, verb: str, seconds: float, *, is_quiet: bool = False) -> Iterator[None]:
    """Hold the stack's lock. Raise RefusalError if another run keeps it for `seconds`.

    While waiting, print the signature of the other run, unless `is_quiet`.
    """
    path = lock_path(stack)
    with _explain_errors(path, stack):
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        opened = path.open("ab", buffering=0)
    with opened as file:
        _wait_for_lock(file.fileno(), path, stack, seconds, is_quiet=is_quiet)
        with _explain_errors(path, stack):
            file.truncate(0)
            file.write(run_signature(verb, stack).encode())
        yield


@contextmanager
def _explain_errors(path: Path, stack: str) -> Iterator[None]:
    """Convert an OSError on the lock file to an OperationError with the path and a fix."""
    try:
        yield
    except OSError as error:
        raise OperationError(
            f"{path}, the lock file of {stack}, cannot be written: {error.strerror}. "
            f"{file_advice()}"
        ) from None


def _wait_for_lock(
    descriptor: int, path: Path, stack: str, seconds: float, *, is_quiet: bool
) -> None:
    """Acquire the lock. The timeout restarts whenever the holder changes."""
    deadline = time.monotonic() + seconds
    reported_holder = ""
    while not try_flock(descriptor):
        holder = path.read_text() or "another run"
        if time.monotonic() > deadline and reported_holder in {"", holder}:
            # The fixes are slow to import.
            from etcd_cluster.advice.fixes import AFTER_THAT_RUN  # noqa: PLC0415

            raise RefusalError(f"{stack} is locked by {holder}.", AFTER_THAT_RUN)
        if holder != reported_holder:
            if not is_quiet:
                print_progress(f"waiting: {stack} is locked by {holder}")
            deadline = time.monotonic() + seconds
            reported_holder = holder
        time.sleep(PAUSE)


def file_advice() -> str:
    """Return advice for a local file that cannot be written."""
    return f"Correct the permissions, or free up space, then run {typed_command()} again"
