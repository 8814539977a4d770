"""Interrupts of a run: the first signal stops the run between two steps, the second one stops it at once."""

import asyncio
import signal
from collections.abc import Iterator
from contextlib import contextmanager

from etcd_cluster.operations.detach import SIGNALS
from etcd_cluster.operations.errors import NotHealthyError, StoppedError
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state.fixes import AGAIN, way

CONTINUE = way(AGAIN, note="It continues from there.")


class Interrupts:
    """Whether the run has to stop before its next step."""

    def __init__(self, hosts: Hosts, seconds: float) -> None:
        self._hosts, self._seconds, self._began = hosts, seconds, hosts.clock()
        self.requested = self._idle = False

    def between_steps(self) -> None:
        """Raises StoppedError after an interrupt, and NotHealthyError if the run took longer than limits.whole."""
        if self.requested:
            raise StoppedError("the run was interrupted and stopped between two steps.", CONTINUE)
        if self._hosts.clock() - self._began > self._seconds:
            raise NotHealthyError(
                f"the run took longer than limits.whole, {self._seconds:.0f} s, and stopped between two steps.",
                CONTINUE,
            )

    @contextmanager
    def idle(self) -> Iterator[None]:
        """In this context nothing is changed, so the first signal stops the run at once."""
        self._idle = True
        yield
        self._idle = False

    @contextmanager
    def handled(self) -> Iterator[None]:
        """In this context the first signal stops the run between two steps, and the second one interrupts the step."""
        loop, run = asyncio.get_running_loop(), asyncio.current_task()

        def handle() -> None:
            if run and (self.requested or self._idle):
                run.cancel()
                return
            self.requested = True
            print_progress(
                "interrupted: the run stops after the current step. A second interrupt stops this command at once"
            )

        former = {number: signal.getsignal(number) for number in SIGNALS}
        for number in SIGNALS:
            loop.add_signal_handler(number, handle)
        try:
            yield
        except asyncio.CancelledError:
            if self._idle:
                raise StoppedError("the run was interrupted while it waited.", CONTINUE) from None
            raise StoppedError(
                "the run was interrupted in the middle of a step.", CONTINUE
            ) from None
        finally:
            for number, handler in former.items():
                loop.remove_signal_handler(
                    number
                )  # then SIGTERM would end the process without any cleanup
                signal.signal(number, handler or signal.SIG_DFL)
