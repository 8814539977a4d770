"""The protocols for the hosts of a cluster, and for scripts that stay open on them.

They need no SSH library.
"""

import asyncio
from collections.abc import Callable, Iterable
from typing import Protocol

from etcd_cluster.ssh.script import Script


class Session(Protocol):
    """A long-running script on a host that answers requests."""

    first_line: str

    @property
    def is_open(self) -> bool:
        """Whether the script is still running, as far as is known locally."""

    def keepalive(self) -> None:
        """Send a heartbeat. Do nothing if the script has exited."""

    async def ask(self, question: str, seconds: float) -> str:
        """Send a request and return the answer.

        Raise ScriptError if the script has exited, and UnreachableError on any other failure.
        """

    async def end(self) -> None:
        """End the session and wait for the script to exit."""


class Hosts(Protocol):
    """The interface for running scripts on the hosts of members."""

    @property
    def names(self) -> tuple[str, ...]:
        """The names of the members on these hosts."""

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:
        """Run the script as root on the member's host, and return its output.

        Raise UnreachableError or ScriptError on failure. The default timeout is limits.step.
        """

    async def open_session(self, name: str, script: Script) -> Session:
        """Start the script as root on the member's host. Raise the same errors as `run`."""

    async def lock(self, names: Iterable[str]) -> bool:
        """Lock the reachable hosts in `names` against other runs. Return whether a lock is new."""

    def is_logged_in(self, name: str) -> bool:
        """Return whether an SSH connection to the member's host is open."""

    async def is_port_open(self, name: str, port: int) -> bool:
        """Return whether this machine can connect to this TCP port at the host's SSH address."""

    async def sleep(self, seconds: float) -> None:
        """Sleep for this many seconds."""

    def clock(self) -> float:
        """Return the time of a monotonic clock, in seconds."""


async def run_on_hosts(
    hosts: Hosts, names: Iterable[str], make: Callable[[str], Script], seconds: float | None = None
) -> None:
    """Run the script `make(name)` on each of these hosts concurrently.

    Wait for all scripts to finish before raising the first error.
    """
    runs = [hosts.run(name, make(name), seconds) for name in names]
    for result in await asyncio.gather(*runs, return_exceptions=True):
        if isinstance(result, BaseException):
            raise result
