"""Reads from the backend what earlier runs have recorded, of this stack or of another one."""

from collections.abc import Mapping
from typing import Any

import pulumi

from etcd_cluster.config.stack_names import backend_name


class UnreadableStackError(pulumi.RunError):
    """The backend did not return a stack. Pulumi prints a RunError without a traceback."""

    def __init__(self, stack: str, reason: str) -> None:
        super().__init__(f"the stack {stack} cannot be read from the backend: {reason}")
        self.stack = stack
        self.is_missing = reason.startswith("unknown stack")


def own_name() -> str:
    """The full name of this stack: organization/project/stack."""
    return f"{pulumi.get_organization()}/{pulumi.get_project()}/{pulumi.get_stack()}"


def last_outputs(stack: str) -> Mapping[str, Any]:
    """The outputs of the last run of a stack; empty if there was none."""
    return _read_outputs("readStackOutputs", "name", stack)


def recorded_resources() -> Mapping[str, Any]:
    """The `type` and the `outputs` of each resource in the state of this stack, by URN."""
    return _read_outputs("readStackResourceOutputs", "stackName", pulumi.get_stack())


def resource_name(urn: str) -> str:
    """The logical name in a URN."""
    return urn.rpartition("::")[2]


def _read_outputs(function: str, argument: str, stack: str) -> Mapping[str, Any]:
    name = backend_name(stack, own_name())
    try:
        answer = pulumi.runtime.invoke(f"pulumi:pulumi:{function}", {argument: name}).value or {}
    except Exception as error:  # the SDK raises no other class
        reason = str(error).rpartition("returned an error: ")[2]
        raise UnreadableStackError(name, reason) from None
    outputs: Mapping[str, Any] = answer.get("outputs") or {}
    return outputs
