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
from contextlib import suppress

from etcd_cluster.state.desired import SshAccess

CANNOT_START = (126, 127)  # exit codes of a shell
ENDING = 0.5  # seconds


def proxy_line(access: SshAccess) -> str:
    """Return the proxy command with its tokens expanded and quoted."""
    values = {"h": access.address, "p": str(access.port), "r": access.user, "%": "%"}
    command = access.proxy_command or ""
    return re.sub("%([hpr%])", lambda token: shlex.quote(values[token[1]]), command)


class ProxyProcess:
    """A running proxy command."""

    def __init__(self, access: SshAccess) -> None:
        self.socket, other_end = socket.socketpair()
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115  `end` closes it
        self.output = ""  # its standard error, after `end`
        with other_end:
            # In its own session, because a run finishes its step after Ctrl-C.
            self._process = subprocess.Popen(
                ["/bin/sh", "-c", proxy_line(access)],
                stdin=other_end.fileno(),
                stdout=other_end.fileno(),
                stderr=self._errors,
                start_new_session=True,
            )

    @property
    def cannot_start(self) -> bool:
        """Whether the shell did not find the command's program, or could not run it."""
        return self._process.returncode in CANNOT_START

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
            self.output = self._errors.read().decode(errors="replace")
