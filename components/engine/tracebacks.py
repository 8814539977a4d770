"""Keeps Python's tracebacks out of the state and out of the output of Pulumi."""

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from etcd_cluster.common.sdk_parts import SdkPart

FRAMES = 1  # the line that creates the resource


@contextmanager
def short_stack_traces() -> Iterator[None]:
    """Limit the stack trace that Pulumi records for each resource created in this context.

    Full traces would be a fifth of the state, which Pulumi writes twice per changed resource.
    """
    if (full_trace := SdkPart.STACK_TRACE.optional()) is None:
        yield
        return

    def short_trace(*arguments: object, **options: object) -> object:
        trace = full_trace(*arguments, **options)
        with suppress(AttributeError, TypeError):
            del trace.frames[FRAMES:]
        return trace

    SdkPart.STACK_TRACE.override(short_trace)
    try:
        yield
    finally:
        SdkPart.STACK_TRACE.override(full_trace)


def end_without_traceback() -> None:
    """Make SIGINT terminate this process immediately, without a traceback.

    The engine interrupts the program after a resource fails, and a traceback would hide the cause.
    The program runs in the main thread only under the official language host.
    """
    is_main_thread = threading.current_thread() is threading.main_thread()
    if is_main_thread and signal.getsignal(signal.SIGINT) is signal.default_int_handler:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
