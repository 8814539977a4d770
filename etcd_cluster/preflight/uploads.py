"""Tests whether files can be uploaded to hosts.

pulumi-command uploads them with SFTP, not with a script.
"""

import asyncio
from collections.abc import Iterable
from contextlib import suppress

from etcd_cluster.advice.errors import UnreachableError
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.library import asyncssh

# The SFTP version 3 init packet. The reply starts with a zero byte, unlike text output.
HELLO = b"\0\0\0\5\1\0\0\0\3"
ANSWER = 10.0  # seconds
SHOWN = 100  # characters


class Uploads(Connections):
    """SSH connections that can test whether a host accepts SFTP uploads."""

    async def failed(self, names: Iterable[str]) -> dict[str, str]:
        """Return the hosts where SFTP fails, each with the text that its login shell printed."""
        members = tuple(names)
        results = await asyncio.gather(*map(self._test_sftp, members))
        by_name = zip(members, results, strict=True)
        return {name: printed for name, printed in by_name if printed is not None}

    async def _test_sftp(self, name: str) -> str | None:
        """Return the login's output if SFTP fails, or None if it works or the host is down."""
        try:
            async with self._connection_to(name) as connection, asyncio.timeout(ANSWER):
                return await _printed_before_sftp(connection)
        except UnreachableError:
            return None


async def _printed_before_sftp(connection: asyncssh.SSHClientConnection) -> str | None:
    process: asyncssh.SSHClientProcess[bytes]
    try:
        process = await connection.create_process(subsystem="sftp", encoding=None)
    except asyncssh.ChannelOpenError:
        return ""
    with suppress(BrokenPipeError):  # the login shell printed something and exited
        process.stdin.write(HELLO)
    try:
        printed = (await process.stdout.readuntil(b"\0"))[:-1]
    except asyncio.IncompleteReadError as error:
        printed = error.partial
    else:
        if not printed:
            return None
    finally:
        process.close()
    return str(printed, errors="replace").strip().partition("\n")[0][:SHOWN]
