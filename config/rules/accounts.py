"""Validation rules for client permissions: no client gets unintended ones."""

from collections.abc import Iterable, Iterator, Mapping
from itertools import permutations

from etcd_cluster.config.accounts import ClientAccess
from etcd_cluster.config.certificates import ADMIN
from etcd_cluster.config.clients import ClientConfig
from etcd_cluster.config.errors import HIDDEN, Violation
from etcd_cluster.config.lengths import MOST_GATEWAY_CLIENTS
from etcd_cluster.config.namespace import key_path, set_secret_command
from etcd_cluster.config.partial import Draft, has_valid, valid_entries
from etcd_cluster.config.spec import KUBERNETES_CLIENT, ClusterSpec

KUBERNETES_PREFIX = "/registry/"
WRITE_ACCESS = "write `access: all`, or prefixes: `access: {write: [/example/]}`"
COST_OF_NO_AUTHENTICATION = (
    "`authentication: false` lets every client read, write and delete all etcd keys, whatever its "
    "`access` is. A removed client keeps these permissions until the CAs are rotated"
)


def check_access(draft: Draft) -> Iterator[Violation]:
    """Check that `access` grants either all keys or prefixes, and does not restrict admin."""
    for name, client in valid_entries(draft.clients, "access").items():
        access = client.access
        if access is None:
            continue
        if access.all and access.prefixes:
            yield _violation(name, "access", "has `all` and prefixes", "remove one of the two")
        elif not access.all and not access.prefixes:
            yield _violation(name, "access", "grants no permissions", WRITE_ACCESS)
        elif name == ADMIN and not access.all:
            fix = "remove this key, and declare another client with these prefixes"
            yield _violation(name, "access", "limits admin, which always has all permissions", fix)


def reserved_names(members: Iterable[str]) -> dict[str, str]:
    """Return the names that no client can have with authentication, each with the reason.

    etcd identifies a client only by the common name of its certificate, and the certificates on the
    members' hosts use `root`, `MEMBER` and `MEMBER-tools`.
    """
    problems = {"root": "is etcd's user with all permissions, which the tools on the hosts use"}
    for member in members:
        shared = f"is the common name of a certificate of the member {member}, which would get "
        problems[member] = problems[f"{member}-tools"] = f"{shared}the permissions of this client"
    return {name: problem for name, problem in problems.items() if name != ADMIN}


def check_client_names(draft: Draft) -> Iterator[Violation]:
    """Check that, with `authentication: true`, no client has a name that the members use."""
    if not draft.authentication:
        return
    problems = reserved_names(draft.member_names)
    for name in {*_listed_clients(draft), *draft.declared_clients} & problems.keys():
        yield _name_violation(name, problems[name], draft)


def check_distinct_clients(draft: Draft) -> Iterator[Violation]:
    """Check that no two client names differ only in case.

    On a case-insensitive file system, such clients would get each other's private keys.
    """
    first_spellings: dict[str, str] = {}
    for name in dict.fromkeys((ADMIN, *_listed_clients(draft), *draft.declared_clients)):
        first = first_spellings.setdefault(name.lower(), name)
        if first != name:
            problem = f"differs from the client {first} only in upper and lower case"
            yield _name_violation(name, problem, draft)


def _listed_clients(draft: Draft) -> tuple[str, ...]:
    """Return the names in `certificates.clients`, or no names if that key is invalid."""
    return draft.certificates.clients if has_valid(draft.certificates, "clients") else ()


def _name_violation(name: str, problem: str, draft: Draft) -> Violation:
    key = key_path(("clients", name)) if name in draft.declared_clients else "certificates.clients"
    return Violation(key=key, value=name, problem=problem, fix="give the client another name")


def check_gateway(draft: Draft) -> Iterator[Violation]:
    """Check that neither admin nor a Kubernetes client sets `gateway`.

    A gateway client's certificate has no common name, but etcdctl and API servers need one.
    """
    for name, client in valid_entries(draft.clients, "gateway").items():
        if client.gateway and (name == ADMIN or is_kubernetes(name, client)):
            problem = "removes the common name from a certificate that needs it to log in"
            fix = "remove this key, and declare another client for the gateway"
            yield _violation(name, "gateway", problem, fix)


def check_gateway_count(draft: Draft) -> Iterator[Violation]:
    """Check that few enough clients have a password for a run to try each one."""
    count = sum(client.gateway for client in valid_entries(draft.clients, "gateway").values())
    if count > MOST_GATEWAY_CLIENTS:
        yield Violation(
            key="clients",
            value=None,
            problem=f"has {count} clients with `gateway: true`",
            fix=f"write at most {MOST_GATEWAY_CLIENTS}",
        )


def check_passwords(draft: Draft) -> Iterator[Violation]:
    """Check that only gateway clients have a password, and that it is stored as a secret."""
    for name, client in valid_entries(draft.clients, "password", "gateway").items():
        if client.password is None:
            continue
        key = key_path(("clients", name, "password"))
        if not client.gateway:
            problem = "is only for a client of the gateway"
            fix = "remove this key, or write `gateway: true`"
            yield Violation(key=key, value=HIDDEN, problem=problem, fix=fix)
        elif "clients" not in draft.secrets:
            commands = (set_secret_command("clients", name, "password"),)
            yield Violation(
                key=key,
                value=HIDDEN,
                problem="is not a secret",
                fix="set it as a secret",
                commands=commands,
            )


def is_kubernetes(name: str, client: ClientConfig) -> bool:
    """Return whether the client stands for the API servers of a Kubernetes cluster."""
    return name == KUBERNETES_CLIENT or (has_valid(client, "kind") and client.kind == "kubeadm")


def _violation(client: str, key: str, problem: str, fix: str) -> Violation:
    return Violation(key=key_path(("clients", client, key)), value=None, problem=problem, fix=fix)


RULES = (
    check_access,
    check_client_names,
    check_distinct_clients,
    check_gateway,
    check_gateway_count,
    check_passwords,
)


def access_warnings(spec: ClusterSpec) -> list[str]:
    """Return what `authentication: false` costs, or warnings about the prefixes in `access`."""
    if spec.configuration.authentication is False:
        return [COST_OF_NO_AUTHENTICATION]
    accesses = {name: one.access for name, one in sorted(spec.clients.items()) if one.access}
    return [*_open_prefix_warnings(accesses), *_overlap_warnings(accesses, spec)]


def _open_prefix_warnings(accesses: Mapping[str, ClientAccess]) -> Iterator[str]:
    for name, access in accesses.items():
        for prefix in access.prefixes:
            if not prefix.endswith("/"):
                yield (
                    f"clients.{name}.access: the prefix {prefix} does not end with /, "
                    f"so it also covers keys such as {prefix}-other/. Write {prefix}/, "
                    "unless the client needs the prefix without the slash, as APISIX does"
                )


def _overlap_warnings(accesses: Mapping[str, ClientAccess], spec: ClusterSpec) -> Iterator[str]:
    prefixes = [(name, prefix) for name, access in accesses.items() for prefix in access.prefixes]
    kubernetes = spec.kubernetes_client
    if kubernetes in spec.clients and spec.access_of(kubernetes).all:
        prefixes.append((kubernetes, KUBERNETES_PREFIX))
    for (name, outer), (other, inner) in permutations(sorted(prefixes), 2):
        is_repetition = outer == inner and name > other
        if name != other and inner.startswith(outer) and not is_repetition:
            yield (
                f"clients: the prefix {outer} of {name} overlaps the prefix {inner} of {other}, "
                f"so both clients can read the keys below {inner}"
            )
