"""Keeps Python's tracebacks out of the output of Pulumi."""

import signal
import threading


def end_without_traceback() -> None:
    """Make SIGINT terminate this process immediately, without a traceback.

    The engine interrupts the program after a resource fails, and a traceback would hide the cause.
    The program runs in the main thread only under the official language host.
    """
    is_main_thread = threading.current_thread() is threading.main_thread()
    if is_main_thread and signal.getsignal(signal.SIGINT) is signal.default_int_handler:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
