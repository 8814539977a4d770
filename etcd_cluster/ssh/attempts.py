"""Decides when to retry an SSH connection, and explains connection errors. Pure.

`ufw limit`, fail2ban, and sshd since OpenSSH 9.8 block an address that connects or fails too often.
So retries to existing hosts back off, and a rejected login is not repeated.
"""

import math
from dataclasses import dataclass

from etcd_cluster.ssh.algorithms import algorithm_problem
from etcd_cluster.ssh.library import asyncssh

BOOTING = 0.5  # seconds between two attempts while a VM boots
LONGEST = 7.0  # seconds between two attempts, at most: `ufw limit` allows five connections in 30 s
UNBLOCK = "wait some minutes, or unblock the address of this machine on the host"


class ClosedError(OSError):
    """The host closes connections before authentication, which shows that it exists."""


class NoAnswerError(TimeoutError):
    """The host did not answer an attempt to connect."""


class SlowLoginError(TimeoutError):
    """The host accepted the TCP connection, but the login did not finish in time."""


@dataclass
class Attempts:
    """The failed connection attempts to a host since the last successful login."""

    is_vm: bool  # a VM of this stack, where cloud-init may not have installed the key yet
    answered: bool = False  # an earlier login worked
    failures: int = 0
    has_waited: bool = False  # the last attempt ended with a timeout
    refusal: Exception | None = None  # the first one: after it, sshd may only close connections

    def add(self, error: Exception) -> None:
        """Record a failed SSH connection attempt."""
        is_refusal = isinstance(error, asyncssh.PermissionDenied) or algorithm_problem(error)
        if is_refusal and self.refusal is None:
            self.refusal = error
            self.failures = 0
        self.failures += 1
        self.has_waited = isinstance(error, TimeoutError)

    @property
    def pause(self) -> float:
        """The seconds until the next connection attempt, or infinity if retrying is pointless."""
        is_refused = self.refusal is not None
        if self.is_vm and not is_refused:
            return BOOTING
        if is_refused and not self.is_vm:
            return math.inf
        return min(LONGEST, 2.0 ** (self.failures - 1))

    def pause_within(self, left: float) -> float:
        """Return the seconds until the next connection attempt, or infinity to give up.

        `left` is the time until the deadline. The last delay is shortened so that one attempt is
        made at the deadline, except after a rejected login, where an early retry could trigger a
        block. A first attempt that fails at once is always repeated: a busy sshd drops some.
        """
        if left < BOOTING and self.failures == 1 and not (self.refusal or self.has_waited):
            return BOOTING
        if left < BOOTING or (self.refusal is not None and left < self.pause):
            return math.inf
        return min(self.pause, left)

    def reason(self, error: Exception, waited: float) -> Exception:
        """Return the error to report after trying to connect for `waited` seconds."""
        if self.refusal is not None:
            return self.refusal
        if isinstance(error, TimeoutError) and not str(error):
            problem = f"no answer to SSH within {waited:g} s"
            if isinstance(error, SlowLoginError):
                problem += " (its port is open: if the host is only busy, increase limits.observe)"
            elif self.answered:
                problem += (
                    " (it answered before: it is down, or a firewall blocks this machine; "
                    f"{UNBLOCK})"
                )
            return NoAnswerError(problem)
        if self.is_vm:
            return error
        if isinstance(error, ConnectionRefusedError):
            return ConnectionRefusedError(
                "Connection refused (sshd does not run or has another port, "
                f"or ufw or fail2ban blocks this machine; {UNBLOCK})"
            )
        if isinstance(error, asyncssh.ConnectionLost | ConnectionResetError):
            return ClosedError(
                "the host closes connections before the login "
                f"(after refused logins, sshd or fail2ban blocks this machine; {UNBLOCK})"
            )
        return error
