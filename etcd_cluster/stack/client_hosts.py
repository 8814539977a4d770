"""Updates the client hosts in a desired state that Pulumi recorded in an earlier run."""

from typing import TYPE_CHECKING

from etcd_cluster.common.copies import copy_with
from etcd_cluster.stack import export
from etcd_cluster.stack.clusters import RecordedCluster
from etcd_cluster.stack.logins import host_access
from etcd_cluster.state.desired import Desired, DesiredClient, DesiredClientHost

if TYPE_CHECKING:  # slow to import
    from etcd_cluster.config.client_hosts import ClientHostConfig
    from etcd_cluster.config.spec import ClusterSpec


def with_client_hosts_of(newest: Desired, desired: Desired) -> Desired:
    """Return `desired` with the client hosts taken from `newest`."""
    return copy_with(
        desired,
        declared=newest.declared,
        client_authorities=newest.client_authorities,
        revokes_clients=newest.revokes_clients,
        delivered=newest.delivered,
    )


def with_removed_client_hosts(desired: Desired, cluster: RecordedCluster) -> Desired:
    """Return `desired` plus the client hosts that a failed or refused `pulumi up` removed.

    A restore must start the API servers on these hosts again. They can be missing from `desired`
    because a `pulumi up` that is refused during the restore still records its configuration.
    """
    if not desired.delivered:
        return desired
    commands = export.desired_state_commands(cluster.resources)
    records = [*map(export.recorded_desired, commands), desired]
    clients: dict[str, DesiredClient] = {}
    for client in (client for record in records for client in record.declared):
        previous_hosts = clients[client.name].hosts if client.name in clients else ()
        hosts = {host.name: host for host in (*previous_hosts, *client.hosts)}
        clients[client.name] = copy_with(client, hosts=tuple(hosts.values()))
    authorities = tuple(digests for record in records for digests in record.client_authorities)
    return copy_with(desired, declared=tuple(clients.values()), client_authorities=authorities)


def with_configured_clients(desired: Desired, spec: ClusterSpec, *, drops_hosts: bool) -> Desired:
    """Return `desired` with its client hosts' SSH settings and commands taken from `spec`.

    With `drops_hosts`, omit the hosts that are no longer configured.
    """
    clients = []
    for client in desired.declared:
        configured = spec.clients_with_hosts.get(client.name)
        declared = configured.hosts if configured else {}
        hosts = tuple(
            _with_login(host, declared.get(host.name), desired, spec)
            for host in client.hosts
            if host.name in declared or not drops_hosts
        )
        values = configured.on_hosts if configured else {}
        commands = {key: values[key] for key in values.keys() & {"reload", "check", "timeout"}}
        updates = (configured or client).update_kubeadm_config
        clients.append(copy_with(client, hosts=hosts, update_kubeadm_config=updates, **commands))
    return copy_with(desired, declared=tuple(clients))


def _with_login(
    host: DesiredClientHost,
    declared: ClientHostConfig | None,
    desired: Desired,
    spec: ClusterSpec,
) -> DesiredClientHost:
    if declared is None:
        return host
    if declared.address is None:
        is_member = host.name in desired.names
        login = desired.target(host.name).host if is_member else host.login
        return copy_with(host, login=login)
    login = host_access(spec.configuration.ssh, host.name, declared, str(declared.address))
    return copy_with(host, login=login)
