"""Writes the running command into the history on the hosts, as soon as it changes the cluster.

A host that cannot take an entry is skipped: the history must never stop a repair.
"""

import asyncio
from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.history import read_history
from etcd_cluster.plan.questions import hosts_of_other_stacks
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.history import MOST_RUNS, HistoryEntry, Result, bounded
from etcd_cluster.state.observed import Observation


@dataclass(eq=False)
class RunLog:
    """The history entry of the running command."""

    entry: HistoryEntry
    hosts: Hosts
    seconds: float  # for one host
    result: Result = "succeeded"  # unless the command ends with an error
    names: set[str] = field(default_factory=set)  # the hosts that get the entry
    done: list[str] = field(default_factory=list)

    @contextmanager
    def note_step(self, action: str) -> Iterator[None]:
        """Record that a step has finished."""
        yield
        self.done.append(action)

    async def write(self, steps: Sequence[str], result: Result) -> None:
        """Add the entry to the hosts. A new host also gets the earlier entries of the others."""
        entry = copy_with(self.entry, steps=bounded(steps), result=result)
        new = await self._add([entry], self.names)
        if new and (others := self.names - new):
            earlier, _ = await read_history(others, self.hosts, self.seconds)
            await self._add(earlier, new)

    async def _add(self, entries: Sequence[HistoryEntry], names: Collection[str]) -> set[str]:
        """Add the entries to these hosts, and return those that had no history."""
        lines = "\n".join(entry.model_dump_json(exclude_defaults=True) for entry in entries)
        script = Script("add_history", {"ENTRIES": lines, "MOST_LINES": str(2 * MOST_RUNS)})

        async def add(name: str) -> str:
            try:
                async with asyncio.timeout(self.seconds):  # also for a host that has just failed
                    return await self.hosts.run(name, script)
            except OperationError, TimeoutError:
                return ""

        printed = await asyncio.gather(*map(add, names))
        return {name for name, text in zip(names, printed, strict=True) if text}


RUN_LOG: ContextVar[RunLog | None] = ContextVar("run_log", default=None)


async def note_change(planned: Sequence[str], observation: Observation, desired: Desired) -> None:
    """Record that the command is about to do these steps, unless it has recorded earlier ones."""
    if log := RUN_LOG.get():
        is_first = not log.names
        log.names |= _own_hosts(observation, desired)
        if is_first:
            await log.write(planned, "not finished")


def note_rollout(observation: Observation, desired: Desired, *, is_paused: bool) -> None:
    """Record how the rollout has ended. With edits, it gets an entry even if it had no step."""
    if log := RUN_LOG.get():
        log.result = "paused" if is_paused else log.result
        if log.entry.edits:
            log.names |= _own_hosts(observation, desired)


def note_source(source: str) -> None:
    """Record from where the command restores data."""
    if log := RUN_LOG.get():
        log.entry = copy_with(log.entry, source=bounded([source])[0])


def _own_hosts(observation: Observation, desired: Desired) -> set[str]:
    foreign = hosts_of_other_stacks(observation, desired)
    return observation.reached.keys() - foreign
