"""The desired and the observed state of client hosts. Pure.

The CAs that a client trusts show which cluster it belongs to. Addresses do not, because a new,
empty cluster can reuse those of a lost one. An unreachable host is assumed to be as the last
rollout recorded it.
"""

import hashlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

from pydantic import ConfigDict, Field

from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.record import Record
from etcd_cluster.config.namespace import Place
from etcd_cluster.etcd import kubeadm
from etcd_cluster.state.client_hosts.texts import CA, CERTIFICATE, KEY, PASSWORD
from etcd_cluster.state.desired import (
    Delivered,
    Desired,
    DesiredClient,
    DesiredClientHost,
    DesiredMember,
)

ENDPOINTS = "endpoints"  # the file of a plain client: URLs in one line, with commas between
MANIFEST = "kube-apiserver.yaml"
PUBLIC = (CA, CERTIFICATE, ENDPOINTS)  # only the owner can read all other files
KUBEADM_PATHS = {CA: kubeadm.CA_FILE, CERTIFICATE: kubeadm.CERT_FILE, KEY: kubeadm.KEY_FILE}
RECORDS = "/var/lib/etcd-cluster"


def machine_fingerprint(address: str, host_key: str) -> str:
    """Return what the state records of a client's machine, from its SSH address and host key."""
    return text_digest(f"{address} {host_key}")[:16]


def client_host_name(client: str, host: str) -> str:
    """Return "CLIENT on HOST", the name for messages and connections.

    It cannot collide with a member name, which never contains a space.
    """
    return f"{client} on {host}"


def client_and_host(name: str) -> tuple[str, str]:
    """Split a result of `client_host_name`. The stack's records contain only that name."""
    client, _, host = name.partition(" on ")
    return client, host


def client_key(client: str, *below: str) -> Place:
    """Return a configuration key of a client."""
    return ("clients", client, *below)


def text_digest(text: str) -> str:
    """Return the SHA-256 of the text, as sha256sum prints it."""
    return hashlib.sha256(text.encode()).hexdigest()


def login_digest(key_digest: str, password_digest: str) -> str:
    """Return a digest of the password, salted with the private key, or "" if either is missing."""
    return text_digest(key_digest + password_digest) if key_digest and password_digest else ""


@dataclass(frozen=True)
class ClientTarget:
    """The desired state of one client on one of its hosts."""

    client: DesiredClient
    host: DesiredClientHost

    @property
    def name(self) -> str:
        """The name "CLIENT on HOST", which messages and SSH connections use."""
        return client_host_name(self.client.name, self.host.name)

    @property
    def key(self) -> Place:
        """The configuration key of this host."""
        return client_key(self.client.name, "hosts", self.host.name)

    @property
    def is_kubeadm(self) -> bool:
        """Whether the client is an API server in a static pod."""
        return self.client.kind == "kubeadm"

    @property
    def machine(self) -> str:
        """A fingerprint of the machine, from its address and SSH host key."""
        return machine_fingerprint(self.host.login.address, self.host.login.host_key)

    @property
    def login(self) -> str:
        """A digest of the client's password, salted with its private key. KeyError without one."""
        return login_digest(text_digest(self.texts[KEY]), text_digest(self.texts[PASSWORD]))

    @property
    def common_name(self) -> str:
        """The common name of the client's certificate. A gateway client has none."""
        return "" if PASSWORD in self.texts else self.client.name

    def last_delivered(self, desired: Desired) -> Delivered | None:
        """Return the host's state at the last rollout; None if unknown or on another machine."""
        last = desired.delivered.get(self.name) or self._delivered_before_rename(desired)
        return last if last and last.machine == self.machine else None

    def _delivered_before_rename(self, desired: Desired) -> Delivered | None:
        """Return the last state of a client on this host that is no longer configured."""
        configured = {client.name for client in desired.declared}
        for name, last in desired.delivered.items():
            client, host = client_and_host(name)
            if host == self.host.name and client not in configured:
                return copy_with(last, previous_user=last.previous_user or client)
        return None

    @property
    def records(self) -> str:
        """The host directory for the digests of this client's files and their previous versions."""
        return f"{RECORDS}/{text_digest(self.client.directory)[:16]}"

    @cached_property
    def paths(self) -> dict[str, str]:
        """The host path of each of the client's files by name, without an API server's manifest."""
        if self.is_kubeadm:
            return KUBEADM_PATHS
        names = (CA, CERTIFICATE, KEY, PASSWORD, ENDPOINTS)
        return {name: f"{self.client.directory}/{name}" for name in names}

    @cached_property
    def texts(self) -> dict[str, str]:
        """The desired contents of the client's certificate, key and password files, by name."""
        files = self.client.files
        return {name: files[name].get_secret_value() for name in self.paths if name in files}


