"""Runs a host's proxy command in the same way as ssh runs a ProxyCommand.

asyncssh's own implementation uses no shell, and mixes the command's stderr into the connection.
"""

import os
import re
import shlex
import signal
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from etcd_cluster.ssh.algorithms import PinningClient
from etcd_cluster.ssh.auth import NoAccessError
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.state.desired import SshAccess

CANNOT_START = (126, 127)  # exit codes of a shell
ENDING = 0.5  # seconds
SHOWN = 300  # characters


def proxy_line(access: SshAccess) -> str:
    """Return the proxy command with its tokens expanded and quoted."""
    values = {"h": access.address, "p": str(access.port), "r": access.user, "%": "%"}
    command = access.proxy_command or ""
    return re.sub("%([hpr%])", lambda token: shlex.quote(values[token[1]]), command)


class ProxyProcess(PinningClient):
    """A running proxy command. Used as an asyncssh client, it stops when the connection closes."""

    def __init__(self, access: SshAccess) -> None:
        self.socket, other_end = socket.socketpair()
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115  `end` closes it
        self._output = ""
        with other_end:
            # In its own session, because a run finishes its step after Ctrl-C.
            self._process = subprocess.Popen(
                ["/bin/sh", "-c", proxy_line(access)],
                stdin=other_end.fileno(),
                stdout=other_end.fileno(),
                stderr=self._errors,
                start_new_session=True,
            )

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002
        """Stop the proxy command."""
        self.end()

    def end(self) -> None:
        """Stop the proxy command and its child processes."""
        if self._errors.closed:
            return
        for number in (signal.SIGHUP, signal.SIGKILL):
            with suppress(OSError):
                os.killpg(self._process.pid, number)
            with suppress(subprocess.TimeoutExpired):
                self._process.wait(ENDING)
        with self._errors:
            self._errors.seek(0)
            self._output = " ".join(self._errors.read().decode(errors="replace").split())[-SHOWN:]

    @contextmanager
    def connecting(self, seconds: float) -> Iterator[None]:
        """Stop the proxy command on an error, and report its output if it may be the cause."""
        try:
            yield
        except BaseException as error:
            self.end()
            output = f"(output: {self._output or 'none'})"
            if isinstance(error, TimeoutError):
                problem = f"no answer through the proxy command within {seconds:g} s"
                raise OSError(f"{problem} {output}") from None
            if self._process.returncode in CANNOT_START:
                raise NoAccessError(
                    "the proxy command cannot start: install its program on this machine, "
                    f"or correct the command {output}",
                    kind="",
                ) from None
            if isinstance(error, ConnectionError | asyncssh.ConnectionLost):
                raise OSError(f"the proxy command exited before the login {output}") from None
            raise
