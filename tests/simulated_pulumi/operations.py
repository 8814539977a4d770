"""Runs the operations of providers one at a time, in any order that Pulumi's concurrency allows."""

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from operator import itemgetter
from typing import Any, NamedTuple

from tests.simulated_pulumi.providers import KilledError, OperationFailedError, WaitingError


class Operation(NamedTuple):
    verb: str  # create, update or delete
    name: str

    def __str__(self) -> str:
        return f"{self.verb} {self.name}"


class Started(NamedTuple):
    operation: Operation
    effect: Callable[[], object]
    result: asyncio.Future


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
    _started: list[Started] = field(default_factory=list)
    _waiting: list[tuple[Started, WaitingError, int]] = field(default_factory=list)  # with the number in `done`

    async def run[Result](self, operation: Operation, effect: Callable[[], Result]) -> Result:
        result: asyncio.Future[Any] = asyncio.get_running_loop().create_future()
        self._started.append(Started(operation, effect, result))
        return await result

    def finish_one(self) -> bool:
        """Let one operation take effect, and return False if none has started."""
        if not self._started:
            self._started = [one for one, _, seen in self._waiting if seen < len(self.done)]
            self._waiting = [one for one in self._waiting if one[0] not in self._started]
        if not self._started:
            return self._give_up_waiting()
        if len(self.done) == self.killed_after:
            raise KilledError
        operations = [one.operation for one in self._started]
        started = self._started.pop(operations.index(self.order(operations)))
        try:
            started.result.set_result(started.effect())
        except WaitingError as error:
            self._waiting.append((started, error, len(self.done)))
        except OperationFailedError as error:
            started.result.set_exception(error)
        else:
            self.done.append(started.operation)
        return True

    def _give_up_waiting(self) -> bool:
        if not self._waiting:
            return False
        started, error, _ = self._waiting.pop(0)
        started.result.set_exception(error)
        return True
