"""The protocols for the hosts of a cluster, and for scripts that stay open on them.

They need no SSH library.
"""

import asyncio
from collections.abc import Callable, Iterable
from typing import Protocol

from etcd_cluster.operations.ssh.script import Script


class Session(Protocol):
    """A script on a host that stays open and answers questions."""

    first_line: str

    @property
    def is_open(self) -> bool:
        """Whether the script still runs, as far as this side can see."""

    def keepalive(self) -> None:
        """Sends a heartbeat of this run; does nothing if the script has ended."""

    async def ask(self, question: str, seconds: float) -> str:
        """The answer; ScriptError if the script has ended, or else UnreachableError."""

    async def end(self) -> None:
        """Returns when the script has ended."""


class Hosts(Protocol):
    """The hosts of some members."""

    @property
    def names(self) -> tuple[str, ...]:
        """The members whose hosts these are."""

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:
        """Runs the script as root on the member's host, and returns its output.

        Raises UnreachableError or ScriptError. Without `seconds`, the time limit is limits.step.
        """

    async def open_session(self, name: str, script: Script) -> Session:
        """Starts the script as root on the member's host; raises the errors of `run`."""

    async def lock(self, names: Iterable[str]) -> bool:
        """Locks these hosts against other runs until this one ends; see `HostLocks.take`."""

    async def sleep(self, seconds: float) -> None:
        """Returns after this time."""

    def clock(self) -> float:
        """A monotonic clock, in seconds."""


async def run_on_hosts(
    hosts: Hosts, names: Iterable[str], make: Callable[[str], Script], seconds: float | None = None
) -> None:
    """Runs a script on all these hosts at the same time.

    All scripts end before the first error is raised.
    """
    runs = [hosts.run(name, make(name), seconds) for name in names]
    for result in await asyncio.gather(*runs, return_exceptions=True):
        if isinstance(result, BaseException):
            raise result
