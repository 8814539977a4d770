"""Keeps the clusters of one stack apart: each has its own name and its own hosts."""

from collections.abc import Iterator
from contextlib import AbstractContextManager
from dataclasses import dataclass
from functools import partial

import pulumi

from etcd_cluster.common.invocation import SUBJECT, quoted_pulumi
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine import messages
from etcd_cluster.components.engine.stack_state import own_name
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.errors import InvalidConfigError, Violation
from etcd_cluster.config.hosts import SshMember
from etcd_cluster.config.load import hidden_keys
from etcd_cluster.config.namespace import NAMESPACE, key_path
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.config.values import configured_text
from etcd_cluster.stack.clusters import recorded_clusters
from etcd_cluster.stack.stack_files import stack_subject
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import RecordedInput
from etcd_cluster.state.subject import advice_for, cluster_to_name


@dataclass(frozen=True, kw_only=True)
class HostUse:
    """A member of a cluster, and one value by which its host is recognised."""

    cluster: str
    member: str
    key: str  # of the member in the configuration
    value: object


# A plugin has no root resource, and serves one run.
_clusters_of_plugin: list[LateSpec] = []


def add_cluster(late: LateSpec) -> list[LateSpec]:
    """Register a cluster and return those registered before. Raise RunError on a name clash."""
    clusters = _clusters_of_program()
    name = late.spec.name
    if any(other.spec.name == name for other in clusters):
        raise messages.run_error(
            f"name: the stack {pulumi.get_stack()} has two clusters with the name {name!r}. "
            "Give each cluster its own name"
        )
    clusters.append(late)
    return clusters[:-1]


def warn_of_hidden_keys(late: LateSpec) -> None:
    """Warn about `etcd-cluster:*` keys that no cluster of the program reads or gets as arguments.

    Call it after the program has created its clusters. Only the first one warns.
    """
    clusters = _clusters_of_program()
    if late is not clusters[0] or not all(one.spec.from_arguments for one in clusters):
        return
    if keys := set.intersection(*(set(hidden_keys(one.arguments)) for one in clusters)):
        names = ", ".join(f"{NAMESPACE}:{key}" for key in sorted(keys))
        messages.warn(
            f"these keys of the stack's configuration have no effect, because {late.title} has "
            f"arguments: {names}. Pass them as arguments too, or remove them from the configuration"
        )


def advice_for_cluster(desired: Desired) -> AbstractContextManager[None]:
    """Return a context in which suggested command lines refer to this cluster."""
    # A check can run before the program has reached its other clusters. The state knows them.
    has_neighbours = len(_clusters_of_program()) > 1 or bool(SUBJECT.get().cluster_option)
    name = cluster_to_name(desired, has_neighbours=has_neighbours)
    return advice_for(SUBJECT.get()._replace(cluster_option=name))


def advice_for_stack() -> AbstractContextManager[None]:
    """Return a context in which suggested commands refer to the stack of this program."""
    return advice_for(stack_subject(own_name()))


def advice_for_configuration(
    spec: ClusterSpec, state: RecordedState
) -> AbstractContextManager[None]:
    """Return a context in which suggested edits and commands refer to this cluster."""
    read_value = partial(configured_text, spec)
    subject = stack_subject(own_name())
    if not state.is_stack_cluster or recorded_clusters(state.resources).keys() - {spec.name}:
        subject = subject._replace(cluster_option=spec.name)
    return advice_for(subject._replace(is_in_program=spec.from_arguments, read_value=read_value))


def _clusters_of_program() -> list[LateSpec]:
    # One process can run several stacks. The clusters refer to their root resource, so even a weak
    # dictionary here would keep every finished run in memory.
    stack = pulumi.runtime.get_root_resource()
    return vars(stack).setdefault("_etcd_clusters", []) if stack else _clusters_of_plugin


async def refuse_shared_hosts(
    late: LateSpec, earlier: list[LateSpec], state: RecordedState
) -> None:
    """Raise RunError if a host of `late` is used by a cluster in `earlier` or in the state."""
    spec = await late.checked()
    others = [use for other in earlier for use in _host_uses(await other.checked())]
    others += [use for use in _recorded_uses(state) if use.cluster != spec.name]
    by_value = {use.value: use for use in reversed(others)}
    violations = {
        use.member: _shared_host(use, by_value[use.value])
        for use in _host_uses(spec)
        if use.value in by_value
    }
    if violations:
        raise messages.run_error(str(InvalidConfigError(late.title, list(violations.values()))))


def _host_uses(spec: ClusterSpec) -> Iterator[HostUse]:
    """Yield the values that identify each member's host. An unknown value matches no other."""
    for name, member in spec.members.items():
        login: tuple[object, ...] = (member.address, 22, None)
        if isinstance(member, SshMember):
            # With another port or jump host, the same address can be another host.
            route = spec.configuration.ssh.route_of(member)
            first_hop = route.jump.address if route.jump else route.proxy_command
            login = (member.ssh_address or member.address, member.port, first_hop)
            yield HostUse(cluster=spec.name, member=name, key="host_key", value=member.host_key)
        yield HostUse(cluster=spec.name, member=name, key="address", value=login)


def _recorded_uses(state: RecordedState) -> Iterator[HostUse]:
    """Yield the existing hosts from which Pulumi has not uninstalled etcd yet."""
    for resource in state.resources:
        if resource.is_vacate:
            desired = RecordedInput.parse(resource.stdin)
            [member] = desired.members
            yield HostUse(
                cluster=desired.cluster, member=member.name, key="host_key", value=member.host_key
            )


def _shared_host(own: HostUse, other: HostUse) -> Violation:
    return Violation(
        key=key_path(("members", own.member, own.key)),
        value=None,
        problem=f"is also the host of {other.member} in the cluster {other.cluster}, "
        "and a host runs one member",
        fix="write another host, "
        f"or first remove {other.member} there and run {quoted_pulumi('up')}. "
        f"If {other.cluster} is the previous name of this cluster, restore that name",
    )
