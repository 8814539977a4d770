"""Repeats failed attempts to connect, as often as the host tolerates.

`ufw limit`, fail2ban, and sshd since OpenSSH 9.8 block an address that connects or fails too often.
So retries to existing hosts back off, and a rejected login is not repeated.
"""

import asyncio
import math
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from etcd_cluster.ssh.errors import SshError, Stage

BOOTING = 0.5  # seconds between two attempts while a VM boots
LONGEST = 7.0  # seconds between two attempts, at most: `ufw limit` allows five connections in 30 s
# Above MaxStartups, sshd drops connections at random, at first three in ten. It has no penalty for
# them, so they are repeated at once. Then one login in 15,000 fails.
DROPS = 8
AFTER_DROP = 0.1  # seconds


@dataclass
class Attempts:
    """The failed connection attempts to a host since the last successful login."""

    is_vm: bool  # a VM of this stack, where cloud-init may not have installed the key yet
    failures: int = 0
    drops: int = 0  # they count as failures only from DROPS on
    last: SshError | None = None
    refusal: SshError | None = None  # the first one: after it, sshd may only close connections

    def add(self, error: SshError) -> None:
        """Record a failed SSH connection attempt."""
        if error.refused and self.refusal is None:
            self.refusal = error
            self.failures = 0
        self.last = error
        self.drops += error.is_dropped
        self.failures += not self._is_chance

    @property
    def _is_chance(self) -> bool:
        """Whether the last attempt may have failed only because sshd drops some connections."""
        return bool(self.last and self.last.is_dropped) and self.drops < DROPS and not self.refusal

    @property
    def pause(self) -> float:
        """The seconds until the next connection attempt, or infinity if retrying is pointless."""
        if self._is_chance:
            return AFTER_DROP
        if self.refusal is None and self.is_vm:
            return BOOTING
        if self.refusal and not (self.is_vm and self.refusal.failure.stage == Stage.LOGIN):
            return math.inf
        return min(LONGEST, 2.0 ** (self.failures - 1))

    def pause_within(self, left: float) -> float:
        """Return the seconds until the next connection attempt, or infinity to give up.

        `left` is the time until the deadline. The last delay is shortened so that one attempt is
        made at the deadline, except after a rejected login, where an early retry could trigger a
        block. A first attempt that fails at once is always repeated.
        """
        if self._is_chance:
            return self.pause
        has_waited = self.last and self.last.is_timeout
        if left < BOOTING and self.failures == 1 and not (self.refusal or has_waited or self.drops):
            return BOOTING
        if left < BOOTING or (self.refusal is not None and left < self.pause):
            return math.inf
        return min(self.pause, left)


async def with_retries[T](
    connect: Callable[[], Awaitable[T]], attempts: Attempts, patience: float
) -> T:
    """Call `connect` until it succeeds, for about `patience` seconds, or raise its SshError."""
    clock = asyncio.get_running_loop().time
    deadline = clock() + patience
    while True:
        try:
            return await connect()
        except SshError as error:
            if error.has_other_host_key or error.is_final:
                raise
            attempts.add(error)
            pause = attempts.pause_within(deadline - clock())
            if pause == math.inf:
                raise attempts.refusal or error from None
        await asyncio.sleep(pause)
