"""Follows how much data a new member has received."""

from contextlib import suppress

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script


class Reception:
    """Asks the member's host, because the member answers only after it has received everything."""

    def __init__(self, name: str, hosts: Hosts) -> None:
        self._name = name
        self._hosts = hosts
        self._began: tuple[float, int] | None = None  # a time, and the MiB at that time
        self._received: int | None = None
        self._rate = 0.0

    async def read_progress(self, total: int = 0) -> str:
        """Return the MiB received of `total`, and the rate.

        The text changes only with the amount, because a wait takes any change for progress.
        """
        with suppress(UnreachableError, ScriptError, ValueError):
            self._note(int(await self._hosts.run(self._name, Script("received"))))
        if self._received is None:
            return "an unknown number of MiB received"
        of_total = f" of {total}" if self._received < total else ""
        rate = f" at {self._rate:.2f} MiB/s" if self._rate else ""
        return f"{self._received}{of_total} MiB received{rate}"

    def _note(self, received: int) -> None:
        now = self._hosts.clock()
        if self._began is None or received < (self._received or 0):  # etcd has started over
            self._began, self._rate = (now, received), 0.0
        elif received != self._received and now > self._began[0]:
            self._rate = (received - self._began[1]) / (now - self._began[0])
        self._received = received
