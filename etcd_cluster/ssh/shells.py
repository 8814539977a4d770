"""Starts and reuses the root shells on one host.

A run observes its hosts repeatedly, so the shell of a repeated script stays open and reruns it on
request. That saves an SSH session, sudo, three starts of bash and two round trips. The idle shell
is closed before any other script starts, so it needs no additional session.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from etcd_cluster.shell.arguments import quote_argument
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.script import BEGUN, ENDED, Script
from etcd_cluster.ssh.sudo import start_root_shell
from etcd_cluster.state.desired import SshAccess

# Starts a command on the host of this connection.
StartCommand = Callable[
    [asyncssh.SSHClientConnection, str], Awaitable["asyncssh.SSHClientProcess[str]"]
]


@dataclass(frozen=True)
class _Shell:
    script: Script
    process: asyncssh.SSHClientProcess[str]


class Shells:
    """Starts scripts on one member's host, and keeps at most one idle shell between them."""

    def __init__(self, name: str, access: SshAccess, start_command: StartCommand) -> None:
        self._name = name
        self._start_command = start_command
        self._access = access
        self._waiting: _Shell | None = None

    async def start(
        self, connection: asyncssh.SSHClientConnection, script: Script
    ) -> asyncssh.SSHClientProcess[str]:
        """Start the script in a new root shell."""
        return await self.feed(connection, script.shell_input)

    async def feed(
        self, connection: asyncssh.SSHClientConnection, text: str, arguments: Sequence[str] = ()
    ) -> asyncssh.SSHClientProcess[str]:
        """Start a new root shell with these arguments, and write `text` to its input."""
        await self._end_waiting_shell()  # a hardened sshd allows only two sessions at a time
        start = partial(self._start_command, connection)
        quoted = " ".join(map(quote_argument, arguments))
        if secret := self._access.sudo_password:
            password = secret.get_secret_value()
            process = await start_root_shell(start, self._name, self._access, password, quoted)
        else:
            shell = "bash -s" if self._access.user == "root" else "sudo -n bash -s"
            process = await start(f"{shell} -- {quoted}" if quoted else shell)
        # If sudo or the login has already failed, its output has the reason.
        with suppress(BrokenPipeError):
            process.stdin.write(text)
        return process

    async def run(
        self, connection: asyncssh.SSHClientConnection, script: Script
    ) -> asyncssh.SSHCompletedProcess:
        """Run the script to completion, and return its exit status and output."""
        if not script.is_repeated:
            process = await self.start(connection, script)
            process.stdin.write_eof()
            return await process.wait()
        shell = self._waiting
        if shell and shell.script == script and not shell.process.is_closing():
            self._waiting = None
            shell.process.stdin.write("\n")
            result = await self._read_result(shell)
            # Otherwise the shell had ended just before the request.
            if BEGUN in str(result.stdout) or connection.is_closed():
                return result
        return await self._read_result(_Shell(script, await self.start(connection, script)))

    async def _read_result(self, shell: _Shell) -> asyncssh.SSHCompletedProcess:
        """Read the result of one run, and keep the shell for reuse unless it has exited."""
        output = ""
        try:
            output = await shell.process.stdout.readuntil(ENDED)
        except asyncio.IncompleteReadError as error:
            output = str(error.partial or "")
        except OSError, asyncssh.Error:
            pass  # the connection is lost, so the result has no exit status
        if not output.endswith(ENDED):
            result = await shell.process.wait()
            result.stdout = output
            return result
        other, self._waiting = self._waiting, shell
        await _end_shell(other)
        return asyncssh.SSHCompletedProcess(exit_status=0, stdout=output.removesuffix(ENDED))

    async def _end_waiting_shell(self) -> None:
        shell, self._waiting = self._waiting, None
        await _end_shell(shell)


async def _end_shell(shell: _Shell | None) -> None:
    if shell is None or shell.process.is_closing():
        return
    shell.process.stdin.write_eof()
    await shell.process.wait_closed()
