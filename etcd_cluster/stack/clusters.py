"""Splits a stack's state into its clusters, and selects the requested one. Pure.

A resource belongs to the `Cluster` component among its ancestors. Releases before 0.3.0 had no such
component, so all other resources belong to the "stack cluster", which `EtcdCluster` creates. After
a failed first run of a later version, that cluster has resources in both places.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from etcd_cluster.advice.actions import Again
from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.invocation import CLUSTER_OPTION
from etcd_cluster.common.names import known_spelling
from etcd_cluster.state.desired import DestroyStage
from etcd_cluster.state.destroy import destroy_stage
from etcd_cluster.state.recorded import (
    COMPONENT,
    ROLLOUT,
    ROOT,
    STASH,
    LastRun,
    RecordedResource,
    Resources,
    of_type,
    rollout_output,
)

STACK_SENTINEL = "sentinel"  # the sentinels of other clusters end with -sentinel


@dataclass(frozen=True, kw_only=True)
class RecordedCluster:
    """One cluster in a stack's state. `resources` is empty if the stack does not contain it."""

    name: str
    resources: Resources = ()
    last_run: LastRun = field(default_factory=LastRun)
    is_stack_cluster: bool = True
    has_neighbours: bool = False  # its stack has other clusters

    @property
    def is_in_program(self) -> bool:
        """Whether it is configured by arguments in a program instead of by the stack file."""
        return not self.is_stack_cluster or self.last_run.from_arguments

    @property
    def cluster_id(self) -> str:
        """The ID of the cluster, also after a destroy has deleted the rollout; empty if none."""
        return rollout_output(self.resources, self.name).cluster_id or self.last_run.cluster_id

    @property
    def destroy_stage(self) -> DestroyStage:
        """How far an unfinished `pulumi destroy` has got, or "" if there is none."""
        return destroy_stage(self.resources, self.name, self.last_run)


def recorded_clusters(resources: Resources) -> dict[str, RecordedCluster]:
    """Group a stack's resources into clusters, keyed by cluster name."""
    by_component = _group_by_component(resources)
    outside = by_component.pop("", [])
    stack_name = _stack_cluster_name(outside, by_component)
    groups = {stack_name: list(outside)} if stack_name else {}
    for component, parts in by_component.items():
        if name := _cluster_name(component, parts):
            groups.setdefault(name, []).extend(parts)
    return {
        name: RecordedCluster(
            name=name,
            resources=parts,
            last_run=_last_run(parts),
            is_stack_cluster=name == stack_name,
            has_neighbours=len(groups) > 1,
        )
        for name, parts in sorted(groups.items())
    }


def find_cluster(resources: Resources, name: str) -> RecordedCluster:
    """Return the cluster with exactly this name, or an empty one if the stack lacks it."""
    return recorded_clusters(resources).get(name) or RecordedCluster(name=name)


def choose_cluster(stack: str, resources: Resources, typed: str) -> RecordedCluster:
    """Return the stack's cluster named `typed`, or its only cluster if `typed` is empty.

    Return a placeholder if it has none. Raise OperationError for an unknown or ambiguous choice.
    """
    clusters = recorded_clusters(resources)
    return named_cluster(stack, clusters, typed) if clusters else no_cluster(resources, typed)


def no_cluster(resources: Resources, name: str = "") -> RecordedCluster:
    """Return a placeholder cluster for a stack that has none yet."""
    return RecordedCluster(name=name, resources=resources, last_run=_last_run(resources))


def named_cluster(
    stack: str, clusters: Mapping[str, RecordedCluster], typed: str
) -> RecordedCluster:
    """Return the cluster named `typed`, or the only one if it is empty, or raise OperationError."""
    name = known_spelling(typed, clusters) if typed else min(clusters)
    if "" in clusters:
        return clusters.get(name) or replace(clusters[""], name=typed)
    names = ", ".join(clusters)
    if not typed and len(clusters) > 1:
        raise RefusalError(
            f"the stack {stack} has several clusters: {names}.",
            fix_option(Again(add=(CLUSTER_OPTION, "NAME"))),
        )
    if name not in clusters:
        raise InvalidInputError(
            f"{typed} is not a cluster of the stack {stack}. Use one of these names: {names}"
        )
    return clusters[name]


def counterpart(
    stack: str, clusters: Mapping[str, RecordedCluster], own: RecordedCluster
) -> RecordedCluster:
    """Return the cluster in `stack` that corresponds to `own`, a cluster of another stack.

    Prefer the cluster with the same name. Otherwise take the only cluster in `stack`. If there are
    several and `own` is configured by its stack file, take the one that is also configured that
    way. Raise OperationError if none matches.
    """
    if own.name in clusters:
        return clusters[own.name]
    for cluster in clusters.values():
        # Two stack clusters stay a pair when one of their stacks gets another cluster.
        if len(clusters) == 1 or (cluster.is_stack_cluster and own.is_stack_cluster):
            return cluster
    if not own.name:
        return named_cluster(stack, clusters, "")
    names = ", ".join(filter(None, clusters))
    raise OperationError(
        f"{stack} has no cluster {own.name}, but several others: {names}; "
        f"name a stack that has a cluster {own.name}, or only one cluster"
    )


def _group_by_component(resources: Resources) -> dict[str, list[RecordedResource]]:
    """Group resources by the URN of their `Cluster` component, or under "" if they have none."""
    component_of: dict[str, str] = {}
    groups: dict[str, list[RecordedResource]] = {}
    for resource in resources:  # Pulumi keeps each parent before its children
        urn = resource.urn
        is_component = resource.type == COMPONENT
        component = urn if is_component else component_of.get(resource.parent, "")
        component_of[urn] = component
        groups.setdefault(component, []).append(resource)
    return groups


def _stack_cluster_name(outside: Resources, by_component: Mapping[str, Resources]) -> str:
    """Return the name of the cluster that the stack file configures, or "" if there is none."""
    for component, parts in by_component.items():
        for sentinel in _sentinels(component, parts):
            if sentinel.name == STACK_SENTINEL:
                return sentinel.stashed
    for resource in outside:
        if resource.type == STASH and resource.name == STACK_SENTINEL:
            return resource.stashed
    return _name_of_rollout(outside)


def _cluster_name(component: str, parts: Resources) -> str:
    """Return the name of the component's cluster. Its outputs have it only after a complete run."""
    names = [sentinel.stashed for sentinel in _sentinels(component, parts)]
    names += [_last_run(parts).name, _name_of_rollout(parts)]
    return next(filter(None, names), "")


def _sentinels(component: str, parts: Resources) -> list[RecordedResource]:
    own_names = {STACK_SENTINEL, f"{component.rpartition('::')[2]}-{STACK_SENTINEL}"}
    return [stash for stash in of_type(parts, STASH) if stash.name in own_names]


def _name_of_rollout(resources: Resources) -> str:
    for resource in resources:
        if resource.is_command(ROLLOUT):
            return resource.name.removesuffix(ROLLOUT)
    return ""


def _last_run(parts: Resources) -> LastRun:
    """Return the outputs of the cluster's last finished run, from its component or the stack."""
    holders = [*of_type(parts, COMPONENT), *(one for one in parts if ROOT in one.urn)]
    return LastRun.parse(next((holder.outputs for holder in holders if holder.outputs), {}))
