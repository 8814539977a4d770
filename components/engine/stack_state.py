"""Reads from the backend what earlier runs have recorded, of this stack or of another one.

It uses no `StackReference`: that is a resource, and if it fails, the program cannot explain why.
Pulumi Cloud gets the full name of a stack. A self-managed backend gets the name as it was written,
because its legacy layout refuses the full one.
"""

import asyncio
from collections.abc import Mapping
from typing import Any

import grpc
import pulumi
from google.protobuf.struct_pb2 import ListValue, Struct
from pulumi.runtime.proto.resource_pb2 import ResourceInvokeRequest
from pulumi.runtime.settings import get_monitor
from pulumi.runtime.sync_await import _sync_await

from etcd_cluster.config.stack_names import backend_name
from etcd_cluster.operations.stack.checkpoint import read_between_writes
from etcd_cluster.operations.stack.recorded import (
    SECRET,
    SIGNATURE,
    LastRun,
    Resources,
    engine_resources,
)

UNKNOWN = "04da6b54-80e4-46f7-96ec-b56ff0331ba9"  # in Pulumi's protocol


class UnreadableStackError(pulumi.RunError):
    """The backend did not return a stack. Pulumi prints a RunError without a traceback."""

    def __init__(self, stack: str, reason: str) -> None:
        super().__init__(f"the stack {stack} cannot be read from the backend: {reason}")
        self.stack = stack
        self.is_missing = reason.startswith("unknown stack")


def own_name() -> str:
    """The full name of this stack: organization/project/stack."""
    return f"{pulumi.get_organization()}/{pulumi.get_project()}/{pulumi.get_stack()}"


def last_outputs(stack: str) -> LastRun:
    """The memory in the outputs of a stack; empty if no run has ended."""
    return LastRun.parse(_read_outputs("readStackOutputs", "name", stack))


def recorded_resources() -> Resources:
    """The resources in the state of this stack, with their types and outputs."""
    by_urn = _read_outputs("readStackResourceOutputs", "stackName", pulumi.get_stack())
    return engine_resources(by_urn)


def _read_outputs(function: str, argument: str, stack: str) -> Mapping[str, Any]:
    """Asks the engine itself.

    `pulumi.runtime.invoke` fails if any resource of the stack has an asset without its content,
    as Pulumi records it with `ignore_changes`.
    """
    name = backend_name(stack, own_name())
    request = ResourceInvokeRequest(tok=f"pulumi:pulumi:{function}")
    request.args.update({argument: name})
    monitor: Any = get_monitor()
    if monitor is None:
        raise pulumi.RunError("no Pulumi engine runs this program. Start it with 'pulumi up'")

    def invoke() -> tuple[object, str]:
        try:
            return monitor.Invoke(request), ""
        except grpc.RpcError as error:
            return None, str(error.details()).rpartition("returned an error: ")[2]

    # As in the SDK, the event loop runs meanwhile. If no request has begun when the program
    # returns, the SDK waits for all Outputs in a loop whose cost grows with their square.
    read = asyncio.to_thread(lambda: read_between_writes(invoke, lambda answer: answer[1]))
    response, reason = _sync_await(read)
    if response is None:
        raise UnreadableStackError(name, reason)
    outputs: Mapping[str, Any] = _plain(getattr(response, "return")).get("outputs") or {}
    return outputs


def _plain(value: object) -> Any:  # noqa: ANN401  what JSON can have
    """The value with its secrets in plain, and without keys that have no value."""
    if isinstance(value, ListValue):
        return [_plain(item) for item in value.items()]
    if not isinstance(value, Struct):
        return None if value == UNKNOWN else value
    inner = {key: _plain(item) for key, item in value.items()}
    if inner.get(SIGNATURE) == SECRET:
        return inner.get("value")
    return {key: item for key, item in inner.items() if item is not None}
