"""Protects a stack against a second cluster, another name, an old program, and `pulumi destroy`."""

from collections.abc import Mapping
from typing import Any
from weakref import WeakSet

import pulumi

from etcd_cluster.components import long_output
from etcd_cluster.config.spec import ClusterSpec, LibvirtMember
from etcd_cluster.operations.stack import version
from etcd_cluster.version import VERSION

Resources = list[pulumi.Input[pulumi.Resource]]

# One process can run several stacks.
_stacks_with_cluster: WeakSet[pulumi.Resource] = WeakSet()


def refuse_second_cluster() -> None:
    """RunError if this was called for the current stack before."""
    stack = pulumi.runtime.get_root_resource()
    if stack is None:
        return  # no Pulumi program runs: the first resource reports this
    if stack in _stacks_with_cluster:
        raise pulumi.RunError(
            f"the stack {pulumi.get_stack()} has an EtcdCluster already, "
            "and a stack has one cluster. "
            "Create another stack for the second cluster: pulumi stack init NAME"
        )
    _stacks_with_cluster.add(stack)


def record_version(outputs: Mapping[str, Any]) -> None:
    """Records the version of this program; RunError if a later version has changed the stack.

    `outputs` are those of the last run.
    """
    if refusal := version.version_refusal(pulumi.get_stack(), outputs):
        raise pulumi.RunError(str(refusal))
    if outputs and outputs.get(version.OUTPUT) != VERSION:
        long_output.omit_long_outputs()
    pulumi.export(version.OUTPUT, VERSION)


def create_sentinel(spec: ClusterSpec) -> pulumi.Stash:
    """A resource that is deleted only with the stack. It stores the name of the cluster."""
    options = pulumi.ResourceOptions(ignore_changes=["input"])
    return pulumi.Stash("sentinel", input=spec.name, opts=options)


def checked_name(spec: ClusterSpec, sentinel: pulumi.Stash) -> pulumi.Output[str]:
    """The name of the cluster; RunError if the configuration has another name than the stack.

    All resources have the name of the cluster in their names. So with another name, Pulumi would
    create a second cluster on the same hosts.
    """

    def refuse_other_name(name: str) -> str:
        if name != spec.name:
            raise pulumi.RunError(
                f"name: {spec.name!r} is not the name of this stack's cluster, {name!r}. "
                "Restore the name, or create another stack for another cluster"
            )
        return name

    name: pulumi.Output[str] = sentinel.output.apply(refuse_other_name)
    return name


def protect_data(spec: ClusterSpec, *everything: pulumi.Input[pulumi.Resource]) -> None:
    """Makes `pulumi destroy` fail before anything is deleted, if data volumes are protected.

    The protected resource depends on all others, so Pulumi deletes it first, and fails. Otherwise,
    Pulumi would delete VMs, certificates and authorities before it fails at a volume. Its error has
    the name of the protected resource, so this name is the key of the configuration.
    """
    has_volumes = any(isinstance(member, LibvirtMember) for member in spec.members.values())
    is_protected = has_volumes and spec.machine.protect_data
    pulumi.Stash(
        f"{spec.name}-machine.protect_data",
        input=spec.machine.protect_data,
        opts=pulumi.ResourceOptions(protect=is_protected, depends_on=list(everything)),
    )
