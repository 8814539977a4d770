"""Validation rules for client hosts and the related client settings."""

from collections.abc import Iterator

from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.config.client_hosts import ClientHostConfig
from etcd_cluster.config.errors import Violation, format_value
from etcd_cluster.config.hosts import SshMember
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.partial import Draft, has_valid, valid_entries
from etcd_cluster.config.rules.membership import ssh_login
from etcd_cluster.etcd import kubeadm, paths

OF_PLAIN = ("directory", "owner", "reload", "check")
LOGIN_KEYS = ("port", "user", "host_key", "key", "identity_file", "proxy_command", "jump")


def check_keys_of_kind(draft: Draft) -> Iterator[Violation]:
    """Check that each client sets only the keys that apply to its `kind`.

    A `kubeadm` client must not set `directory`, `owner`, `reload` or `check`. Other clients with
    hosts must set `directory`.
    """
    clients = valid_entries(draft.clients, "kind", "update_kubeadm_config", *OF_PLAIN)
    for name, client in clients.items():
        if client.update_kubeadm_config and client.kind != "kubeadm":
            yield _violation(
                ("clients", name, "update_kubeadm_config"),
                "has no effect, because this client is not of the kind kubeadm",
                "write kind: kubeadm, or remove this key",
            )
        if client.kind == "kubeadm":
            problem = "has no effect, because the kind kubeadm defines the paths and the restart"
            for key in OF_PLAIN:
                if getattr(client, key) is not None:
                    yield _violation(("clients", name, key), problem, "remove this key")
        elif has_valid(client, "hosts") and client.hosts and client.directory is None:
            yield _violation(
                ("clients", name, "directory"),
                "is missing, so the files cannot be installed on the hosts",
                "write a directory such as /etc/patroni/etcd, or for API servers kind: kubeadm",
            )


def check_logins(draft: Draft) -> Iterator[Violation]:
    """Check that each client host has an address and a host key, or is named after a member."""
    for client_name, client in valid_entries(draft.clients, "hosts").items():
        for name, host in client.hosts.items():
            place = ("clients", client_name, "hosts", name)
            yield from _check_login(place, host, is_member=name in draft.member_names)


def _check_login(
    place: tuple[str, ...], host: ClientHostConfig, *, is_member: bool
) -> Iterator[Violation]:
    name = place[-1]
    if host.address is not None and host.host_key is None:
        fix = with_commands(
            "write the SSH host key. To print it, run locally", "ssh-keyscan -t ed25519 ADDRESS"
        )
        yield _violation((*place, "host_key"), "is missing", fix)
    elif host.address is None and not is_member:
        problem = f"is missing, and no member has the name {name}"
        fix = "write the address and the host_key of this host, or remove the host"
        yield _violation((*place, "address"), problem, fix)
    elif host.address is None:
        problem = f"has no effect, because this host uses the SSH settings of the member {name}"
        for key in LOGIN_KEYS:
            if key in host.model_fields_set:
                fix = "remove this key, or write address and host_key too"
                yield _violation((*place, key), problem, fix)


def check_distinct_places(draft: Draft) -> Iterator[Violation]:
    """Check that no two client host entries install files in the same directory of one host."""
    first_by_place: dict[object, str] = {}
    for client_name, client in valid_entries(draft.clients, "kind", "hosts").items():
        if client.kind != "kubeadm" and not has_valid(client, "directory"):
            continue
        directory = kubeadm.PKI if client.kind == "kubeadm" else client.directory
        for name, host in client.hosts.items():
            key = key_path(("clients", client_name, "hosts", name))
            first = first_by_place.setdefault((_login(draft, name, host), directory), key)
            if directory and first != key:
                problem = f"is the same host as {first}, with the same directory {directory}"
                fix = "write each host once, and give each client its own directory"
                yield Violation(key=key, value=None, problem=problem, fix=fix)


def _login(draft: Draft, name: str, host: ClientHostConfig) -> object:
    """Return a value that identifies the host: its address, port, and jump host or proxy.

    With a different port or jump host, the same address can be a different host. If the member's
    values are invalid, its name identifies the host.
    """
    if host.address is not None:
        return str(host.address), host.port, host.jump or host.proxy_command
    member = draft.members.get(name)
    if isinstance(member, SshMember):
        return ssh_login(member) or name
    return (str(member.address), host.port, None) if has_valid(member, "address") else name


def check_outside_of_member(draft: Draft) -> Iterator[Violation]:
    """Check that no client directory is inside /opt/etcd.

    That directory contains files with the same names, and is removed with the member.
    """
    for name, client in valid_entries(draft.clients, "directory").items():
        if client.directory and f"{client.directory}/".startswith(f"{paths.ROOT}/"):
            yield Violation(
                key=key_path(("clients", name, "directory")),
                value=format_value(client.directory),
                problem=f"is in {paths.ROOT}, which belongs to the member on a host",
                fix="write another directory",
            )


def check_outside_of_kubernetes(draft: Draft) -> Iterator[Violation]:
    """Check that no plain client's directory is the one in which Kubernetes has its own ca.crt."""
    for name, client in valid_entries(draft.clients, "kind", "directory").items():
        if client.kind == "plain" and client.directory == kubeadm.PKI:
            yield Violation(
                key=key_path(("clients", name, "directory")),
                value=format_value(client.directory),
                problem="would replace the CA of Kubernetes, whose file is also named ca.crt",
                fix="write another directory. For API servers, write kind: kubeadm instead",
            )


def _violation(place: tuple[str, ...], problem: str, fix: str) -> Violation:
    return Violation(key=key_path(place), value=None, problem=problem, fix=fix)


RULES = (
    check_keys_of_kind,
    check_logins,
    check_distinct_places,
    check_outside_of_member,
    check_outside_of_kubernetes,
)
