"""Helpers that rely on undocumented internals of the Pulumi SDK."""

import asyncio
import sys
import traceback
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pulumi

from etcd_cluster.common.sdk_parts import SdkPart, unsupported_sdk

THREADS = 1024  # more than the resources of a cluster. They are started on demand
# The SDK's exception for an error that Pulumi has already shown. From 3.279 on, the launcher of the
# CLI names it in an `except` clause. Without it, each error would end in an AttributeError.
ALREADY_REPORTED: type[Exception] = getattr(
    SdkPart.SETTINGS_MODULE.optional(), "__dict__", {}
).setdefault("_ErrorAlreadyReported", type("_ErrorAlreadyReported", (pulumi.RunError,), {}))


def is_inside_apply() -> bool:
    """Return whether the caller runs inside a callback of `Output.apply`."""
    for frame, _ in traceback.walk_stack(None):
        is_in_sdk = frame.f_globals.get("__name__") == pulumi.Output.__module__
        if is_in_sdk and "apply" in frame.f_code.co_qualname.split("."):
            return True
    return False


def wait_for(output: pulumi.Output[None]) -> None:
    """Block until the Output resolves. Pulumi keeps processing the registered resources."""
    SdkPart.SYNC_AWAIT.required()(output.future())


def parallel_operations() -> int:
    """Return how many resource operations Pulumi runs at once, as set by `--parallel`."""
    parallel: int | None = SdkPart.PARALLEL.required()
    return sys.maxsize if parallel is None else max(1, parallel)


def lift_thread_limit() -> None:
    """Give the event loop enough threads for hooks, however many resources are waiting.

    Pulumi allows four threads per operation, and each resource blocks one until it is done. If all
    running operations are in hooks that need a thread, the run hangs forever.
    """
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(THREADS))


def is_protected(resource: pulumi.Resource) -> bool:
    """Return whether `protect` is set on the resource, even by a parent or a transformation."""
    if not hasattr(resource, "_protect"):
        raise unsupported_sdk("pulumi:Resource._protect")
    return bool(resource._protect)


def descendants(parent: pulumi.Resource) -> Iterator[pulumi.Output[pulumi.Resource]]:
    """Yield each resource that is registered below `parent` so far, as a value for `depends_on`.

    There, the SDK replaces a component with its children, so it would leave out an empty one.
    """
    if not hasattr(parent, "_childResources"):
        raise unsupported_sdk("pulumi:Resource._childResources")
    for child in parent._childResources:
        yield child.urn.apply(SdkPart.DEPENDENCY.required())
        yield from descendants(child)
