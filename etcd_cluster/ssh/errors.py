"""The stages of an SSH connection, and the error that says at which one it failed."""

import os
from dataclasses import dataclass, replace
from enum import StrEnum
from socket import gaierror

from etcd_cluster.advice.errors import UnreachableError
from etcd_cluster.advice.failure import Failure


class Stage(StrEnum):
    """What a connection to a host goes through, in this order."""

    KEY = "loading the SSH key"
    PROXY = "the proxy command"
    FORWARDING = "forwarding the connection"
    CONNECTION = "the TCP connection"
    HANDSHAKE = "the SSH handshake"
    LOGIN = "the SSH login"
    SESSION = "the SSH session"
    SHELL = "starting a root shell"


@dataclass(eq=False)
class SshError(Exception):
    """A failed SSH connection to a host or a jump host. UnreachableError explains the flags."""

    failure: Failure
    refused: bool = False
    exists: bool = False
    has_other_host_key: bool = False
    presented_key: str = ""  # also if the host key was accepted
    is_timeout: bool = False
    is_final: bool = False  # the attempts to reach the jump host are used up
    is_dropped: bool = False  # sshd closed the connection before its greeting, as a busy one does

    def unreachable(self, name: str, same_as: str = "") -> UnreachableError:
        """Return this error for the host `name`, which the failure may call `same_as`."""
        is_same = self.failure.machine == same_as
        return UnreachableError(
            name,
            replace(self.failure, machine=name) if is_same else self.failure,
            refused=self.refused,
            exists=self.exists,
            has_other_host_key=self.has_other_host_key,
            presented_key=self.presented_key if self.has_other_host_key else "",
        )


def error_words(error: Exception) -> str:
    """Return what the operating system or the SSH library says about an error."""
    if isinstance(error, gaierror):  # its error numbers are not errno values
        return str(error.strerror)
    if isinstance(error, OSError) and error.errno:
        return os.strerror(error.errno)
    if isinstance(error, TimeoutError):
        return str(error) or "no answer within the time limit"
    return str(error) or type(error).__name__


def session_error(name: str, error: Exception) -> UnreachableError:
    """Return the error for a connection that broke after the login."""
    return UnreachableError(name, Failure(name, Stage.SESSION, error_words(error)))
