"""Creates a `Cluster` for a program in another language, when the engine asks for it."""

import argparse
import asyncio
import inspect
import json
import sys
from typing import Any

import grpc
import pulumi
from pulumi.provider import ConstructResult, Provider

from etcd_cluster.common.sdk_parts import SdkPart
from etcd_cluster.components.engine import messages
from etcd_cluster.components.engine.tracebacks import end_without_traceback
from etcd_cluster.components.outputs.cluster_outputs import ClusterOutputs
from etcd_cluster.components.plugin.schema import package_schema
from etcd_cluster.components.program import Cluster
from etcd_cluster.state.recorded import COMPONENT
from etcd_cluster.version import VERSION


class ClusterProvider(Provider):
    """The provider of the package `etcd-cluster`."""

    def __init__(self) -> None:
        super().__init__(VERSION, json.dumps(package_schema()))

    def construct(
        self,
        name: str,
        resource_type: str,
        inputs: pulumi.Inputs,
        options: pulumi.ResourceOptions | None = None,
    ) -> ConstructResult:
        """Create a `Cluster`. Each Output in `inputs` keeps its own dependencies."""
        if resource_type != COMPONENT:
            raise messages.run_error(f"this plugin has no {resource_type}. Write {COMPONENT}")
        cluster = Cluster(name, options, **with_integers(inputs))
        outputs = {key: getattr(cluster, key) for key in inspect.get_annotations(ClusterOutputs)}
        return ConstructResult(cluster.urn, outputs)


def with_integers(value: object) -> Any:  # noqa: ANN401  the same form as `value`
    """Convert whole floats to integers recursively. The engine sends every number as a float."""
    if isinstance(value, dict):
        return {key: with_integers(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [with_integers(inner) for inner in value]
    return int(value) if isinstance(value, float) and value.is_integer() else value


class ClusterServicer(SdkPart.PROVIDER_SERVICER.required()):  # type: ignore[misc]
    """The SDK's gRPC servicer, changed to finish a cluster the way a Python program does."""

    async def Construct(  # noqa: N802  gRPC defines this name
        self, request: object, context: grpc.aio.ServicerContext
    ) -> object:
        """Create the cluster, wait for every `apply`, and report a RunError without a traceback.

        The SDK waits only for resources and outputs, not for `Output.apply` callbacks. Without the
        additional wait, a preview would succeed although a callback refuses the change, and `pulumi
        up` would succeed before the client files are written.
        """
        try:
            wait_for_rpcs = SdkPart.WAIT_FOR_RPCS.required()
            response = await super().Construct(request, context)
            await wait_for_rpcs()
        except pulumi.RunError as error:
            await context.abort(grpc.StatusCode.INVALID_ARGUMENT, str(error))
        return response


async def serve(engine: str) -> None:
    """Run the plugin's gRPC server on a loopback port, after printing that port to stdout."""
    server = grpc.aio.server()
    SdkPart.ADD_PROVIDER.required()(ClusterServicer(ClusterProvider(), [], engine), server)
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    sys.stdout.write(f"{port}\n")
    sys.stdout.flush()
    await server.wait_for_termination()


def main() -> None:
    """Run the plugin until the engine terminates this process."""
    parser = argparse.ArgumentParser(description="A plugin of Pulumi. Pulumi starts it.")
    parser.add_argument("engine", help="the address of the engine")
    arguments, _ = parser.parse_known_args()
    end_without_traceback()
    asyncio.run(serve(arguments.engine))
