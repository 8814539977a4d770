"""When to connect to a host again, and what its errors mean. Pure.

`ufw limit`, fail2ban, and sshd from OpenSSH 9.8 on block an address that connects or fails too
often. So existing hosts get fewer and fewer attempts, and a refused login is not repeated.
"""

import math
from dataclasses import dataclass

from etcd_cluster.operations.ssh.algorithms import algorithm_problem
from etcd_cluster.operations.ssh.library import asyncssh

BOOTING = 0.5  # seconds between two attempts while a VM boots
LONGEST = 7.0  # seconds between two attempts, at most: `ufw limit` allows five connections in 30 s
UNBLOCK = "wait some minutes, or unblock the address of this machine on the host"


class ClosedError(OSError):
    """The host closes connections before the login. So it exists."""


@dataclass
class Attempts:
    """The failed attempts to log in to a host since the last login."""

    is_vm: bool  # of this stack: cloud-init may not have installed the key yet
    answered: bool = False  # an earlier login worked
    failures: int = 0
    refusal: Exception | None = None  # the first one: after it, sshd may only close connections

    def add(self, error: Exception) -> None:
        """Counts a failed attempt."""
        is_refusal = isinstance(error, asyncssh.PermissionDenied) or algorithm_problem(error)
        if is_refusal and self.refusal is None:
            self.refusal = error
            self.failures = 0
        self.failures += 1

    @property
    def pause(self) -> float:
        """Seconds until the next attempt; infinite if it is useless."""
        is_refused = self.refusal is not None
        if self.is_vm and not is_refused:
            return BOOTING
        if is_refused and not self.is_vm:
            return math.inf
        return min(LONGEST, 2.0 ** (self.failures - 1))

    def pause_within(self, left: float) -> float:
        """Seconds until the next attempt if so many seconds are left; infinite if there is none.

        The last pause is shortened, so that an attempt is made at the end. But not after a refused
        login: an earlier attempt could cause the block.
        """
        if left < BOOTING or (self.refusal is not None and left < self.pause):
            return math.inf
        return min(self.pause, left)

    def reason(self, error: Exception, waited: float) -> Exception:
        """The error to report after so many seconds."""
        if self.refusal is not None:
            return self.refusal
        if isinstance(error, TimeoutError) and not str(error):
            problem = f"no answer to SSH within {waited:g} s"
            if self.answered:
                problem += (
                    " (it answered before: it is down, or a firewall blocks this machine; "
                    f"{UNBLOCK})"
                )
            return TimeoutError(problem)
        if self.is_vm:
            return error
        if isinstance(error, ConnectionRefusedError):
            return OSError(
                "Connection refused (sshd does not run or has another port, "
                f"or ufw or fail2ban blocks this machine; {UNBLOCK})"
            )
        if isinstance(error, asyncssh.ConnectionLost | ConnectionResetError):
            return ClosedError(
                "the host closes connections before the login "
                f"(after refused logins, sshd or fail2ban blocks this machine; {UNBLOCK})"
            )
        return error
