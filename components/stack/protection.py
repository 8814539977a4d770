"""Protects a cluster against older versions of this tool and against `pulumi destroy`.

`shutdown` and `membership` are deleted with the sentinel, so `pulumi destroy` does not run their
`delete` commands. Otherwise it would remove the members one at a time.
"""

import pulumi

from etcd_cluster.components.engine import messages
from etcd_cluster.components.stack.recorded_state import RecordedState, sentinel_name
from etcd_cluster.config.hosts import LibvirtMember
from etcd_cluster.config.late import is_new_machine
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack import version
from etcd_cluster.stack.deletions import DeclaredCluster, note_declared_cluster, note_named_cluster
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.state.destroy import destroy_refusal, destroy_stage
from etcd_cluster.version import VERSION


def record_version(state: RecordedState) -> None:
    """Record this tool's version. Raise RunError if a later version has changed the cluster."""
    if refusal := version.version_refusal(pulumi.get_stack(), state.last.etcd_cluster_version):
        raise messages.run_error(str(refusal))
    state.outputs[version.OUTPUT] = VERSION


def refuse_after_destroy(state: RecordedState) -> None:
    """Raise RunError if an unfinished destroy has deleted what the running members depend on."""
    stage = destroy_stage(state.resources, state.cluster, state.last)
    if stage == "irreversible" and not current_run().is_destroy:
        raise messages.RefusedRunError(destroy_refusal(state.cluster, stage))


def declare_cluster(spec: ClusterSpec) -> None:
    """Tell the commands of this run that the program has the cluster, and how it is set up."""
    if not pulumi.runtime.is_dry_run():  # a preview would overwrite the note of a running update
        deletes_data = spec.configuration.on_leave == "delete_data"
        creates_machines = any(map(is_new_machine, spec.members.values()))
        declared = DeclaredCluster(spec.machine.protect_data, deletes_data, creates_machines)
        note_declared_cluster(pulumi.get_stack(), spec.name, declared)
        if spec.by_name:
            note_named_cluster(pulumi.get_stack())


def create_sentinel(
    resource_name: str, state: RecordedState, opts: pulumi.ResourceOptions
) -> pulumi.Stash:
    """Create the resource that stores the cluster's name and is deleted only with the cluster."""
    name = sentinel_name(resource_name, is_stack_cluster=state.is_stack_cluster)
    options = pulumi.ResourceOptions.merge(opts, pulumi.ResourceOptions(ignore_changes=["input"]))
    return pulumi.Stash(name, input=state.cluster, opts=options)


def protect_data(spec: ClusterSpec, opts: pulumi.ResourceOptions, *, is_wanted: bool) -> None:
    """Create the resource that, if protected, makes `pulumi destroy` fail before any deletion.

    It is protected if the component has the option `protect` (`is_wanted`) or protected data
    volumes. `opts` makes it depend on all other resources, so Pulumi tries to delete it first.
    Otherwise Pulumi would delete VMs, certificates and CAs before failing at a volume. Pulumi's
    error shows the resource's name, so it is named after the setting.
    """
    has_volumes = any(isinstance(member, LibvirtMember) for member in spec.members.values())
    has_protected_volumes = has_volumes and spec.machine.protect_data
    name = f"{spec.name}-machine.protect_data"
    other_name = f"{spec.name}-opts.protect"
    if is_wanted:
        name, other_name = other_name, name
    aliases = [pulumi.Alias(name=other_name)]
    if not spec.by_name:
        aliases.append(pulumi.Alias(name=other_name, parent=pulumi.ROOT_STACK_RESOURCE))
    own_options = pulumi.ResourceOptions(
        protect=is_wanted or has_protected_volumes, aliases=aliases
    )
    options = pulumi.ResourceOptions.merge(opts, own_options)
    pulumi.Stash(name, input=spec.machine.protect_data, opts=options)
