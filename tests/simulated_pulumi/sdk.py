"""Switches off work of Pulumi's SDK that has no effect on the simulated engine, and takes a third of a run."""

from collections.abc import Awaitable, Iterator
from contextlib import contextmanager
from functools import cache
from types import SimpleNamespace

import pytest
from pulumi import _types, output
from pulumi.runtime import resource, rpc, rpc_manager
from pulumi.runtime.proto.source_pb2 import StackTrace
from pulumi.runtime.settings import SETTINGS

# The SDK inspects the same classes again for each resource.
INSPECTIONS = ("unwrap_type", "input_type_types", "input_type_py_to_pulumi_names", "resource_types")
_cached = {name: cache(getattr(_types, name)) for name in INSPECTIONS}
_is_awaitable_class = cache(lambda kind: issubclass(kind, Awaitable))


def _contains_unknowns(value: object) -> bool:
    """The SDK's function also handles values that contain themselves."""
    if isinstance(value, dict):
        return any(map(_contains_unknowns, value.values()))
    return any(map(_contains_unknowns, value)) if isinstance(value, list) else isinstance(value, output.Unknown)


@contextmanager
def faster_sdk() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(resource, "_get_stack_trace", StackTrace)  # the engine records no source positions
        # After a refusal, each resource formats the same error for a debug message.
        for module in (resource, rpc_manager):
            patch.setattr(module, "traceback", SimpleNamespace(format_exc=str))
        # Only one thread runs, and resolved Outputs can stay in memory until the run ends.
        patch.setattr(output.Output, "_track", lambda own: SETTINGS.outputs.add(own._data))
        patch.setattr(output.Output, "_untrack", lambda own: SETTINGS.outputs.discard(own._data))
        patch.setattr(output, "isawaitable", lambda value: _is_awaitable_class(type(value)))
        patch.setattr(output, "contains_unknowns", _contains_unknowns)
        patch.setattr(rpc, "contains_unknowns", _contains_unknowns)
        for name, cached in _cached.items():
            patch.setattr(_types, name, cached)
        yield
