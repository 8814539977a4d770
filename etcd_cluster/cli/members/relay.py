"""`relay`: runs an upload or `install` over SSH settings that pulumi-command does not support."""

import asyncio
import sys
from argparse import ArgumentParser
from collections.abc import Sequence
from dataclasses import dataclass

from pydantic import SecretStr, ValidationError

from etcd_cluster.advice.errors import InvalidInputError, OperationError
from etcd_cluster.cli.shared.declaration import (
    NO_RESULT,
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.common.record import Record
from etcd_cluster.common.text_layout import escape_controls
from etcd_cluster.local.terminal import is_terminal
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


@dataclass(frozen=True, kw_only=True)
class RelayOptions(CommandOptions):
    """The options of `relay`."""

    arguments: list[str]

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the arguments that are passed to the script."""
        parser.add_argument("arguments", nargs="*", help="the arguments of the script")


def relay(options: RelayOptions, _stdin: str) -> Answer:
    """Upload the file or run the script that the request on standard input describes."""
    try:
        request = RelayRequest.model_validate_json("" if is_terminal() else sys.stdin.read())
    except ValidationError:  # its message can contain secrets
        raise InvalidInputError(
            f"standard input has no valid request. Run {quoted_pulumi('up')}"
        ) from None
    asyncio.run(_relay(request, options.arguments))
    return NO_RESULT


async def _relay(request: RelayRequest, arguments: Sequence[str]) -> None:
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


COMMAND = Subcommand(
    name="relay",
    group=CommandGroup.PULUMI,
    summary="upload or install the files of a member, if Pulumi cannot connect to its host",
    example="-- '~/'",
    changes=Scope.UNUSED_RESOURCES,
    options=RelayOptions,
    action=relay,
    stack_option=None,
)
