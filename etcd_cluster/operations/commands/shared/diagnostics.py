"""Tells Pulumi's engine what a person must see: warnings, results, and the steps of a change.

Pulumi cuts a progress line at the edge of the terminal, and deletes it when its command ends.
"""

import os
import textwrap
from itertools import count

from etcd_cluster.operations.progress import bounded_text, print_progress
from etcd_cluster.operations.stack.pulumi_run import current_run

SECONDS = 5.0
STEP_TYPE = "etcd:cluster:Step"
STEP_WIDTH = 36  # with a longer name, the status of all rows would end after column 100
_steps = count()


def warn(message: str) -> None:
    """Prints the warning: under Diagnostics if Pulumi started this command."""
    if not report_to_engine(message, "WARNING"):
        print_progress(message)


def inform(message: str) -> None:
    """The same for a result that people should see at the end of the run."""
    if not report_to_engine(message, "INFO"):
        print_progress(message)


def show_step(action: str) -> None:
    """Adds a row to Pulumi's table, whose last column often begins outside of the terminal.

    Pulumi gives a row to every URN that gets a message, and records nothing of it.
    """
    name = textwrap.shorten(action, STEP_WIDTH, placeholder=" ...")
    unique_parent = f"etcd:process{os.getpid()}:Step{next(_steps)}"  # a step can come twice
    urn = f"urn:pulumi:stack::project::{unique_parent}${STEP_TYPE}::{name}"
    report_to_engine("begun", "INFO", urn, ephemeral=True)


def report_to_engine(
    message: str, severity: str, urn: str = "", *, ephemeral: bool = False
) -> bool:
    """Whether Pulumi has got the message, for this resource or for the stack."""
    run = current_run()
    if not run.engine:
        return False
    # The SDK is slow to import, and such messages are rare.
    import grpc  # noqa: PLC0415
    from pulumi.runtime.proto import engine_pb2, engine_pb2_grpc  # noqa: PLC0415

    request = engine_pb2.LogRequest(
        severity=engine_pb2.LogSeverity.Value(severity),
        message=bounded_text(run.with_own_command(message)),
        urn=urn,
        ephemeral=ephemeral,
    )
    try:
        with grpc.insecure_channel(run.engine, [("grpc.enable_http_proxy", 0)]) as channel:
            engine_pb2_grpc.EngineStub(channel).Log(request, timeout=SECONDS)
    except grpc.RpcError:
        return False
    return True
