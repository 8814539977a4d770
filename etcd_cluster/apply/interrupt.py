"""Handles signals during a run: the first stops it between steps, the second immediately."""

import asyncio
import signal
from collections.abc import Iterator
from contextlib import contextmanager

from etcd_cluster.advice.actions import AGAIN
from etcd_cluster.advice.errors import NotHealthyError, StoppedError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.local.detach import SIGNALS
from etcd_cluster.local.progress import print_progress
from etcd_cluster.ssh.interface import Hosts

CONTINUE = fix_option(AGAIN, note="It continues from there.")


class Interrupts:
    """Tracks whether the run must stop before its next step."""

    def __init__(self, hosts: Hosts, seconds: float) -> None:
        self.requested = False
        self._is_idle = False
        self._hosts = hosts
        self._limit = seconds
        self._began = hosts.clock()

    def between_steps(self) -> None:
        """Raise StoppedError if a signal arrived, or NotHealthyError if the run is out of time."""
        if self.requested:
            raise StoppedError("the run stopped between two steps.", CONTINUE)
        if self._hosts.clock() - self._began > self._limit:
            raise NotHealthyError(
                f"the run took longer than limits.whole, {self._limit:.0f} s, "
                "and stopped between two steps.",
                CONTINUE,
            )

    @contextmanager
    def idle(self) -> Iterator[None]:
        """Mark a section that changes nothing, so that the first signal stops it immediately."""
        self._is_idle = True
        yield
        self._is_idle = False

    @contextmanager
    def handled(self) -> Iterator[None]:
        """Handle signals: the first requests a stop between steps, a second raises StoppedError."""
        loop = asyncio.get_running_loop()
        previous_handlers = {number: signal.getsignal(number) for number in SIGNALS}
        for number in SIGNALS:
            loop.add_signal_handler(number, self._handle_signal, asyncio.current_task())
        try:
            yield
        except asyncio.CancelledError:
            when = "while it waited" if self._is_idle else "in the middle of a step"
            raise StoppedError(f"the run stopped {when}.", CONTINUE) from None
        finally:
            for number, handler in previous_handlers.items():
                # Without the previous handler, SIGTERM would kill the process without cleanup.
                loop.remove_signal_handler(number)
                signal.signal(number, handler or signal.SIG_DFL)

    def _handle_signal(self, run: asyncio.Task[object] | None) -> None:
        if run and (self.requested or self._is_idle):
            run.cancel()
            return
        self.requested = True
        print_progress(
            "interrupted: the run stops after the current step. "
            "A second interrupt stops this command at once"
        )
