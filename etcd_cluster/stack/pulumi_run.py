"""Finds the Pulumi run that started this process, and sends messages to its engine.

This module contains everything undocumented that commands assume about Pulumi: the command lines of
their parent processes, the engine's port, and the rows of its progress table.
tests/toolchain/test_assumptions.py checks each assumption.
"""

import os
import re
import sys
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache
from itertools import count
from pathlib import Path
from typing import Any

from etcd_cluster.common.invocation import SUBJECT, quoted_pulumi
from etcd_cluster.common.sdk_parts import SdkPart
from etcd_cluster.stack.pulumi_arguments import parse_pulumi_arguments

# Starts the commands of the Pulumi program. Its last argument is the address of the engine, like
# that of the language host, which starts the program.
PLUGIN = "pulumi-resource-command"
ADDRESS = re.compile(r"[\w.\[\]:-]+:\d+")
WITHOUT_TABLE = {"--non-interactive", "--diff", "--json"}
SECONDS = 5.0  # for a message to the engine
TOKEN = "PULUMI_RPC_TOKEN"  # noqa: S105  set if the engine requires authentication
_rows = count()


@dataclass(frozen=True, kw_only=True)
class PulumiRun:
    """The Pulumi run that started this process. All fields are empty if there is none."""

    engine: str = ""  # the engine's address; set only for commands of the Pulumi program
    # The same for the program and its commands: Pulumi's process ID and the engine's address.
    identity: str = ""
    subcommand: str = ""  # such as "up" or "destroy", never an alias
    options: Mapping[str, str] = field(default_factory=dict)  # as in PulumiArguments
    has_terminal: bool = False
    config_file: Path | None = None  # the absolute path for --config-file

    @property
    def stack(self) -> str:
        """The value of --stack, or "" if the run uses the selected stack."""
        return self.options.get("--stack", "")

    @property
    def shows_table(self) -> bool:
        """Whether Pulumi shows its interactive resource table instead of progress lines."""
        return self.has_terminal and not self.options.keys() & WITHOUT_TABLE

    @property
    def is_destroy(self) -> bool:
        """Whether the run is a `pulumi destroy`."""
        return self.subcommand == "destroy"

    @property
    def is_refresh(self) -> bool:
        """Whether the run is a `pulumi refresh`."""
        return self.subcommand == "refresh"

    @property
    def applies_configuration(self) -> bool:
        """Whether the run applies or previews the configuration.

        A refresh or destroy with `--run-program` also runs the program, but applies no edit. So it
        must not record an edit as applied, and the cluster need not be ready for one.
        """
        return not (self.is_refresh or self.is_destroy)

    @property
    def command(self) -> str:
        """The user's command, "pulumi up" or "pulumi destroy", or "" if there is no run."""
        if not self.engine:
            return ""
        return "pulumi destroy" if self.is_destroy else "pulumi up"

    @property
    def typed_command(self) -> str:
        """The command to name in advice of the form "run ... again"."""
        if not self.command:
            return "the command"
        stack = "" if SUBJECT.get().stack else self.stack
        return quoted_pulumi("destroy" if self.is_destroy else "up", stack=stack)

    def report(
        self, message: str, severity: str, urn: str = "", *, ephemeral: bool = False
    ) -> bool:
        """Log a message for a resource or the stack, and return whether Pulumi received it."""
        engine = self.engine and _engine_client(self.engine)
        if not engine or not (log_request := SdkPart.LOG_REQUEST.optional()):
            return False
        import grpc  # noqa: PLC0415  slow to import, and such messages are rare

        request = log_request(severity=severity, message=message, urn=urn, ephemeral=ephemeral)
        try:
            engine.Log(request, timeout=SECONDS)
        except grpc.RpcError:
            return False
        return True

    def add_row(self, kind: str, name: str) -> Callable[[str], object]:
        """Return a function that shows a status in a new row of Pulumi's progress table."""
        parent = f"etcd:process{os.getpid()}:Step{next(_rows)}"  # unique, as names can repeat
        urn = f"urn:pulumi:stack::project::{parent}${kind}::{name}"  # of no real resource
        return lambda status: self.report(status, "INFO", urn, ephemeral=True)


@cache
def _engine_client(address: str) -> Any:  # noqa: ANN401  a gRPC stub
    """Return a client for the engine, or None if the SDK offers none."""
    import grpc  # noqa: PLC0415  slow to import

    with suppress(TypeError, AttributeError):
        if TOKEN in os.environ:  # only the SDK knows how its engine expects the token
            return SdkPart.SETTINGS_CLASS.optional()(None, None, engine=address).engine
        channel = grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0)])
        return SdkPart.ENGINE_STUB.optional()(channel)
    return None


def resource_urn(stack: str, types_and_name: str) -> str:
    """Return the URN of a resource in the stack `organization/project/stack`."""
    path, _, name = stack.rpartition("/")
    project = path.rpartition("/")[2]
    return f"urn:pulumi:{name}::{project}::{types_and_name}"


@cache
def current_run() -> PulumiRun:
    """Return the Pulumi run that started this process, found among its parent processes.

    The result is cached. A command that can outlive its parents must call this first.
    """
    import psutil  # noqa: PLC0415  slow to import

    engine, address = "", sys.orig_argv[-1]  # a language host may run the program itself
    with suppress(psutil.Error, OSError):
        for process in psutil.Process().parents():
            program, *arguments = process.cmdline() or [""]
            if Path(program).name == "pulumi":
                subcommand, options = parse_pulumi_arguments(arguments, os.environ)
                file = options.get("--config-file")
                return PulumiRun(
                    engine=engine,
                    identity=f"{process.pid} {address}",
                    subcommand=subcommand,
                    options=options,
                    has_terminal=process.terminal() is not None,
                    config_file=Path(process.cwd(), file) if file else None,
                )
            if arguments and ADDRESS.fullmatch(arguments[-1]):
                address = arguments[-1]
                engine = address if Path(program).name == PLUGIN else engine
    return PulumiRun(engine=engine, identity=engine)
