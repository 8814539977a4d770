"""Keeps Python's tracebacks out of the state and out of the output of Pulumi."""

import signal
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager

FRAMES = 7  # six of Pulumi's SDK, and the line that creates the resource


@contextmanager
def short_stack_traces() -> Iterator[None]:
    """Limit the stack trace that Pulumi records for each resource created in this context.

    Full traces would be a fifth of the state, which Pulumi writes twice per changed resource.
    """
    previous_limit = vars(sys).get("tracebacklimit")
    sys.tracebacklimit = FRAMES
    try:
        yield
    finally:
        del sys.tracebacklimit
        if previous_limit is not None:
            sys.tracebacklimit = previous_limit


def end_without_traceback() -> None:
    """Make SIGINT terminate this process immediately, without a traceback.

    The engine interrupts the program after a resource fails, and a traceback would hide the cause.
    The program runs in the main thread only under the official language host.
    """
    is_main_thread = threading.current_thread() is threading.main_thread()
    if is_main_thread and signal.getsignal(signal.SIGINT) is signal.default_int_handler:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
