"""Warns about clients that can no longer connect because of a certificate.

Their existing connections close when a member restarts.
"""

from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.rejections import rejected_clients
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.diagnostics import warn
from etcd_cluster.stack.folders import Folders
from etcd_cluster.state.desired import Desired


def clients_folder(desired: Desired) -> str:
    """Return the folder in the Pulumi project that contains the files of all clients."""
    return str(Folders.of(desired.stack, desired.cluster, by_name=desired.by_name).clients)


async def warn_of_rejections(desired: Desired, hosts: Hosts) -> None:
    """Warn about clients that fail to connect because of a certificate. Call before any restart."""
    if not desired.known_cluster:  # a new cluster has no clients yet
        return
    clients, unread = await rejected_clients(desired.names, desired, hosts)
    if unread:  # the run reports the cause at its end: an unreachable host, or its journal
        print_progress(f"rejected clients were not checked on {', '.join(sorted(unread))}")
    if clients:
        warn(
            f"these clients cannot connect to {desired.cluster} because of a certificate: "
            f"{'; '.join(clients)}. Connections that are still open close when a member restarts.\n"
            f"Copy the current files from {clients_folder(desired)} to these clients, then restart "
            "them. For API servers, the output kubeadm_external_etcd lists the paths"
        )
