"""Reads what earlier runs recorded about a cluster, and collects the record for the next run.

The record is in the component's outputs. Releases before 0.3.0 kept it in the stack's outputs.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

import pulumi

from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.engine import messages, stack_state
from etcd_cluster.components.stack.review import reviewed_refusals
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.review.changes import Changes
from etcd_cluster.stack.clusters import STACK_SENTINEL
from etcd_cluster.state.recorded import (
    BEGUN,
    BEGUN_RUN,
    COMPONENT,
    LOCAL_COMMAND,
    PROTECTS,
    SAFE_DEFAULTS,
    STASH,
    LastRun,
    RecordedInput,
    RecordedResource,
    Resources,
    RolloutOutput,
    find_resource,
    of_type,
    rollout_output,
)


@dataclass(frozen=True, kw_only=True)
class RecordedState:
    """The recorded state of one cluster, and the outputs that this run records."""

    cluster: str
    # The one cluster of a stack that `EtcdCluster` has created. Its resources were directly below
    # the stack, and its files and commands do not include the cluster's name.
    is_stack_cluster: bool
    last: LastRun  # empty if no run has finished
    resources: Resources  # of the whole stack
    outputs: dict[str, pulumi.Input[Any]] = field(default_factory=dict)  # `last` of the next run

    def recorded(self, kind: str, suffix: str) -> RecordedResource:
        """Return the recorded resource `<cluster><suffix>` of this type, or an empty one."""
        return find_resource(self.resources, kind, f"{self.cluster}{suffix}")

    def command(self, suffix: str) -> RecordedResource:
        """Return the recorded local command `<cluster><suffix>`, or an empty resource."""
        return self.recorded(LOCAL_COMMAND, suffix)

    def recorded_input(self, suffix: str) -> RecordedInput:
        """Return the last input of the local command `<cluster><suffix>`, or an empty one."""
        return RecordedInput.parse(self.command(suffix).stdin)

    @cached_property
    def rollout(self) -> RolloutOutput:
        """The output of the last rollout, even if its run did not finish."""
        return rollout_output(self.resources, self.cluster)

    @property
    def cluster_id(self) -> str:
        """The ID of the cluster; empty if there is none."""
        return self.rollout.cluster_id or self.last.cluster_id

    @property
    def is_bootstrapped(self) -> bool:
        """Whether the stack has a cluster."""
        return bool(self.cluster_id)

    def keep_unless_known(self, outputs: Mapping[str, Any]) -> dict[str, Any]:
        """Return `outputs`, or their values from the last run if any is unknown outside a preview.

        Outputs can be unknown because `pulumi destroy --run-program` skips resources that do not
        exist yet. Pulumi would store those unknown values, and a CA rotation would lose its
        recorded phase.
        """
        # Read in every run, so that an output without a field in `LastRun` fails at once.
        last = {name: getattr(self.last, name) for name in outputs}
        if pulumi.runtime.is_dry_run():
            return dict(outputs)
        current = {name: pulumi.Output.from_input(value) for name, value in outputs.items()}

        async def choose(name: str) -> object:
            if all([await output.is_known() for output in current.values()]):
                return current[name]
            is_secret = await current[name].is_secret()
            return pulumi.Output.secret(last[name]) if is_secret else last[name]

        return {name: pulumi.Output.from_input(choose(name)) for name in current}


def read_recorded_state(resource_name: str, cluster: str, *, wants_stack: bool) -> RecordedState:
    """Read the cluster's recorded state. Raise RunError if it was recorded under another name.

    With `wants_stack`, a new cluster is recorded as the stack's only cluster, as `EtcdCluster`
    requests. Otherwise it is one of possibly several. An existing cluster stays what it was
    recorded as, even if the program switches between `EtcdCluster` and `Cluster`.
    """
    resources = stack_state.recorded_resources()
    own_name = _stashed_name(resources, sentinel_name(resource_name, is_stack_cluster=False))
    stack_name = _stashed_name(resources, STACK_SENTINEL)
    is_stack_cluster = not own_name and (wants_stack or stack_name == cluster)
    with reviewed_refusals(cluster, Changes):
        _refuse_other_name(cluster, stack_name if is_stack_cluster else own_name)
    last = _component_outputs(resources, cluster)
    if last == LastRun() and is_stack_cluster:
        last = stack_state.last_outputs(pulumi.get_stack())
    return RecordedState(
        cluster=cluster, is_stack_cluster=is_stack_cluster, last=last, resources=resources
    )


def record_begun_run(
    spec: ClusterSpec, reverted: Mapping[str, Any], opts: pulumi.ResourceOptions
) -> None:
    """Store `reverted`, the defaults and `machine.protect_data` at once, in case this run fails."""
    run = Component(BEGUN_RUN, f"{spec.name}{BEGUN}", opts)
    run.record(
        {**reverted, PROTECTS: spec.machine.protect_data, SAFE_DEFAULTS: spec.has_safe_defaults}
    )


def sentinel_name(resource_name: str, *, is_stack_cluster: bool) -> str:
    """Return the name of the resource that stores the cluster's name.

    The resource's name depends on whether this is the stack's only cluster, so later runs can read
    that from the state even after a failed run.
    """
    return STACK_SENTINEL if is_stack_cluster else f"{resource_name}-{STACK_SENTINEL}"


def _stashed_name(resources: Resources, sentinel: str) -> str:
    return find_resource(resources, STASH, sentinel).stashed


def _component_outputs(resources: Resources, cluster: str) -> LastRun:
    runs = (LastRun.parse(component.outputs) for component in of_type(resources, COMPONENT))
    return next((run for run in runs if run.name == cluster), LastRun())


def _refuse_other_name(cluster: str, recorded: str) -> None:
    """Raise RunError if the cluster was renamed, because Pulumi would create a second cluster."""
    if recorded and recorded != cluster:
        raise messages.run_error(
            f"name: {cluster!r} is not the name of this stack's cluster, {recorded!r}. "
            "Restore the name, or create another stack for another cluster"
        )
