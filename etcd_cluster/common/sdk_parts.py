"""Lists the private parts of Pulumi's SDK that we use, and loads them. Any version may lack one.

A cosmetic feature uses `optional`, and switches itself off. Everything else uses `required`.
"""

from enum import StrEnum
from pkgutil import resolve_name
from typing import Any

TESTED = "pulumi>=3.250,<=3.272"


class SdkPart(StrEnum):
    """A module or a name in the SDK that Pulumi does not document."""

    SETTINGS_MODULE = "pulumi.runtime.settings"
    PARALLEL = "pulumi.runtime.settings:SETTINGS.parallel"
    MONITOR = "pulumi.runtime.settings:get_monitor"
    SETTINGS_CLASS = "pulumi.runtime.settings:Settings"
    SYNC_AWAIT = "pulumi.runtime.sync_await:_sync_await"
    DEPENDENCY = "pulumi.resource:DependencyResource"
    WAIT_FOR_RPCS = "pulumi.runtime.stack:wait_for_rpcs"
    CONFIG = "pulumi.runtime.config:CONFIG"
    CONFIG_VARIABLE = "pulumi.runtime.config:get_config_env"
    IS_SECRET = "pulumi.runtime.config:is_config_secret"  # noqa: S105  a name
    INVOKE_REQUEST = "pulumi.runtime.proto.resource_pb2:ResourceInvokeRequest"
    ENGINE_STUB = "pulumi.runtime.proto.engine_pb2_grpc:EngineStub"
    LOG_REQUEST = "pulumi.runtime.proto.engine_pb2:LogRequest"
    CONFIGURE_REQUEST = "pulumi.runtime.proto.provider_pb2:ConfigureRequest"
    PROVIDER_STUB = "pulumi.runtime.proto.provider_pb2_grpc:ResourceProviderStub"
    ADD_PROVIDER = "pulumi.runtime.proto.provider_pb2_grpc:add_ResourceProviderServicer_to_server"
    PROVIDER_SERVICER = "pulumi.provider.server:ProviderServicer"

    def optional(self) -> Any:  # noqa: ANN401  what a module can have
        """Return this part, or None if the installed SDK lacks it."""
        try:
            return resolve_name(self)
        except ImportError, AttributeError:
            return None

    def required(self) -> Any:  # noqa: ANN401  what a module can have
        """Return this part, or raise RunError if the installed SDK lacks it."""
        try:
            return resolve_name(self)
        except ImportError, AttributeError:
            raise unsupported_sdk(self) from None

    def override(self, value: object) -> None:
        """Make the SDK use `value` instead of this name."""
        module, _, name = self.partition(":")
        setattr(resolve_name(module), name, value)


def unsupported_sdk(missing: str) -> Exception:
    """Return the RunError for an SDK that lacks a part that a safeguard needs."""
    import pulumi  # noqa: PLC0415  slow to import

    return pulumi.RunError(
        f"etcd-cluster does not support this version of Pulumi's Python SDK: it lacks {missing}.\n"
        f"Update etcd-cluster, or install a tested SDK in the program's environment:\n"
        f"  pip install '{TESTED}'"
    )
