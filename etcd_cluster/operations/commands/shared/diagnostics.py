"""Warnings that need an action, and results. Pulumi prints them in full at the end of a run, under Diagnostics.

Pulumi cuts a progress line at the edge of the terminal, and deletes it when its command ends.
"""

import os
import re
from contextlib import suppress
from pathlib import Path

from etcd_cluster.operations.progress import bounded_text, print_progress

PLUGIN = "pulumi-resource-command"  # starts the commands of the Pulumi program; its last argument is the engine's address
ADDRESS = re.compile(r"[\w.\[\]:-]+:\d+")
SECONDS = 5.0


def warn(words: str) -> None:
    """Prints the warning. If Pulumi started this command, also reports the warning to Pulumi."""
    _report(words, "WARNING")


def inform(words: str) -> None:
    """The same for a result that people should see at the end of the run."""
    _report(words, "INFO")


def _report(words: str, severity: str) -> None:
    print_progress(words)
    if address := _engine(os.getppid()):
        # The SDK is slow to import, and such messages are rare.
        import grpc  # noqa: PLC0415
        from pulumi.runtime.proto import engine_pb2, engine_pb2_grpc  # noqa: PLC0415

        request = engine_pb2.LogRequest(
            severity=engine_pb2.LogSeverity.Value(severity), message=bounded_text(words)
        )
        with (
            suppress(grpc.RpcError),
            grpc.insecure_channel(address) as channel,
        ):  # it was printed before
            engine_pb2_grpc.EngineStub(channel).Log(request, timeout=SECONDS)


def _engine(process: int) -> str:
    """The address of the Pulumi engine that started this process or one of its parents; empty if there is none."""
    with suppress(OSError, ValueError):
        while process > 1:
            program, *arguments = (
                Path(f"/proc/{process}/cmdline").read_text().rstrip("\0").split("\0")
            )
            if Path(program).name == PLUGIN and arguments and ADDRESS.fullmatch(arguments[-1]):
                return arguments[-1]
            process = int(Path(f"/proc/{process}/stat").read_text().rpartition(") ")[2].split()[1])
    return ""
