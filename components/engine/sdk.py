"""What the program reads from the inside of Pulumi's SDK."""

import inspect
import traceback

import pulumi


def is_inside_apply() -> bool:
    """Whether a callback of `Output.apply` calls this."""
    for frame, _ in traceback.walk_stack(inspect.currentframe()):  # with None, 3.11 skips callers
        is_in_sdk = frame.f_globals.get("__name__") == pulumi.Output.__module__
        if is_in_sdk and "apply" in frame.f_code.co_qualname.split("."):
            return True
    return False


def is_protected(resource: pulumi.Resource) -> bool:
    """Whether the resource has the option `protect`, also from a parent or a transformation."""
    return bool(resource._protect)
