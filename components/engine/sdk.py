"""What the program reads from the inside of Pulumi's SDK."""

import inspect
import traceback

import pulumi
from pulumi.runtime.sync_await import _sync_await


def is_inside_apply() -> bool:
    """Whether a callback of `Output.apply` calls this."""
    for frame, _ in traceback.walk_stack(inspect.currentframe()):  # with None, 3.11 skips callers
        is_in_sdk = frame.f_globals.get("__name__") == pulumi.Output.__module__
        if is_in_sdk and "apply" in frame.f_code.co_qualname.split("."):
            return True
    return False


def wait_for(output: pulumi.Output[None]) -> None:
    """Returns when the Output has its value. Pulumi works on the registered resources meanwhile."""
    _sync_await(output.future())


def is_protected(resource: pulumi.Resource) -> bool:
    """Whether the resource has the option `protect`, also from a parent or a transformation."""
    return bool(resource._protect)
