"""Runs a change in a separate process, so that killing the command does not interrupt a step."""

import os
import signal
import sys
from collections.abc import Callable
from contextlib import suppress
from threading import Thread
from typing import NoReturn

SIGNALS = (signal.SIGINT, signal.SIGTERM)


def detach(work: Callable[[], int]) -> NoReturn:
    """Run `work` in a child process and exit with its exit code.

    If this process dies, the child receives SIGTERM. Pulumi kills its commands when it is
    interrupted, but the child keeps their output open, so Pulumi still waits for it.
    """
    child_end, parent_end = os.pipe()
    signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)  # until the child can receive them
    child = os.fork()
    if child:
        os.close(child_end)
        # This process has printed nothing, and needs no cleanup.
        os._exit(_forward_signals(child, parent_end))
    os.close(parent_end)
    os.setsid()  # a terminal interrupts the whole process group
    Thread(target=_stop_without_parent, args=[child_end], daemon=True).start()
    signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)
    sys.exit(work())


def _forward_signals(child: int, pipe: int) -> int:
    """Forward signals to the child until it exits, then return its exit code."""

    def forward_signal(number: int, _: object) -> None:
        with suppress(OSError):  # the child has just exited
            # Pulumi kills this process after an interrupt: that must not count as a second one.
            os.write(pipe, b".")
            os.kill(child, number)

    for number in SIGNALS:
        signal.signal(number, forward_signal)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)
    _, status = os.waitpid(child, 0)
    code = os.waitstatus_to_exitcode(status)
    return code if code >= 0 else 128 - code


def _stop_without_parent(pipe: int) -> None:
    if not os.read(pipe, 1):
        os.kill(os.getpid(), signal.SIGTERM)