def client_targets(desired: Desired) -> dict[str, ClientTarget]:
    """Return the desired state of each client on each of its hosts, keyed by "CLIENT on HOST"."""
    targets = (ClientTarget(client, host) for client in desired.declared for host in client.hosts)
    return {target.name: target for target in targets}


def all_logins(desired: Desired) -> tuple[DesiredMember, ...]:
    """Return the SSH targets of all client hosts, members, and members that are being removed."""
    clients = (
        DesiredMember(name=name, address="", host=target.host.login, host_identity="")
        for name, target in client_targets(desired).items()
    )
    return (*clients, *desired.departed, *desired.members)


def without_client_hosts(desired: Desired) -> Desired:
    """Return a copy of the desired state without client hosts, so that none is read or changed."""
    return copy_with(desired, declared=()) if desired.declared else desired


def with_only_endpoints(desired: Desired) -> Desired:
    """Return the desired state without client files, so that only their endpoints are updated."""
    clients = tuple(copy_with(client, files={}) for client in desired.declared)
    return copy_with(desired, declared=clients)


def file_mode(name: str) -> str:
    """Return the mode of a client's file, as stat prints it."""
    return "644" if name in PUBLIC else "600"


class ObservedFile(Record):
    """A file of a client."""

    digest: str = Field(exclude=True)  # the digest would reveal a weak password
    owner: tuple[str, str]  # the name and the ID
    mode: str


class ClientRecord(Record):
    """What this program last wrote to a client's directory. Later versions may add keys."""

    model_config = ConfigDict(extra="ignore")

    stack: str = ""  # its token prefix
    check: str = ""  # the digest of the command
    files: Mapping[str, str] = Field(default={})  # their digests
    # "expired" or "revoked" if the files before this update were, so that no rollback may use them.
    previous: str = Field(default="", exclude_if=lambda previous: not previous)


class KubeadmConfig(Record):
    """The kubeadm-config ConfigMap and its etcd settings."""

    problem: str = ""  # why it was not read. Then all other fields are empty
    uid: str = ""
    version: str = ""
    text: str = Field(default="", exclude=True)  # its ClusterConfiguration, which can have secrets
    is_local: bool = False
    endpoints: tuple[str, ...] = ()
    http_endpoints: tuple[str, ...] = ()
    paths: Mapping[str, str] = Field(default={})  # by their flags


class ApiServer(Record):
    """The static pod of an API server."""

    manifest: str = Field(exclude=True)  # it can have secrets
    flags: Mapping[str, str] = Field(default={})  # those for etcd
    # Where the pod sees the files that this program writes, by their flags; none if it does not.
    paths: Mapping[str, str] = Field(default={})
    problem: str = ""  # why this program cannot change the manifest, or check the result
    is_stopped: bool = False  # a restore has moved the manifest away
    has_kubelet: bool = True  # the kubelet is running, and will restart the API server
    processes: tuple[str, ...] = ()
    runs_manifest: bool = False  # each process has these flags
    answer: str = ""  # of /readyz
    config: KubeadmConfig | None = None  # None also while the API server is not ready

    @property
    def is_ready(self) -> bool:
        """Whether /readyz passes, which includes a read from etcd."""
        return self.answer == "ok"


class ObservedClientHost(Record):
    """The observed state of one client on one host."""

    name: str
    unreachable: str = ""  # the reason. Then all other fields are empty
    is_unreadable: bool = False  # with `unreachable`: the host answers, but the script fails
    clock: float = 0  # seconds since 1970
    files: Mapping[str, ObservedFile] = Field(default={})
    endpoints: tuple[str, ...] = ()
    expires: datetime | None = None  # of its certificate
    common_name: str = Field(default="", exclude=True)  # of its certificate
    authorities: tuple[str, ...] = ()  # the digests of the CAs that it trusts
    record: ClientRecord = Field(default=ClientRecord(), exclude=True)
    is_unchecked: bool = False  # a run has changed files, and ended before its check
    needs_reload: bool = False  # that change needs a reload or a restart
    has_failed_check: bool = Field(default=False, exclude=True)  # when a run last tried it
    api_server: ApiServer | None = None  # None also on a node without a manifest
    manifest_copies: tuple[str, ...] = ()  # other files from which the kubelet starts that pod

    @property
    def has_expired(self) -> bool:
        """Whether the client's certificate has expired."""
        return self.expires is not None and self.expires.timestamp() < self.clock

    def digest(self, name: str) -> str:
        """Return the digest of this file; empty if it does not exist."""
        return self.files[name].digest if name in self.files else ""


