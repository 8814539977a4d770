"""Without a private part of Pulumi's SDK, a cosmetic feature is off, and everything else refuses."""

import asyncio
import importlib
import os
from concurrent.futures import ThreadPoolExecutor
from pkgutil import resolve_name
from types import SimpleNamespace
from unittest.mock import patch

import grpc
import pulumi
import pytest
from google.protobuf.empty_pb2 import Empty
from pulumi.runtime.proto import engine_pb2_grpc

from etcd_cluster.common import sdk_parts
from etcd_cluster.common.sdk_parts import SdkPart
from etcd_cluster.components.engine import sdk, stack_state
from etcd_cluster.components.engine.exit_code import exit_on_error
from etcd_cluster.config import load
from etcd_cluster.hypervisors.plugin import plugin_error
from etcd_cluster.stack.pulumi_run import PulumiRun, _engine_client

SERVER = "etcd_cluster.components.plugin.server"
CHILD = SimpleNamespace(urn=SimpleNamespace(apply=None))


def fresh(name: str):
    """Import the module again, without replacing the one that other tests use."""
    spec = importlib.util.find_spec(name)
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def run_in(context) -> bool:
    with pytest.raises(pulumi.RunError, match="refused"), context():
        raise pulumi.RunError("refused")
    return True


def read_outputs() -> object:
    return stack_state.last_outputs("other")


def is_not_reported(**variables: str) -> bool:
    _engine_client.cache_clear()
    with patch.dict(os.environ, variables):
        return not PulumiRun(engine="127.0.0.1:1").report("text", "INFO")


REFUSING = {
    SdkPart.PARALLEL: sdk.parallel_operations,
    SdkPart.MONITOR: read_outputs,
    SdkPart.INVOKE_REQUEST: read_outputs,
    SdkPart.SYNC_AWAIT: lambda: sdk.wait_for(None),
    SdkPart.DEPENDENCY: lambda: list(sdk.descendants(SimpleNamespace(_childResources=[CHILD]))),
    SdkPart.CONFIG: load.encrypted_values,
    SdkPart.CONFIG_VARIABLE: load.encrypted_values,
    SdkPart.IS_SECRET: lambda: load._is_secret("a:b"),
    SdkPart.PROVIDER_SERVICER: lambda: fresh(SERVER),
    SdkPart.ADD_PROVIDER: lambda: asyncio.run(fresh(SERVER).serve("127.0.0.1:1")),
}
CONTINUING = {
    SdkPart.SETTINGS_MODULE: lambda: issubclass(fresh(sdk.__name__).ALREADY_REPORTED, pulumi.RunError),
    SdkPart.WAIT_FOR_RPCS: lambda: run_in(exit_on_error),
    SdkPart.SETTINGS_CLASS: lambda: is_not_reported(PULUMI_RPC_TOKEN="t"),
    SdkPart.ENGINE_STUB: is_not_reported,
    SdkPart.LOG_REQUEST: is_not_reported,
    SdkPart.CONFIGURE_REQUEST: lambda: asyncio.run(plugin_error("false", "test:///default")) == "",
    SdkPart.PROVIDER_STUB: lambda: asyncio.run(plugin_error("false", "test:///default")) == "",
}


@pytest.mark.parametrize("part", SdkPart, ids=lambda part: part.name)
def test_a_missing_part_causes_a_clear_refusal_or_nothing(part: SdkPart, monkeypatch: pytest.MonkeyPatch) -> None:
    part.required()
    monkeypatch.setattr(sdk_parts, "resolve_name", lambda name: resolve_name(f"{name}_gone" if name == part else name))
    monkeypatch.setattr(pulumi.runtime.config, "CONFIG", SimpleNamespace(get=dict))
    if part in CONTINUING:
        assert CONTINUING[part]()
        return
    with pytest.raises(pulumi.RunError, match=rf"(?s)it lacks {part}\..*pip install 'pulumi>="):
        REFUSING[part]()


def test_a_resource_without_its_private_attribute_does_not_count_as_unprotected() -> None:
    with pytest.raises(pulumi.RunError, match="_protect"):
        sdk.is_protected(SimpleNamespace())


def test_a_resource_without_its_private_attribute_does_not_count_as_childless() -> None:
    with pytest.raises(pulumi.RunError, match="_childResources"):
        list(sdk.descendants(SimpleNamespace()))


class EngineWithToken(engine_pb2_grpc.EngineServicer):
    def Log(self, _request, context):  # noqa: N802  gRPC defines this name
        if "token" not in dict(context.invocation_metadata()):
            context.abort(grpc.StatusCode.UNAUTHENTICATED, "no token")
        return Empty()


class SettingsWithToken:
    """Imitates an SDK that adds a token to the requests of its engine client."""

    def __init__(self, *_: object, engine: str) -> None:
        stub = engine_pb2_grpc.EngineStub(grpc.insecure_channel(engine, [("grpc.enable_http_proxy", 0)]))
        self.engine = SimpleNamespace(Log=lambda request, **more: stub.Log(request, metadata=[("token", "t")], **more))


@pytest.mark.parametrize("has_token", [True, False])
def test_a_message_reaches_an_engine_that_requires_the_token_of_its_sdk(has_token, monkeypatch) -> None:
    monkeypatch.setattr(pulumi.runtime.settings, "Settings", SettingsWithToken)
    if has_token:
        monkeypatch.setenv("PULUMI_RPC_TOKEN", "t")
    server = grpc.server(ThreadPoolExecutor(1))
    engine_pb2_grpc.add_EngineServicer_to_server(EngineWithToken(), server)
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    try:
        assert PulumiRun(engine=f"127.0.0.1:{port}").report("text", "WARNING") == has_token
    finally:
        server.stop(None).wait()
