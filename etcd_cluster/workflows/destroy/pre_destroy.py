"""Finds the cluster that is being destroyed, deletes its clients' files, and reports what stays."""

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.invocation import typed_command
from etcd_cluster.hypervisors.drift import leftovers
from etcd_cluster.hypervisors.live import LiveVm, read_vms
from etcd_cluster.stack.client_directories import (
    ClientFiles,
    files_stay_note,
    own_places,
    remove_own_clients,
)
from etcd_cluster.stack.clusters import RecordedCluster, recorded_clusters
from etcd_cluster.stack.diagnostics import warn
from etcd_cluster.stack.folders import Folders
from etcd_cluster.stack.vms import recorded_domains
from etcd_cluster.state.recorded import rollout_output
from etcd_cluster.workflows.destroy.checks import read_state


def remove_client_files(files: ClientFiles, cluster: RecordedCluster) -> None:
    """Delete the client credentials in the project, and warn about the copies that stay."""
    try:
        for stack in files.stacks:
            remove_own_clients(Folders(stack, files.cluster), files.authorities)
    except OSError as error:
        raise OperationError(
            f"{error.filename} cannot be deleted on this machine: {error.strerror}.\n"
            f"Fix this, then run {typed_command()} again"
        ) from None
    delivered = rollout_output(cluster.resources, cluster.name).client_hosts
    if places := own_places(files.places, delivered):
        warn(files_stay_note(places, "their cluster is destroyed now"))


def find_cluster(stack: str, files: ClientFiles) -> RecordedCluster:
    """Return the stack's cluster that owns these client `files`, or raise OperationError."""
    for cluster in recorded_clusters(read_state(stack)).values():
        if files.cluster == ("" if cluster.is_stack_cluster else cluster.name):
            return cluster
    raise OperationError(f"the stack {stack} does not have the cluster that this run deletes")


async def warn_of_leftovers(cluster: RecordedCluster) -> None:
    """Warn about VM overlays and disks that Pulumi does not manage, and so will not delete."""
    domains = recorded_domains(cluster.resources, cluster.name)
    for vm in (await read_vms(domains.values())).values():
        if isinstance(vm, LiveVm) and (warning := leftovers(vm)):
            warn(warning)
