"""`relay`: runs an upload or `install` over SSH settings that pulumi-command does not support."""

import asyncio
import sys
from argparse import ArgumentParser
from dataclasses import dataclass

from pydantic import ValidationError

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.cli.shared.declaration import (
    NO_RESULT,
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.local.terminal import is_terminal
from etcd_cluster.workflows.members.relay import (
    RelayRequest,
    relay_request,
)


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
    asyncio.run(relay_request(request, options.arguments))
    return NO_RESULT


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
