"""Uploads or installs a member's files over our own SSH connections."""

import sys
from collections.abc import Sequence

from pydantic import SecretStr

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.record import Record
from etcd_cluster.common.text_layout import escape_controls
from etcd_cluster.ssh.connections import ATTEMPTS, Connections
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.ssh.script import BEGUN, Script
from etcd_cluster.state.desired import DesiredLimits, DesiredMember

BEGIN = f"echo '{BEGUN.strip()}' >&2\n"


class RelayRequest(Record):
    """The request on stdin: a script for a root shell, or a file. Stacks record these fields."""

    member: DesiredMember
    patience: float
    shell_input: SecretStr = SecretStr("")
    is_shown: bool = False  # print the script's standard error even if it succeeds
    file: str = ""
    remote_path: str = ""  # relative to the user's home directory


class RelayConnections(Connections):
    """SSH connections for work that the Pulumi program watches (components/members/deadline.py)."""

    async def install(self, name: str, arguments: Sequence[str], shell_input: str) -> str:
        """Run `shell_input` in a root shell on the host, and return its standard error."""
        async with self._connection_to(name) as connection:
            process = await self._shells[name].feed(connection, BEGIN + shell_input, arguments)
            process.stdin.write_eof()
            result = await process.wait()
        _, begun, errors = str(result.stderr).partition(BEGUN)
        if result.exit_status != 0 or not begun:
            raise await self._script_error(name, Script("install"), result, str(result.stdout))
        return errors

    async def upload(self, name: str, file: str, remote_path: str) -> None:
        """Copy the file to the host with SFTP, as the SSH user."""
        async with self._connection_to(name) as connection:
            try:
                async with connection.start_sftp_client() as sftp:
                    await sftp.put(file, remote_path, follow_symlinks=True, sparse=False)
            except (asyncssh.SFTPError, asyncssh.ChannelOpenError, OSError) as error:
                raise OperationError(f"{name}: the upload of {file} failed: {error}") from None


async def relay_request(request: RelayRequest, arguments: Sequence[str]) -> None:
    """Upload the request's file, or run its script with `arguments`."""
    name = request.member.name
    # The host has passed the preflight, so a single attempt may use the whole timeout.
    limits = DesiredLimits(connect=request.patience, observe=ATTEMPTS * request.patience)
    async with RelayConnections((request.member,), limits) as hosts:
        if request.file:
            await hosts.upload(name, request.file, request.remote_path)
            return
        errors = await hosts.install(name, arguments, request.shell_input.get_secret_value())
        if request.is_shown:
            sys.stderr.write(escape_controls(errors))
