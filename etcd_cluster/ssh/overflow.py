"""Opens additional connections to a host when sshd refuses more sessions on the first one.

sshd limits the sessions per connection (MaxSessions) and does not report the limit. Waiting for a
free session would not help, because the host lock keeps its session until the run ends.
"""

import asyncio
from collections.abc import Awaitable, Callable

from etcd_cluster.advice.failure import Failure
from etcd_cluster.ssh.errors import SshError, Stage
from etcd_cluster.ssh.library import asyncssh

NO_SESSION = "sshd accepts the login, but opens no session: check MaxSessions in sshd_config"


class Overflow:
    """The additional connections to one host. They stay open until `close`."""

    def __init__(
        self, machine: str, connect: Callable[[], Awaitable[asyncssh.SSHClientConnection]]
    ) -> None:
        self._machine = machine
        self._connect = connect
        self._connections: list[asyncssh.SSHClientConnection] = []
        self._lock = asyncio.Lock()

    async def start_command(
        self, first: asyncssh.SSHClientConnection, command: str
    ) -> asyncssh.SSHClientProcess[str]:
        """Start the command on the first connection with a free session, or on a new one."""
        if process := await _try_command(first, command):
            return process
        async with self._lock:
            # The first one again: sshd still counts a session that has ended just before a request.
            for connection in (first, *(one for one in self._connections if not one.is_closed())):
                if process := await _try_command(connection, command):
                    return process
            self._connections.append(await self._connect())
            if process := await _try_command(self._connections[-1], command):
                return process
        raise SshError(Failure(self._machine, Stage.SESSION, NO_SESSION), refused=True)

    def close(self) -> None:
        """Abort the additional connections."""
        while self._connections:
            self._connections.pop().abort()


async def _try_command(
    connection: asyncssh.SSHClientConnection, command: str
) -> asyncssh.SSHClientProcess[str] | None:
    """Start the command, or return None without starting it if sshd refuses the session."""
    try:
        return await connection.create_process(command, encoding="utf-8", errors="replace")
    except asyncssh.ChannelOpenError as error:
        refusals = (asyncssh.OPEN_CONNECT_FAILED, asyncssh.OPEN_ADMINISTRATIVELY_PROHIBITED)
        if connection.is_closed() or error.code not in refusals:
            raise
        return None
