"""Warnings that need an action, and results, which Pulumi prints in full under Diagnostics.

Pulumi cuts a progress line at the edge of the terminal, and deletes it when its command ends.
"""

import os
import re
from contextlib import suppress
from pathlib import Path

from etcd_cluster.operations.progress import bounded_text, print_progress

# Starts the commands of the Pulumi program. Its last argument is the address of the engine.
PLUGIN = "pulumi-resource-command"
ADDRESS = re.compile(r"[\w.\[\]:-]+:\d+")
SECONDS = 5.0


def warn(message: str) -> None:
    """Prints the warning. If Pulumi started this command, also reports the warning to Pulumi."""
    print_progress(message)
    report_to_engine(message, "WARNING")


def inform(message: str) -> None:
    """The same for a result that people should see at the end of the run."""
    print_progress(message)
    report_to_engine(message, "INFO")


def report_to_engine(message: str, severity: str, urn: str = "") -> None:
    """Reports the message for this resource or for the stack, if Pulumi started this command."""
    address = _engine_address(os.getppid())
    if not address:
        return
    # The SDK is slow to import, and such messages are rare.
    import grpc  # noqa: PLC0415
    from pulumi.runtime.proto import engine_pb2, engine_pb2_grpc  # noqa: PLC0415

    level = engine_pb2.LogSeverity.Value(severity)
    request = engine_pb2.LogRequest(severity=level, message=bounded_text(message), urn=urn)
    # An error does no harm, because the command also prints the message.
    with suppress(grpc.RpcError), grpc.insecure_channel(address) as channel:
        engine_pb2_grpc.EngineStub(channel).Log(request, timeout=SECONDS)


def _engine_address(process: int) -> str:
    """The address of the Pulumi engine that started this process or a parent; empty if none did."""
    with suppress(OSError, ValueError):
        while process > 1:
            command = Path(f"/proc/{process}/cmdline").read_text()
            program, *arguments = command.rstrip("\0").split("\0")
            if Path(program).name == PLUGIN and arguments and ADDRESS.fullmatch(arguments[-1]):
                return arguments[-1]
            process = _parent_process(process)
    return ""


def _parent_process(process: int) -> int:
    after_name = Path(f"/proc/{process}/stat").read_text().rpartition(") ")[2]
    return int(after_name.split()[1])
