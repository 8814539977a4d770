"""A script that runs on a host: its time limit, and a session that stays open."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

from etcd_cluster.operations.errors import UnreachableError
from etcd_cluster.operations.ssh.auth import failure_reason
from etcd_cluster.operations.ssh.library import asyncssh
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.faults import with_sentences

ERROR_LENGTH = 1200  # characters of a script's error output that are shown
CLOSING = 2.0  # seconds that a session may take to end


def error_text(stderr: str) -> str:
    """What a user sees of the error output of a script."""
    return with_sentences(stderr).strip()[-ERROR_LENGTH:]


@asynccontextmanager
async def time_limit(seconds: float, script: Script, key: str = "") -> AsyncIterator[None]:
    """Stops the work after this time; the TimeoutError names the script and the limit's key."""
    try:
        async with asyncio.timeout(seconds):
            yield
    except TimeoutError:
        limit = f"{key}, {seconds:g} s" if key else f"{seconds:g} s"
        raise TimeoutError(f"'{script.name}' did not end within {limit}") from None


class SshSession:
    """A script that runs on a member's host until its connection closes, and answers questions."""

    def __init__(
        self,
        name: str,
        connection: asyncssh.SSHClientConnection,
        process: "asyncssh.SSHClientProcess[str]",
        first_line: str,
    ) -> None:
        self.first_line = first_line
        self._name = name
        self._connection = connection
        self._process = process

    @property
    def is_open(self) -> bool:
        """Whether the script still runs, as far as this side can see."""
        if self._connection.is_closed() or self._process.is_closing():
            return False
        return self._process.returncode is None

    def keepalive(self) -> None:
        """Sends a heartbeat of this run; does nothing if the script has ended."""
        with suppress(OSError, asyncssh.Error):
            self._process.stdin.write("\n")

    async def ask(self, question: str, seconds: float) -> str:
        """The answer; UnreachableError if it is not complete in time."""
        try:
            async with asyncio.timeout(seconds):
                self._process.stdin.write(f"{question}\n")
                return await self._read_answer()
        except (OSError, asyncssh.Error, TimeoutError) as error:
            raise UnreachableError(self._name, failure_reason(error)) from None

    async def _read_answer(self) -> str:
        """The lines up to a line with only a dot."""
        lines: list[str] = []
        while line := await self._process.stdout.readline():
            if line == ".\n":
                return "".join(lines)
            lines.append(line)
        stderr = str(await self._process.stderr.read())
        raise UnreachableError(self._name, error_text(stderr) or "the connection was lost")

    async def end(self) -> None:
        """Returns when the script has ended, or after CLOSING seconds."""
        with suppress(OSError, asyncssh.Error, TimeoutError):
            self._process.stdin.write_eof()
            async with asyncio.timeout(CLOSING):
                await self._process.wait()
