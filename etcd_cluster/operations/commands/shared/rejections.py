"""Clients that cannot connect any more because of a certificate.

Their open connections end when a member restarts.
"""

from etcd_cluster.operations.commands.shared.diagnostics import warn
from etcd_cluster.operations.observe.rejections import rejected_clients
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.stack.folders import Folders
from etcd_cluster.operations.state.desired import Desired


def clients_folder(desired: Desired) -> str:
    """The folder with the files of all clients, in the Pulumi project."""
    return str(Folders.of(desired.stack, desired.cluster, by_name=desired.by_name).clients)


async def warn_of_rejections(desired: Desired, hosts: Hosts) -> None:
    """Warns before members restart."""
    if not desired.known_cluster:  # a new cluster has no clients yet
        return
    clients, unread = await rejected_clients(desired.names, desired, hosts)
    if unread:  # the end of the run has the cause: an unreachable host, or its journal
        print_progress(f"rejected clients were not checked on {', '.join(sorted(unread))}")
    if clients:
        warn(
            f"these clients cannot connect to {desired.cluster} because of a certificate: "
            f"{'; '.join(clients)}. Connections that are still open end when a member restarts. "
            f"Copy the current files from {clients_folder(desired)} to these clients, then restart "
            "them. For API servers, the output kubeadm_external_etcd names the places"
        )
