"""Sessions: a script on a host that stays open and answers questions. And the time limit of scripts."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

from etcd_cluster.operations.errors import UnreachableError
from etcd_cluster.operations.ssh.auth import failure_reason
from etcd_cluster.operations.ssh.library import asyncssh
from etcd_cluster.operations.ssh.script import Script

ERROR_LENGTH = 1200  # characters of a script's error output that are shown
CLOSING = 2.0  # seconds that a session may take to end


@asynccontextmanager
async def time_limit(seconds: float, script: Script, limit: str = "") -> AsyncIterator[None]:
    """Stops the work after this time; the TimeoutError names the script, and the key of the limit."""
    try:
        async with asyncio.timeout(seconds):
            yield
    except TimeoutError:
        raise TimeoutError(
            f"'{script.name}' did not end within {f'{limit}, ' if limit else ''}{seconds:g} s"
        ) from None


async def start_shell(
    connection: asyncssh.SSHClientConnection, shell: str, text: str
) -> "asyncssh.SSHClientProcess[str]":
    """Starts the shell, and sends the text to it."""
    process = await connection.create_process(shell, encoding="utf-8", errors="replace")
    with suppress(
        BrokenPipeError
    ):  # sudo or the login has already failed, and its output has the reason
        process.stdin.write(text)
    return process


class SshSession:
    """A script that runs on a member's host until its connection closes."""

    def __init__(
        self,
        name: str,
        connection: asyncssh.SSHClientConnection,
        process: "asyncssh.SSHClientProcess[str]",
        first_line: str,
    ) -> None:
        self._name, self._connection, self._process, self.first_line = (
            name,
            connection,
            process,
            first_line,
        )

    @property
    def is_open(self) -> bool:
        """Whether the script still runs, as far as this side can see."""
        return (
            not self._connection.is_closed()
            and not self._process.is_closing()
            and self._process.returncode is None
        )

    def keepalive(self) -> None:
        """Sends a heartbeat of this run; does nothing if the script has ended."""
        with suppress(OSError, asyncssh.Error):
            self._process.stdin.write("\n")

    async def ask(self, question: str, seconds: float) -> str:
        """The lines of the answer, up to a line with only a dot; UnreachableError if that line does not come."""
        lines: list[str] = []
        try:
            async with asyncio.timeout(seconds):
                self._process.stdin.write(f"{question}\n")
                while (line := await self._process.stdout.readline()) != ".\n":
                    if not line:
                        error_output = str(await self._process.stderr.read()).strip()[
                            -ERROR_LENGTH:
                        ]
                        raise UnreachableError(
                            self._name, error_output or "the connection was lost"
                        )
                    lines.append(line)
        except (OSError, asyncssh.Error, TimeoutError) as error:
            raise UnreachableError(self._name, failure_reason(error)) from None
        return "".join(lines)

    async def end(self) -> None:
        """Returns when the script has ended, or after CLOSING seconds."""
        with suppress(OSError, asyncssh.Error, TimeoutError):
            self._process.stdin.write_eof()
            async with asyncio.timeout(CLOSING):
                await self._process.wait()
