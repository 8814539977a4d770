"""Clients that cannot connect any more because of a certificate.

Their open connections end when a member restarts.
"""

import asyncio
from contextlib import suppress

from etcd_cluster.operations.commands.shared.diagnostics import warn
from etcd_cluster.operations.errors import ScriptError, UnreachableError
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.stack.folders import Folders
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.rejections import Rejection, parse_rejections


async def rejected_clients(desired: Desired, hosts: Hosts) -> tuple[str, ...]:
    """The address of each such client and the reason, from the journals of all reachable members.

    Clients without a certificate are left out, because probes of load balancers and of monitoring
    have none.
    """
    reads = [read_rejections(name, desired, hosts) for name in desired.names]
    rejections = set[Rejection]().union(*await asyncio.gather(*reads))
    clients = {
        f"{rejection.address}: {rejection.reason}"
        for rejection in rejections
        if not (rejection.is_anonymous or rejection.is_own_test)
    }
    return tuple(sorted(clients))


async def read_rejections(name: str, desired: Desired, hosts: Hosts) -> set[Rejection]:
    """What one member has rejected in the last minutes; nothing if its journal cannot be read."""
    with suppress(UnreachableError, ScriptError):
        return parse_rejections(await hosts.run(name, Script("rejected"), desired.limits.observe))
    return set()


def clients_folder(desired: Desired) -> str:
    """The folder with the files of all clients, in the Pulumi project."""
    return str(Folders.of(desired.stack, desired.cluster, by_name=desired.by_name).clients)


async def warn_of_rejections(desired: Desired, hosts: Hosts) -> None:
    """Warns before members restart."""
    if not desired.known_cluster:  # a new cluster has no clients yet
        return
    clients = await rejected_clients(desired, hosts)
    if clients:
        warn(
            f"these clients cannot connect to {desired.cluster} because of a certificate: "
            f"{'; '.join(clients)}. Connections that are still open end when a member restarts. "
            f"Copy the current files from {clients_folder(desired)} to these clients, then restart "
            "them. For API servers, the output kubeadm_external_etcd names the places"
        )
