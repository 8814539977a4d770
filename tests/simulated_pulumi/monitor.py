"""The two services that Pulumi's SDK calls, in front of a deployment: the resource monitor and the log."""

# ruff: noqa: N802 - gRPC defines these names

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

import grpc
from google.protobuf.json_format import MessageToDict
from google.protobuf.struct_pb2 import Struct
from pulumi.runtime import settings
from pulumi.runtime._callbacks import _CallbackServicer
from pulumi.runtime.proto import engine_pb2
from pulumi.runtime.proto import resource_pb2 as messages

from tests.simulated_pulumi.deployment import Deployment, Goal, Hook, StoppedError
from tests.simulated_pulumi.providers import OperationFailedError
from tests.simulated_pulumi.state import STACK, Resource, Resources, child_urn
from tests.simulated_pulumi.values import UNKNOWN, Properties

FEATURES = (
    "SECRETS",
    "ALIAS_SPECS",
    "REPLACEMENT_TRIGGER",
    "DELETED_WITH",
    "TRANSFORMS",
    "RESOURCE_HOOKS",
    "ERROR_HOOKS",
)
NOT_SIMULATED = ("remote", "importId", "retainOnDelete", "replace_with")
Options = messages.TransformResourceOptions


class Message(NamedTuple):
    severity: str  # INFO, WARNING or ERROR
    text: str


class RpcError(grpc.RpcError):
    def __init__(self, code: grpc.StatusCode, details: str = "") -> None:
        self.code, self.details = lambda: code, lambda: details


class Callbacks(_CallbackServicer):
    """The hooks and transforms of a program. The SDK would serve them on a port."""

    def __init__(self, monitor: Monitor) -> None:
        self._monitor, self._target, self._callbacks, self._transforms = monitor, "", {}, {}

    async def call(self, callback: Any, request: Any) -> Any:
        return await self._callbacks[callback.token](request.SerializeToString())


