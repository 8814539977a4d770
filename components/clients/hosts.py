"""Builds the part of the desired state that describes client hosts.

Client files are passed together with the members' file sets, so a command never has client files
that the members in its input would reject. `leave` and `restore` change only the endpoints.
"""

from collections.abc import Mapping, Sequence

import pulumi

from etcd_cluster.components.bridge.operation_input import (
    ClientHostInput,
    ClientHostsInput,
    ClientInput,
)
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.hosts.logins import host_login
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.config.client_hosts import ClientHostConfig
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.client_hosts.hosts import client_host_name
from etcd_cluster.state.client_hosts.texts import authority_digests

FilesByClient = Mapping[str, Mapping[str, pulumi.Input[str]]]  # the text of each file, by its name


def client_hosts_input(
    late: LateSpec,
    members: Mapping[str, SshTarget],
    files: FilesByClient,
    *,
    own_digests: pulumi.Input[str],
    adopted: pulumi.Output[list[str]],
    shared: Sequence[str],
) -> ClientHostsInput | None:
    """Return the input for writing client credentials to hosts, or None if no client has hosts.

    `own_digests` identifies the CAs of this stack. `adopted` has the CA certificates of an adopted
    cluster, and `shared` those of a company, which other clusters can use too.
    """
    clients = [_client_input(late, name, members, files) for name in late.spec.clients_with_hosts]
    if not clients:
        return None
    # Two values, because the preview of an adoption knows only the second one.
    shared_digests = authority_digests("".join(shared))
    former = adopted.apply(lambda pems: authority_digests("".join(pems)) - shared_digests)
    adopted_digests = former.apply(lambda digests: " ".join(sorted(digests)))
    return ClientHostsInput(clients=clients, authorities=[own_digests, adopted_digests])


def _client_input(
    late: LateSpec, name: str, members: Mapping[str, SshTarget], files: FilesByClient
) -> ClientInput:
    client = late.spec.clients[name]
    hosts = [_host_input(late, name, host, members) for host in sorted(client.hosts)]
    return ClientInput(
        name=name,
        hosts=hosts,
        files=files[name],
        update_kubeadm_config=client.update_kubeadm_config or None,
        **client.on_hosts,
    )


def _host_input(
    late: LateSpec, client: str, name: str, members: Mapping[str, SshTarget]
) -> ClientHostInput:
    def declared(spec: ClusterSpec) -> ClientHostConfig:
        return spec.clients[client].hosts[name]

    host = declared(late.spec)
    if host.address is None:
        return ClientHostInput(name=name, login=members[name])
    place = ("clients", client, "hosts", name)
    address = late.value(lambda known: str(declared(known).address), (*place, "address"))
    login = host_login(late, place, declared, address=address)
    patience = late.spec.limits.boot if late.is_late(place) else None
    return ClientHostInput(name=name, login=login, patience=patience)


def client_places(spec: ClusterSpec) -> tuple[str, ...]:
    """Return the text "<host name>: <credentials directory>" for every client host."""
    return tuple(
        f"{client_host_name(name, host)}: {client.on_hosts['directory']}"
        for name, client in spec.clients_with_hosts.items()
        for host in sorted(client.hosts)
    )
