"""An event loop without threads, sockets or real time, so that a run is the same each time."""

import asyncio
import inspect
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import SimpleNamespace
from typing import Any


@contextmanager
def _as_other_thread() -> Iterator[None]:
    """Let the code in this context run an event loop of its own."""
    loop = asyncio._get_running_loop()
    asyncio._set_running_loop(None)
    try:
        yield
    finally:
        asyncio._set_running_loop(loop)


class SimulatedLoop(asyncio.BaseEventLoop):
    """Calls `when_idle` if no task can go on. If that finds nothing to do, the clock jumps to the next timer."""

    def __init__(self, when_idle: Callable[[], bool]) -> None:
        super().__init__()
        self._when_idle, self._now = when_idle, 0.0
        self._selector = SimpleNamespace(select=self._wait)

    def time(self) -> float:
        return self._now

    def run_in_executor(self, _executor: object, function: Callable[..., Any], *arguments: object) -> asyncio.Future:
        """Call the function soon, in this thread. If it would block, it returns a coroutine instead."""
        returned = self.create_future()

        def call() -> None:
            if returned.cancelled():
                return
            try:
                with _as_other_thread():
                    returned.set_result(function(*arguments))
            except Exception as error:
                returned.set_exception(error)

        async def result() -> object:
            self.call_soon(call)
            value = await returned
            return await value if inspect.iscoroutine(value) else value

        def close(_task: asyncio.Task) -> None:
            """End a coroutine that a cancelled task has not started. Otherwise Python warns during a later test."""
            has_result = returned.done() and not returned.cancelled() and not returned.exception()
            if has_result and inspect.iscoroutine(returned.result()):
                returned.result().close()

        task = self.create_task(result())
        task.add_done_callback(close)
        return task

    def _wait(self, seconds: float | None) -> list[object]:
        if seconds != 0:
            with _as_other_thread():
                has_worked = self._when_idle()
            if not has_worked:
                assert seconds is not None, "the run hangs: all its tasks wait for each other"
                self._now += seconds
        return []

    def end_tasks(self) -> None:
        """Cancel the tasks that are left. Otherwise their `finally` blocks would run during a later test."""
        while tasks := asyncio.all_tasks(self):
            for task in tasks:
                task.cancel()
            self.run_until_complete(asyncio.wait(tasks))

    def _process_events(self, _events: object) -> None:
        pass

    def _write_to_self(self) -> None:
        pass
