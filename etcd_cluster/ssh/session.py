"""Handles scripts running on a host: timeouts, exit codes, errors and long-running sessions."""

import asyncio
import signal
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.advice.failure import Failure
from etcd_cluster.advice.faults import failed_command, reported_fault, with_sentences
from etcd_cluster.ssh.errors import Stage, session_error
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.script import Script

STILL_THERE = 5.0  # seconds for a host to answer after a signal has killed a script
CLOSING = 2.0  # seconds that a session may take to end


class ScriptTimeoutError(TimeoutError):
    """A script, or the sudo before it, exceeded its time limit."""


async def own_exit_code(
    result: asyncssh.SSHCompletedProcess, connection: asyncssh.SSHClientConnection | None
) -> int | None:
    """Return the script's exit code (128 + N for signal N), or None if its host went away."""
    code = result.returncode
    if code is None or code >= 0:
        return code
    if connection is None or -code in (signal.SIGHUP, signal.SIGTERM):  # as in a shutdown
        return None
    with suppress(OSError, asyncssh.Error):
        async with asyncio.timeout(STILL_THERE):
            if (await connection.run("true", encoding=None)).exit_status == 0:
                return 128 - code
    return None


def script_error(name: str, script: str, code: int, stderr: str) -> ScriptError:
    """Return the ScriptError for a script that failed on a reachable host."""
    fault, command = reported_fault(stderr), failed_command(stderr)
    return ScriptError(name, script, code, with_sentences(stderr), fault, command)


@asynccontextmanager
async def time_limit(seconds: float, script: Script, key: str = "") -> AsyncIterator[None]:
    """Raise TimeoutError after `seconds`, naming the script and the limit's configuration `key`."""
    try:
        async with asyncio.timeout(seconds):
            yield
    except TimeoutError:
        limit = f"{key}, {seconds:g} s" if key else f"{seconds:g} s"
        raise ScriptTimeoutError(f"'{script.name}' did not end within {limit}") from None


class SshSession:
    """A script that runs on a member's host until its connection closes, and answers requests."""

    def __init__(
        self,
        name: str,
        script: str,
        connection: asyncssh.SSHClientConnection,
        process: asyncssh.SSHClientProcess[str],
        first_line: str,
    ) -> None:
        self.first_line = first_line
        self._name = name
        self._script = script
        self._connection = connection
        self._process = process

    @property
    def is_open(self) -> bool:
        """Whether the script is still running, as far as is known locally."""
        if self._connection.is_closed() or self._process.is_closing():
            return False
        return self._process.returncode is None

    def keepalive(self) -> None:
        """Send a heartbeat. Do nothing if the script has exited."""
        with suppress(OSError, asyncssh.Error):
            self._process.stdin.write("\n")

    async def ask(self, question: str, seconds: float) -> str:
        """Send a request to the running script, and return its answer within `seconds`.

        Raise ScriptError if the script has exited, and UnreachableError on any other failure.
        """
        try:
            async with asyncio.timeout(seconds):
                with suppress(BrokenPipeError):  # then its exit code has the reason
                    self._process.stdin.write(f"{question}\n")
                return await self._read_answer()
        except (OSError, asyncssh.Error, TimeoutError) as error:
            raise session_error(self._name, error) from None

    async def _read_answer(self) -> str:
        """Read the output up to a line that contains only a dot."""
        lines: list[str] = []
        while line := await self._process.stdout.readline():
            if line == ".\n":
                return "".join(lines)
            lines.append(line)
        result = await self._process.wait()
        stderr = str(result.stderr or "")
        code = await own_exit_code(result, self._connection)
        if code is None:
            lost = "the connection was lost"
            failure = Failure(self._name, Stage.SESSION, lost, with_sentences(stderr))
            raise UnreachableError(self._name, failure)
        raise script_error(self._name, self._script, code, stderr)

    async def end(self) -> None:
        """Close the script's input, and wait up to CLOSING seconds for it to exit."""
        with suppress(OSError, asyncssh.Error, TimeoutError):
            self._process.stdin.write_eof()
            async with asyncio.timeout(CLOSING):
                await self._process.wait()