class Monitor:
    """A method that would block its caller is a coroutine, which `SimulatedLoop` awaits."""

    def __init__(
        self, deployment: Deployment, stack_and_project: str, read_stack: Callable[[str], Resources | None]
    ) -> None:
        self._deployment, self._prefix, self._read_stack = deployment, stack_and_project, read_stack
        self._goals: dict[str, Resource] = {}
        self._transforms: dict[str, list[Any]] = {}  # of each resource, and then those of its parents
        self.callbacks = Callbacks(self)
        self.messages: list[Message] = []

    def Log(self, request: Any) -> None:
        if request.severity != engine_pb2.DEBUG and not request.ephemeral:
            self.messages.append(Message(engine_pb2.LogSeverity.Name(request.severity), request.message))

    def GetDeploymentInfo(self, _request: object) -> Any:
        return messages.DeploymentInfo(supportedFeatures=[f"RESOURCE_MONITOR_FEATURE_{name}" for name in FEATURES])

    def Invoke(self, request: Any) -> Any:
        [name] = request.args.values()
        resources = self._read_stack(name)
        if resources is None:
            raise RpcError(grpc.StatusCode.UNKNOWN, f'{request.tok} returned an error: unknown stack "{name}"')
        answers = {
            "pulumi:pulumi:readStackOutputs": next((one.outputs for one in resources if one.type == STACK), {}),
            "pulumi:pulumi:readStackResourceOutputs": {
                one.urn: {"type": one.type, "outputs": one.outputs} for one in resources if not one.delete
            },
        }
        return messages.ResourceInvokeResponse(**{"return": _struct({"name": name, "outputs": answers[request.tok]})})

    def RegisterResourceHook(self, request: Any) -> None:
        async def call(old: Resource | None, new: Resource | None, _error: str) -> None:
            outputs = {"new_outputs": _struct(new.outputs)} if new else {}
            await self._call_hook(request, messages.ResourceHookRequest(**_hook_arguments(old, new), **outputs))

        self._deployment.hooks[request.name] = Hook(call, request.on_dry_run)

    def RegisterErrorHook(self, request: Any) -> None:
        async def call(old: Resource | None, new: Resource | None, error: str) -> None:
            verb = "update" if old and new else "create" if new else "delete"
            arguments = messages.ErrorHookRequest(**_hook_arguments(old, new), failed_operation=verb, errors=[error])
            assert not (await self._call_hook(request, arguments)).retry, "a retry is not simulated"

        self._deployment.hooks[request.name] = Hook(call)

    async def RegisterResource(self, request: Any) -> Any:
        assert not [name for name in NOT_SIMULATED if getattr(request, name)], f"{request.name}: not simulated"
        goal = await self._goal(request)
        self._goals[goal.resource.urn] = goal.resource
        try:
            resource = await self._deployment.register(goal)
        except StoppedError:
            raise _shutdown_error() from None
        if resource is None:
            return messages.RegisterResourceResponse(urn=goal.resource.urn, unknown=True)
        identifier = "" if resource.id == UNKNOWN else resource.id
        outputs = _struct(resource.outputs if resource.custom else {})
        return messages.RegisterResourceResponse(urn=goal.resource.urn, id=identifier, object=outputs)

    async def RegisterResourceOutputs(self, request: Any) -> None:
        try:
            self._deployment.register_outputs(request.urn, MessageToDict(request.outputs))
        except StoppedError:
            raise _shutdown_error() from None

    async def SignalAndWaitForShutdown(self, _request: object) -> None:
        """The program has ended, and stays only for its hooks."""
        await self._deployment.finish()

    async def _call_hook(self, hook: Any, arguments: Any) -> Any:
        response = await self.callbacks.call(hook.callback, arguments)
        if response.error:
            raise OperationFailedError(f'hook "{hook.name}" failed: {response.error}')
        return response

    async def _goal(self, request: Any) -> Goal:
        urn = child_urn(self._prefix, request.parent, request.type, request.name)
        inputs, options = request.object, _options(request, self._goals.get(request.parent))
        self._transforms[urn] = [*request.transforms, *self._transforms.get(request.parent, ())]
        for transform in self._transforms[urn]:
            identity = {name: getattr(request, name) for name in ("type", "name", "custom", "parent")}
            asked = messages.TransformRequest(**identity, properties=inputs, options=options)
            answer = await self.callbacks.call(transform, asked)
            inputs, options = answer.properties, answer.options
        has_trigger = options.replacement_trigger.WhichOneof("kind")
        resource = Resource(
            urn=urn,
            type=request.type,
            custom=request.custom,
            inputs=MessageToDict(inputs),
            parent=request.parent,
            provider=options.provider * request.custom,
            dependencies=tuple(sorted(options.depends_on)),
            property_dependencies={key: tuple(sorted(one.urns)) for key, one in request.propertyDependencies.items()},
            protect=options.protect,
            deleted_with=options.deleted_with,
            ignore_changes=tuple(options.ignore_changes),
            replace_on_changes=tuple(options.replace_on_changes),
            replacement_trigger=MessageToDict(options.replacement_trigger) if has_trigger else None,
            secret_outputs=tuple(options.additional_secret_outputs),
            hooks={kind.name: tuple(names) for kind, names in options.hooks.ListFields()},
        )
        assert all(map(str.isidentifier, resource.ignore_changes)), "paths in ignore_changes are not simulated"
        deletes_first = options.delete_before_replace if options.HasField("delete_before_replace") else None
        return Goal(resource, self._aliases(resource, options), deletes_first)

    def _aliases(self, resource: Resource, options: Any) -> tuple[str, ...]:
        """Return the URNs that the resource may have had, by its own aliases and by that of its parent."""
        urns = []
        for alias in options.aliases:
            spec = alias.spec
            parent = "" if spec.noParent else spec.parentUrn or resource.parent
            urns.append(
                alias.urn or child_urn(self._prefix, parent, spec.type or resource.type, spec.name or resource.name)
            )
        if former := self._deployment.former_urn(resource.parent):
            now, before = (urn.rpartition("::")[2] for urn in (resource.parent, former))
            for name in [urn.rpartition("::")[2] for urn in (resource.urn, *urns)]:
                inherited = before + name.removeprefix(now) if name.startswith(now) else name
                urns.append(child_urn(self._prefix, former, resource.type, inherited))
        return tuple(urns)


def _options(request: Any, parent: Resource | None) -> Any:
    """Return the options of a request, with those that it inherits, in the form that transforms get."""
    return Options(
        depends_on=request.dependencies,
        protect=request.protect if request.HasField("protect") or not parent else parent.protect,
        deleted_with=request.deletedWith or (parent.deleted_with if parent else ""),
        ignore_changes=request.ignoreChanges,
        replace_on_changes=request.replaceOnChanges,
        replacement_trigger=request.replacement_trigger if request.HasField("replacement_trigger") else None,
        delete_before_replace=request.deleteBeforeReplace if request.deleteBeforeReplaceDefined else None,
        additional_secret_outputs=request.additionalSecretOutputs,
        aliases=request.aliases,
        provider=request.provider,
        hooks=request.hooks,
    )


def _hook_arguments(old: Resource | None, new: Resource | None) -> Mapping[str, object]:
    resource = new or old
    arguments = {"urn": resource.urn, "id": (old or new).id, "name": resource.name, "type": resource.type}
    if old:
        arguments |= {"old_inputs": _struct(old.inputs), "old_outputs": _struct(old.outputs)}
    return arguments | ({"new_inputs": _struct(new.inputs)} if new else {})


def _struct(properties: Properties) -> Struct:
    struct = Struct()
    struct.update(properties)
    return struct


def _shutdown_error() -> Exception:
    return settings.grpc_error_to_exception(RpcError(grpc.StatusCode.UNAVAILABLE))
