"""What a cluster knows of its earlier runs, and what it records for the next one.

Its memory is in the outputs of its component. Releases before 0.3.0 had it in those of the stack.
"""

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

import pulumi

from etcd_cluster.components.stack import stack_state
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.stack.clusters import STACK_SENTINEL, STASH


@dataclass(frozen=True, kw_only=True)
class Memory:
    """The memory of one cluster."""

    cluster: str
    # The one cluster of a stack that `EtcdCluster` has created. Its resources were directly below
    # the stack, and its files and commands do not have its name.
    is_stack_cluster: bool
    last: Mapping[str, Any]  # the outputs of the last run that ended; empty if there was none
    resources: Mapping[str, Any]  # of the whole stack, as `recorded_resources` returns them
    outputs: dict[str, pulumi.Input[Any]] = field(default_factory=dict)  # for the next run

    def recorded(self, kind: str, suffix: str) -> Mapping[str, Any]:
        """The outputs of the resource `<cluster><suffix>` of this type; empty if there is none."""
        return recorded_outputs(self.resources, kind, f"{self.cluster}{suffix}")

    def recorded_input(self, suffix: str) -> Mapping[str, Any]:
        """The desired state with which this command last ran; empty if it never did."""
        stdin = self.recorded(export.LOCAL_COMMAND, suffix).get("stdin")
        desired: Mapping[str, Any] = json.loads(stdin) if stdin else {}
        return desired

    def recorded_output(self, suffix: str) -> Mapping[str, Any]:
        """What this command has last printed; empty if it never ran."""
        stdout = self.recorded(export.LOCAL_COMMAND, suffix).get("stdout")
        output: Mapping[str, Any] = json.loads(stdout) if stdout else {}
        return output

    @property
    def cluster_id(self) -> str:
        """The ID of the cluster, also from a run that did not end; empty if there is none."""
        output = self.recorded_output(export.ROLLOUT) or self.recorded_output(export.BOOTSTRAP)
        return str((output or self.last).get("cluster_id", ""))

    @property
    def is_bootstrapped(self) -> bool:
        """Whether the stack has a cluster."""
        return bool(self.cluster_id)


def recorded_outputs(resources: Mapping[str, Any], kind: str, name: str) -> Mapping[str, Any]:
    """The outputs of the resource with this type and name; empty if there is none."""
    for urn, resource in resources.items():
        if resource["type"] == kind and stack_state.resource_name(urn) == name:
            outputs: Mapping[str, Any] = resource["outputs"]
            return outputs
    return {}


def read_memory(resource_name: str, cluster: str, *, wants_stack: bool) -> Memory:
    """The memory of this cluster; RunError if the stack has recorded another name for it.

    A cluster stays the cluster of the stack, or one of several, whichever class creates it later.
    """
    resources = stack_state.recorded_resources()
    own_name = _stashed_name(resources, sentinel_name(resource_name, is_stack_cluster=False))
    stack_name = _stashed_name(resources, STACK_SENTINEL)
    is_stack_cluster = not own_name and (wants_stack or stack_name == cluster)
    _refuse_other_name(cluster, stack_name if is_stack_cluster else own_name)
    last = _component_outputs(resources, cluster)
    if not last and is_stack_cluster:
        last = stack_state.last_outputs(pulumi.get_stack())
    return Memory(
        cluster=cluster, is_stack_cluster=is_stack_cluster, last=last, resources=resources
    )


def sentinel_name(resource_name: str, *, is_stack_cluster: bool) -> str:
    """The name of the sentinel. It shows which kind the cluster is, also after a failed run."""
    return STACK_SENTINEL if is_stack_cluster else f"{resource_name}-{STACK_SENTINEL}"


def _stashed_name(resources: Mapping[str, Any], sentinel: str) -> str:
    return str(recorded_outputs(resources, STASH, sentinel).get("output", ""))


def _component_outputs(resources: Mapping[str, Any], cluster: str) -> Mapping[str, Any]:
    for resource in resources.values():
        outputs: Mapping[str, Any] = resource["outputs"]
        if resource["type"] == export.COMPONENT and outputs.get("name") == cluster:
            return outputs
    return {}


def _refuse_other_name(cluster: str, recorded: str) -> None:
    """All resources have the name in theirs, so Pulumi would create a second cluster."""
    if recorded and recorded != cluster:
        raise pulumi.RunError(
            f"name: {cluster!r} is not the name of this stack's cluster, {recorded!r}. "
            "Restore the name, or create another stack for another cluster"
        )
