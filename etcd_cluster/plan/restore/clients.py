"""Builds the advice for each client before and after a restore. Pure."""

from collections.abc import Collection, Iterator

from etcd_cluster.config.certificates import ADMIN
from etcd_cluster.config.spec import KUBERNETES_CLIENT
from etcd_cluster.plan.restore.patroni import ROLE_KEYS, start_lines
from etcd_cluster.state.client_hosts.texts import PASSWORD
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.inventory import describe_missing
from etcd_cluster.state.keys import MOST_LINES
from etcd_cluster.state.restores import SnapshotClients

RESTART = "restart it afterwards, if it keeps keys in memory"
# An etcd auth token ends in a raft index, and etcd waits until it has applied that index. A restore
# resets the index.
OLD_LOGIN = "etcd does not answer requests with an earlier auth token, which a reload may keep"
OTHER_LOGINS = "every client with a password"


def gateway_clients(desired: Desired) -> set[str]:
    """Return the names of the configured clients that use etcd's HTTP gateway.

    Without authentication, only those with configured hosts are known.
    """
    declared = {client.name for client in desired.declared if PASSWORD in client.files}
    return {*declared, *desired.gateway_users}


def may_have_patroni(snapshot: SnapshotClients, desired: Desired) -> bool:
    """Return whether the snapshot has Patroni keys, or might and could not be searched."""
    return bool(snapshot.patroni or (snapshot.unread and gateway_clients(desired)))


def may_have_kubernetes(snapshot: SnapshotClients, desired: Desired) -> bool:
    """Return whether a Kubernetes API server may be a client of the cluster."""
    if snapshot.kubernetes or snapshot.unread:
        return True
    return any(one.kind == "kubeadm" or one.name == KUBERNETES_CLIENT for one in desired.declared)


def knows_gateway_hosts(desired: Desired) -> bool:
    """Return whether the configuration lists hosts for every client that could be Patroni.

    Patroni uses etcd's HTTP gateway. With authentication, only clients with `gateway` can do that.
    """
    known = gateway_clients(desired)
    possible = known if desired.authentication else _plain_clients(desired)
    return bool(known) and possible <= {client.name for client in desired.declared}


def lines_before(
    snapshot: SnapshotClients, desired: Desired, connected: Collection[str]
) -> Iterator[str]:
    """Yield the pre-restore notes: what each client needs, and which keys will be deleted.

    `connected` contains the addresses of the connected clients.
    """
    nobody = "" if connected else " No client is connected now."
    yield f"Clients: they cannot connect until all members are healthy.{nobody}"
    yield from (f"  - {line}." for line in _client_lines(snapshot, desired, connected))
    if snapshot.unread:
        yield (
            f"Not checked: whose keys the snapshot has ({snapshot.unread}). "
            "Keys with leases of up to an hour are deleted: stop the clients that hold locks."
        )
    if snapshot.locks:
        yield (
            f"Locks and leaders: the keys with leases of up to an hour in "
            f"{', '.join(snapshot.locks)} are stale, and are deleted. "
            "Stop the clients that own them before you continue."
        )
    if snapshot.lasting:
        yield (
            f"Keys with longer leases stay, in {', '.join(snapshot.lasting)}. "
            "If they are locks, stop their clients, and delete these keys after the restore."
        )
    if snapshot.patroni:
        yield (
            f"Patroni: its keys {', '.join(ROLE_KEYS)} in {', '.join(snapshot.patroni)} are "
            "deleted. Start it only after the restore, and first on the host with the newest data."
        )


def notes_after_restore(snapshot: SnapshotClients, desired: Desired) -> Iterator[str]:
    """Yield what the user must do after a restore for clients other than API servers."""
    if snapshot.locks:
        yield (
            f"The locks and leaders in {', '.join(snapshot.locks)} are deleted. "
            "Their clients write them again when they start."
        )
    if may_have_patroni(snapshot, desired):
        yield "\n".join(start_lines(snapshot.patroni, is_restored=True))
    if names := _password_clients(snapshot, desired):
        yield (
            f"These clients must log in again: {', '.join(names)}. "
            f"Restart each one that has run during the restore: {OLD_LOGIN}."
        )


def notes_after_abort(snapshot: SnapshotClients, desired: Desired) -> Iterator[str]:
    """Yield what the user must do for clients after `restore --abort`.

    Clients with a password must log in again. The abort brings back the previous raft index, so
    etcd rejects their old auth tokens instead of leaving their requests waiting.
    """
    if may_have_patroni(snapshot, desired):
        yield "\n".join(start_lines(snapshot.patroni, is_restored=False))
    if names := _password_clients(snapshot, desired):
        yield (
            f"These clients must log in again, because the members restarted: {', '.join(names)}. "
            "Restart each one that keeps reporting 'invalid auth token'."
        )


def _plain_clients(desired: Desired) -> set[str]:
    """Return the clients other than administrators and API servers."""
    plain = {client.name for client in desired.declared if client.kind == "plain"}
    declared = {client.name for client in desired.declared}
    return plain | (desired.known_clients.keys() - declared - {ADMIN, KUBERNETES_CLIENT})


def _password_clients(snapshot: SnapshotClients, desired: Desired) -> list[str]:
    """Return the clients that may hold an auth token, including unconfigured users."""
    if not (desired.authentication or snapshot.keeps_users):
        return []
    names = sorted(gateway_clients(desired))
    return [*names, OTHER_LOGINS] if snapshot.keeps_users or desired.adopt else names


def _client_lines(
    snapshot: SnapshotClients, desired: Desired, connected: Collection[str]
) -> Iterator[str]:
    hosts = {client.name: client.hosts for client in desired.declared}
    with_password = _password_clients(snapshot, desired)
    for name in sorted({*_plain_clients(desired), *with_password}):
        places = [
            f"{host.name} (connected)" if host.login.address in connected else host.name
            for host in hosts.get(name, ())
        ]
        subject = f"{name} on {', '.join(places)}" if places else name
        need = "restart it afterwards, because it must log in again"
        yield f"{subject}: {need if name in with_password else RESTART}"
    declared = {host.login.address for client in desired.declared for host in client.hosts}
    others = [address for address in connected if address not in declared]
    if len(others) > MOST_LINES:
        yield f"the clients at {describe_missing(others)} (connected), each: {RESTART}"
    else:
        yield from (f"the client at {address} (connected): {RESTART}" for address in others)
