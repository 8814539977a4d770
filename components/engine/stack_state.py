"""Reads the recorded state of this stack or another one from the backend.

It avoids `StackReference`, because the program cannot explain why such a resource failed. Pulumi
Cloud gets the fully qualified stack name. A self-managed backend gets the name as it was written,
because its legacy layout rejects qualified names.
"""

import asyncio
from collections.abc import Callable, Mapping
from typing import Any

import grpc
import pulumi
from google.protobuf.struct_pb2 import ListValue, Struct

from etcd_cluster.common.sdk_parts import SdkPart
from etcd_cluster.common.stack_names import backend_name
from etcd_cluster.components.engine import messages
from etcd_cluster.stack.checkpoint import read_between_writes
from etcd_cluster.state.recorded import SECRET, SIGNATURE, LastRun, Resources, engine_resources

UNKNOWN = "04da6b54-80e4-46f7-96ec-b56ff0331ba9"  # in Pulumi's protocol
AsSecret = Callable[[Any], object]


class UnreadableStackError(pulumi.RunError):
    """The backend did not return a stack. Pulumi prints a RunError without a traceback."""

    def __init__(self, stack: str, reason: str) -> None:
        super().__init__(f"the stack {stack} cannot be read from the backend: {reason}")
        self.stack = stack
        self.is_missing = reason.startswith("unknown stack")


def own_name() -> str:
    """Return the fully qualified name of this stack: organization/project/stack."""
    return f"{pulumi.get_organization()}/{pulumi.get_project()}/{pulumi.get_stack()}"


def last_outputs(stack: str) -> LastRun:
    """Return the outputs of a stack's last run (empty if none), or raise UnreadableStackError."""
    return LastRun.parse(_read_outputs("readStackOutputs", "name", stack))


def export_last_outputs() -> None:
    """Export the outputs of this stack's last run again. Secrets stay secret."""
    outputs = _read_outputs("readStackOutputs", "name", pulumi.get_stack(), pulumi.Output.secret)
    for name, value in outputs.items():
        pulumi.export(name, value)


def recorded_resources() -> Resources:
    """Return the resources in this stack's state, with their types and outputs."""
    by_urn = _read_outputs("readStackResourceOutputs", "stackName", pulumi.get_stack())
    return engine_resources(by_urn)


def _read_outputs(
    function: str, argument: str, stack: str, as_secret: AsSecret = lambda value: value
) -> Mapping[str, Any]:
    """Call a built-in function of the engine directly over gRPC, and return its outputs.

    `pulumi.runtime.invoke` fails if any resource in the stack has an asset without content, which
    is how Pulumi records assets with `ignore_changes`.
    """
    name = backend_name(stack, own_name())
    request = SdkPart.INVOKE_REQUEST.required()(tok=f"pulumi:pulumi:{function}")
    request.args.update({argument: name})
    monitor = SdkPart.MONITOR.required()()
    if monitor is None:
        raise messages.run_error("no Pulumi engine runs this program. Start it with 'pulumi up'")

    def invoke() -> tuple[object, str]:
        try:
            return monitor.Invoke(request), ""
        except grpc.RpcError as error:
            return None, str(error.details()).rpartition("returned an error: ")[2]

    # As in the SDK, the event loop keeps running. If no request has started when the program
    # returns, the SDK waits for all Outputs in a loop whose cost grows with their square.
    wait_for = SdkPart.SYNC_AWAIT.required()
    read = asyncio.to_thread(lambda: read_between_writes(invoke, lambda answer: answer[1]))
    response, reason = wait_for(read)
    if response is None:
        raise UnreadableStackError(name, reason)
    outputs: Mapping[str, Any] = _plain(getattr(response, "return"), as_secret).get("outputs") or {}
    return outputs


def _plain(value: object, as_secret: AsSecret) -> Any:  # noqa: ANN401  what JSON can have
    """Convert a protobuf value to Python, without null entries. `as_secret` converts secrets."""
    if isinstance(value, ListValue):
        return [_plain(item, as_secret) for item in value.items()]
    if not isinstance(value, Struct):
        return None if value == UNKNOWN else value
    inner = {key: _plain(item, as_secret) for key, item in value.items()}
    if inner.get(SIGNATURE) == SECRET:
        return as_secret(inner.get("value"))
    return {key: item for key, item in inner.items() if item is not None}