def changed_texts(host: ObservedClientHost, target: ClientTarget) -> tuple[str, ...]:
    """Return the names of the certificate and secret files that are missing or differ."""
    texts = target.texts
    return tuple(name for name in texts if host.digest(name) != text_digest(texts[name]))


def outdated_files(host: ObservedClientHost, target: ClientTarget) -> tuple[str, ...]:
    """Return the client's files that are missing, obsolete, or wrong in content, owner or mode."""
    changed = changed_texts(host, target)
    wrong = [
        name
        for name in target.texts
        if name in changed or has_wrong_permissions(host, target, name)
    ]
    return (*wrong, *dropped_files(host, target))


def dropped_files(host: ObservedClientHost, target: ClientTarget) -> tuple[str, ...]:
    """Return the files that this program wrote, but that the client no longer needs."""
    written = [name for name, digest in host.record.files.items() if host.digest(name) == digest]
    return tuple(name for name in written if target.texts and name not in target.texts)


def has_other_password(host: ObservedClientHost, target: ClientTarget) -> bool:
    """Return whether the host has a password that differs from the desired one."""
    return PASSWORD in host.files and PASSWORD in changed_texts(host, target)


def has_other_user(host: ObservedClientHost, target: ClientTarget) -> bool:
    """Return whether the desired certificate names another etcd user than the one on the host."""
    return CERTIFICATE in changed_texts(host, target) and host.common_name != target.common_name


def has_wrong_permissions(host: ObservedClientHost, target: ClientTarget, name: str) -> bool:
    """Return whether the file exists with the wrong owner or mode."""
    file = host.files.get(name)
    if file is None:
        return False
    return target.client.owner not in file.owner or file.mode != file_mode(name)


def has_other_paths(server: ApiServer) -> bool:
    """Return whether the API server's etcd certificate flags do not point to our files."""
    return not server.paths or not server.paths.items() <= server.flags.items()


def uses_this_cluster(host: ObservedClientHost, desired: Desired) -> bool:
    """Return whether the client trusts a current or previous CA of this stack.

    The client's endpoints prove nothing, because a new, empty cluster can have the addresses of a
    lost one. This tool's record of the files that it wrote to the host is not enough on its own
    either, because that record survives `kubeadm reset`.
    """
    if not set(" ".join(desired.client_authorities).split()).isdisjoint(host.authorities):
        return True
    if not host.record.stack or host.record.stack != desired.token_prefix:
        return False
    if server := host.api_server:
        own_paths = {kubeadm.CA_FILE, server.paths.get(kubeadm.CA_FLAG, kubeadm.CA_FILE)}
        if server.flags.get(kubeadm.CA_FLAG) not in own_paths:
            return False
    return not host.authorities or host.digest(CA) == host.record.files.get(CA)


def uses_other_etcd(host: ObservedClientHost, desired: Desired) -> bool:
    """Return whether the client is configured for an etcd cluster other than this one."""
    is_set_up = host.api_server is not None or bool(host.authorities)
    return is_set_up and not uses_this_cluster(host, desired)


def delivered_hosts(hosts: Iterable[ObservedClientHost], desired: Desired) -> dict[str, Delivered]:
    """Return the endpoints and certificate of each client host, to save in the stack's outputs.

    An unreachable host keeps its previous entry, if any. Clients of another etcd are omitted.
    """
    targets = client_targets(desired)
    delivered = {}
    for host in hosts:
        target = targets[host.name]
        last = target.last_delivered(desired) if host.unreachable else _delivered(host, target)
        if last and not uses_other_etcd(host, desired):
            is_behind = last.certificate != text_digest(target.texts.get(CERTIFICATE, ""))
            delivered[host.name] = copy_with(
                last, is_behind=is_behind, is_untried=bool(host.unreachable)
            )
    return delivered


def _delivered(host: ObservedClientHost, target: ClientTarget) -> Delivered:
    return Delivered(
        previous_user=host.common_name if has_other_user(host, target) else "",
        machine=target.machine,
        endpoints=host.endpoints,
        certificate=host.digest(CERTIFICATE),
        expires=host.expires,
        login=login_digest(host.digest(KEY), host.digest(PASSWORD)),
    )
