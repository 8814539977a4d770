"""Runs the operations of providers one at a time, in any order that Pulumi's concurrency allows."""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from operator import itemgetter
from typing import Any, NamedTuple

from tests.simulated_pulumi.providers import KilledError, OperationFailedError


class Operation(NamedTuple):
    verb: str  # create, update or delete
    name: str

    def __str__(self) -> str:
        return f"{self.verb} {self.name}"


# Chooses the next of the operations that run at the same time, such as `random.choice`.
Order = Callable[[Sequence[Operation]], Operation]
OLDEST_FIRST: Order = itemgetter(0)
NEWEST_FIRST: Order = itemgetter(-1)


@dataclass
class Operations:
    """The operations of one run. Those that have started take effect when nothing else can happen."""

    order: Order = OLDEST_FIRST
    killed_after: int | None = None  # operations
    done: list[Operation] = field(default_factory=list)
    _started: list[tuple[Operation, Callable[[], object], asyncio.Future]] = field(default_factory=list)

    async def run[Result](self, operation: Operation, effect: Callable[[], Result]) -> Result:
        result: asyncio.Future[Any] = asyncio.get_running_loop().create_future()
        self._started.append((operation, effect, result))
        return await result

    def finish_one(self) -> bool:
        """Let one operation take effect, and return False if none has started."""
        if not self._started:
            return False
        if len(self.done) == self.killed_after:
            raise KilledError
        started = [operation for operation, *_ in self._started]
        operation, effect, result = self._started.pop(started.index(self.order(started)))
        try:
            result.set_result(effect())
            self.done.append(operation)
        except OperationFailedError as error:
            result.set_exception(error)
        return True
