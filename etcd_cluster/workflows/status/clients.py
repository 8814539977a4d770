"""Lists everybody who can reach a cluster: clients, etcd's users, and removed clients. Pure."""

from datetime import datetime
from typing import Literal

from etcd_cluster.common.record import Record
from etcd_cluster.state.accounts import ALL_PERMISSIONS, ROOT, ObservedAccounts
from etcd_cluster.state.desired import Desired

Origin = Literal["configured", "members", "removed", "unknown"]


class ListedClient(Record):
    """A client certificate or an etcd user."""

    name: str
    origin: Origin
    permissions: tuple[str, ...] | None  # None: etcd did not answer
    expires: datetime | None  # of its current certificate, if the stack has one
    hosts: tuple[str, ...]


class ClientList(Record):
    """Everybody who can reach a cluster."""

    cluster: str
    authentication: bool | None  # as etcd has it. None: etcd did not answer
    client_networks: tuple[str, ...]  # none: all addresses
    clients: tuple[ListedClient, ...]
    not_checked: str  # why the permissions are not known


def list_clients(observed: ObservedAccounts, desired: Desired) -> ClientList:
    """Return the clients with their permissions, in the order of `Origin`, then by name."""
    users = observed.accounts.users if observed.accounts else {}
    removed = desired.last_run.removed_clients if desired.last_run else ()
    names: dict[Origin, list[str]] = {
        "configured": sorted({*desired.known_clients, *(user.name for user in desired.users)}),
        "members": [ROOT] if ROOT in users else [],
        "removed": sorted(removed),
        "unknown": sorted(users),
    }
    hosts = {client.name: tuple(host.name for host in client.hosts) for client in desired.declared}
    clients: dict[str, ListedClient] = {}
    for origin, group in names.items():
        for name in sorted(set(group) - clients.keys()):
            clients[name] = ListedClient(
                name=name,
                origin=origin,
                permissions=_permissions(name, observed),
                expires=desired.known_clients.get(name),
                hosts=desired.names if origin == "members" else hosts.get(name, ()),
            )
    return ClientList(
        cluster=desired.cluster,
        authentication=observed.is_enabled if observed.accounts else observed.is_denied or None,
        client_networks=desired.client_networks,
        clients=tuple(clients.values()),
        not_checked=observed.complaint,
    )


def _permissions(name: str, observed: ObservedAccounts) -> tuple[str, ...] | None:
    if observed.accounts is None:
        return None
    return tuple(observed.accounts.describe(name)) if observed.is_enabled else (ALL_PERMISSIONS,)
