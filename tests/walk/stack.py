"""The configuration and the state of a simulated stack, and what `pulumi` prints of them."""

import base64
import json
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from functools import cache
from typing import Any, NamedTuple

from etcd_cluster.config.parse import parse
from etcd_cluster.config.values import configured_values
from etcd_cluster.environments.edits import configuration_record
from etcd_cluster.state.adoption.former_etcd import Adopted
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.client_hosts.texts import authority_digests
from etcd_cluster.state.desired import WITH_FORMER, FileSet
from etcd_cluster.state.recorded import COMMAND, HYPERVISOR, LAST_BACKUP, LOCAL_COMMAND, REMOVAL, VACATE
from etcd_cluster.version import VERSION
from tests.walk.staging import Staging
from tests.walk.users import CLIENT, CLIENT_PREFIX
from tests.walk.vm_state import Hardware, RecordedVm, exported_vms, written_vms

NAMES = ("m1", "m2", "m3", "m4", "m5")
CLIENT_HOSTS = ("cp1", "cp2", "db1")
DB_PREFIX = "/db/"  # the keys of the plain client
GIB = 1024**3
STACK = "organization/p/s"
LIMITS = {"connect": 1, "observe": 1, "bootstrap": 3, "step": 3, "whole": 10_000}  # simulated seconds


class Declared(NamedTuple):
    """One member of the configuration."""

    name: str
    key: int = 1
    rebuild: int = 0

    def __repr__(self) -> str:
        return f"{self.name}{f' rebuild {self.rebuild}' if self.rebuild else ''}"


class Configuration(NamedTuple):
    """What the administrator has written."""

    members: tuple[Declared, ...]
    version: str = "3.6.16"
    downgrade: str = ""
    settings: str = "plain"  # etcd does not start with "refused", and with "fragile" only on some hosts
    quota: int = 2  # GiB
    pause_after: int = 0
    generation: int = 1
    revoke: bool = False
    backup: bool = True
    keep: int = 10  # `backup.keep.last`
    protect_data: bool = False
    before_destroy: str = "optional"
    on_leave: str = "keep_data"
    adopt: str = ""
    replace: bool = False  # the certificates of an adopted cluster
    authentication: bool | None = None
    other_client: str = "read"  # what a client of the gateway may do; empty: there is none
    clients: tuple[str, ...] = ()  # their hosts. Those of API servers begin with "cp"
    leaf: int = 1  # another number renews the certificates of clients
    check: str = "check"  # of the plain client. Any other command fails
    suffix: str = ""  # of the names of the clients that have hosts
    prefix: str = DB_PREFIX  # the only keys that the plain client may use with authentication
    networks: tuple[str, ...] = ()  # `client_networks`
    switch_to: str = ""
    update_kubeadm_config: bool = True
    domain: str = ""  # each member has the endpoint_name MEMBER.DOMAIN
    kept_domain: str = ""  # and this one in `names`
    renewals: int = 0  # of the certificates of members. Time causes them, so no edit takes one back
    vms: Hardware | None = None  # None: the members are on existing hosts

    @property
    def names(self) -> list[str]:
        return [member.name for member in self.members]

    @property
    def setup(self) -> str:
        """The digest of the backups, timers and time servers."""
        return f"backups-{self.keep}" if self.backup else "no-backups"

    @property
    def domains(self) -> list[str]:
        return sorted({self.domain, self.kept_domain} - {""})

    def member(self, name: str) -> Declared | None:
        return next((member for member in self.members if member.name == name), None)

    def with_member(self, member: Declared) -> Configuration:
        return self._replace(members=tuple(sorted([*self.without(member.name).members, member])))

    def without(self, *names: str) -> Configuration:
        members = tuple(member for member in self.members if member.name not in names)
        return self._replace(members=members, pause_after=min(self.pause_after, max(0, len(members) - 1) // 2))


class Recorded(NamedTuple):
    """A local command in the state."""

    stdin: str
    stdout: str
    modified: int


@dataclass
class Resources:
    """The resources of one member in the state."""

    declared: Declared
    own: str  # the input of `shutdown` and `vacate`
    has_shutdown: bool = True
    checked: bool = False  # the preflight has passed
    installed: object = None  # the inputs of `install`
    membership: Recorded | None = None
    has_left: bool = False  # the membership is `pendingReplacement`: it is recorded, and its `delete` has run
    first_rebuild: int = 0  # in the trigger of the membership


@dataclass
class Stack:
    """The state of a stack."""

    number: int = 1  # a stack that replaces a lost one has other secrets
    members: dict[str, Resources] = field(default_factory=dict)
    bootstrap: Recorded | None = None
    rollout: Recorded | None = None
    completed: Rotation = field(default_factory=Rotation)  # the output `authorities`
    begun: Rotation = field(default_factory=Rotation)  # the phase of the last run
    adopted: Adopted | None = None
    root_tools: bool = False
    vms: dict[str, RecordedVm] = field(default_factory=dict)
    last_backup: tuple[tuple[str, ...], str] | None = None  # the options and the input of that command
    has_last_backup: bool = False  # an output of the last run
    client_files: str | None = None  # the input of `pre-destroy`
    adoption_check: str | None = None  # the input of `check-logins`
    last_cluster_id: str = ""  # in the outputs of the last finished run, which outlive the resources
    applied_rebuilds: dict[str, int] = field(default_factory=dict)  # in the same outputs
    applied: Configuration | None = None  # also in these outputs
    staging: Staging = field(default_factory=Staging)
    has_protected_marker: bool = False  # the resource that a destroy deletes first
    has_authorities: bool = True
    lost_authorities: int = 0  # how often a destroy has deleted them

    @property
    def authority(self) -> int:
        """The number in the names of its CAs."""
        return self.number + self.lost_authorities

    @property
    def prefix(self) -> str:
        return f"stack{self.number}"

    @property
    def cluster_id(self) -> str:
        command = self.rollout or self.bootstrap
        return json.loads(command.stdout)["cluster_id"] if command else self.last_cluster_id

    def exported(self) -> dict[str, Any]:
        """The output of `pulumi stack export`."""
        commands = {f"{name}-membership": one.membership for name, one in self.members.items()}
        resources = [
            {
                "urn": f"{COMMAND}c-{name}",
                "type": "command:local:Command",
                "modified": f"{one.modified:09}",
                "inputs": {"stdin": one.stdin},
                "outputs": {"stdout": one.stdout},
            }
            for name, one in (commands | {"bootstrap": self.bootstrap, "rollout": self.rollout}).items()
            if one
        ]
        sentinel = {"urn": "pulumi:index:Stash::sentinel", "type": "pulumi:index:Stash", "outputs": {"output": "c"}}
        return {"deployment": {"resources": [sentinel, *resources, *self._other_resources(), *exported_vms(self.vms)]}}

    @property
    def last_run(self) -> dict[str, Any]:
        outputs = {"etcd_cluster_version": VERSION, "has_last_backup": self.has_last_backup}
        if self.applied:
            outputs["setup_digest"] = self.applied.setup
        if self.applied and self.applied.protect_data:
            outputs["applied_configuration"] = _record_of(self.applied)
        return {"cluster_id": self.last_cluster_id, **outputs} if self.last_cluster_id else {}

    def _other_resources(self) -> Iterator[dict[str, Any]]:
        """Yield the resources that show how far a destroy has got."""
        yield _resource("pulumi:pulumi:Stack", "p-s", outputs=self.last_run)
        yield _resource("etcd:hosts:Hosts", "c-hosts")
        yield _resource("etcd:pki:Authority", "c-peer-ca")
        if self.has_authorities:
            yield _resource("tls:index/privateKey:PrivateKey", "c-peer-ca-key")
        if self.vms:
            yield _resource(HYPERVISOR, "c-h")
        if self.last_backup:
            yield _resource(LOCAL_COMMAND, f"c{LAST_BACKUP}")
        if self.client_files:
            yield _resource(LOCAL_COMMAND, f"c{REMOVAL}", inputs={"stdin": self.client_files})
        for name in sorted(self.members.keys() - self.vms.keys()):
            yield _resource("etcd:hosts:Existing", f"c-{name}")
            inputs = {"stdin": self.members[name].own}
            yield _resource(LOCAL_COMMAND, f"c-{name}{VACATE}", "etcd:hosts:Existing$", inputs=inputs)


@cache
def _record_of(configuration: Configuration) -> str:
    return configuration_record(configured_values(parse(written(configuration))))


def _resource(kind: str, name: str, parent: str = "", **fields: object) -> dict[str, Any]:
    return {"urn": f"urn:pulumi:s::p::{parent}{kind}::{name}", "type": kind, **fields}


def address(name: str) -> str:
    return f"192.0.2.{name[1:]}"


def client_address(host: str) -> str:
    return f"198.51.100.{CLIENT_HOSTS.index(host) + 1}"


@cache
def host_key(name: str, number: int) -> str:
    blob = b"\0\0\0\x0bssh-ed25519\0\0\0\x20" + f"{name}-{number}".encode().ljust(32)
    return f"ssh-ed25519 {base64.b64encode(blob).decode()}"


def key_number(name: str, key: str) -> int:
    return int(base64.b64decode(key.split()[1]).partition(f"{name}-".encode())[2])


def file_set(configuration: Configuration, stack: Stack, renewal: Rotation) -> FileSet:
    """The name of the credentials has the authority that signs them, and then the trusted ones."""
    trust = renewal.trust("peer")
    adopted = stack.adopted.authorities["peer"] if stack.adopted and renewal.trusts_adopted("peer") else ()
    trusted = "+".join([*adopted, *(f"{stack.authority}g{generation}" for generation in trust.trusted)])
    trusted += "-revoked" * bool(renewal.revoked and renewal.phase != "done")
    settings = f"{configuration.settings}-{configuration.quota}"
    leaves = "-root" * stack.root_tools + f"-leaf{configuration.renewals}" * bool(configuration.renewals)
    leaves += "".join(f"-in.{domain}" for domain in configuration.domains)
    return FileSet(
        release=configuration.version,
        settings=settings,
        credentials=f"{stack.authority}g{trust.signs}-{trusted}{leaves}{WITH_FORMER * renewal.serves_adopted}",
        restart=f"{configuration.version}-{settings}-{trusted}",
    )


def target(member: Declared, *, is_vm: bool = False) -> dict[str, Any]:
    """A member in the input of commands, without its file set."""
    login = {"address": address(member.name), "user": "root", "host_key": host_key(member.name, member.key)}
    machine = {"host_identity": "", "data_volume": True} if is_vm else {"host_identity": login["host_key"]}
    return {"name": member.name, "address": login["address"], "host": login, **machine}


def common(stack: Stack) -> dict[str, Any]:
    """What every command gets."""
    return {"cluster": "c", "stack": STACK, "limits": LIMITS, "founder": stack.prefix}


def _accounts(configuration: Configuration, stack: Stack) -> dict[str, Any]:
    users = [{"name": "admin", "has_all": True}, {"name": CLIENT, "write": [CLIENT_PREFIX]}]
    if configuration.other_client:
        users.append({"name": "other", configuration.other_client: ["/other/"], "gateway": True, "password": "secret"})
    for name, client in _clients(configuration).items():
        users.append({"name": name} | ({"has_all": True} if "kind" in client else {"write": [configuration.prefix]}))
    keys = {"authentication": configuration.authentication, "users": users if configuration.authentication else []}
    keys |= {"unused_password": "unused"} if configuration.authentication else {}
    return keys | {"root_tools": True} if stack.root_tools else {}


def wanted(configuration: Configuration, stack: Stack, renewal: Rotation) -> dict[str, Any]:
    """The input of the memberships."""
    made = file_set(configuration, stack, renewal).model_dump()
    return common(stack) | {
        **({"adopt": configuration.adopt or stack.adopted.cluster_id} if renewal.serves_adopted else {}),
        **_accounts(configuration, stack),
        **_client_hosts(configuration, stack, renewal),
        **({"revokes_clients": True} if renewal.revoked else {}),
        "client_networks": list(configuration.networks),
        "downgrade": configuration.downgrade,
        "pause_after": configuration.pause_after,
        "preflight": {"quota": configuration.quota * GIB, "existing": [] if configuration.vms else configuration.names},
        "members": [
            target(member, is_vm=bool(configuration.vms))
            | {"revision": made}
            | _names(member, configuration)
            | ({} if configuration.vms else _rebuilds(member, stack))
            for member in configuration.members
        ],
    }


def _names(member: Declared, configuration: Configuration) -> dict[str, Any]:
    names = [f"{member.name}.{domain}" for domain in configuration.domains]
    return {"names": names, "endpoint_name": configuration.domain and f"{member.name}.{configuration.domain}"}


def served_names(member: str, file_set: FileSet) -> tuple[str, ...]:
    domains = re.findall(r"-in\.(\w+)", file_set.credentials)
    return (member, *(f"{member}.{domain}" for domain in domains if WITH_FORMER not in file_set.credentials))


def _rebuilds(member: Declared, stack: Stack) -> dict[str, int]:
    resources = stack.members.get(member.name)
    first = stack.applied_rebuilds.get(member.name, member.rebuild) if resources else member.rebuild
    if resources and resources.membership:
        first = resources.first_rebuild
    return {"rebuild": member.rebuild, "first_rebuild": first}


def pems(names: Iterable[str]) -> str:
    return "".join(f"-----BEGIN CERTIFICATE-----\n{name}\n-----END CERTIFICATE-----\n" for name in names)


def pem_names(text: str) -> list[str]:
    return re.findall(r"^\d+g\d+$", text, re.MULTILINE)


def _clients(configuration: Configuration) -> dict[str, dict[str, Any]]:
    """The key `clients`."""
    clients = {
        "apiserver": {"kind": "kubeadm", "update_kubeadm_config": configuration.update_kubeadm_config, "hosts": {}},
        "db": {"directory": "/etc/db", "reload": "reload", "check": configuration.check, "hosts": {}},
    }
    for name in configuration.clients:
        login = {"address": client_address(name), "host_key": host_key(name, 1)}
        clients["apiserver" if name.startswith("cp") else "db"]["hosts"][name] = login
    return {name + configuration.suffix: one | {"timeout": "2s"} for name, one in clients.items() if one["hosts"]}


def _client_hosts(configuration: Configuration, stack: Stack, renewal: Rotation) -> dict[str, Any]:
    if not configuration.clients:
        return {}
    trust = renewal.trust("client")
    adopted = stack.adopted.authorities["peer"] if stack.adopted else ()
    own = [f"{stack.authority}g{generation}" for generation in trust.trusted]
    signers = [f"{stack.authority}g{generation + 1}" for generation in range(trust.signs)]
    files = {
        "ca.crt": pems([*(adopted if renewal.trusts_adopted("client") else ()), *own]),
        "client.key": f"key of {signers[-1]}",
    }
    declared = []
    for name, client in _clients(configuration).items():
        hosts = [{"name": host, "login": login | {"user": "root"}} for host, login in client["hosts"].items()]
        own = files | {"client.crt": f"{signers[-1]} {configuration.leaf} {name}"}
        values = {"name": name, "hosts": hosts, "files": own, "timeout": 2, "switch_to": configuration.switch_to}
        declared.append({"kind": "plain", "directory": "/etc/kubernetes/pki"} | client | values)
    authorities = sorted(authority_digests(pems([*signers, *adopted])))
    return {"declared": declared, "client_authorities": authorities, "revokes_clients": renewal.revoked}


def written(configuration: Configuration) -> dict[str, object]:
    """The keys of the configuration that commands read from the file of the stack."""
    download = {"url": "https://example.org/file.tar.gz", "sha256": "a" * 64}
    members = {
        member.name: {"kind": "ssh", "address": address(member.name), "host_key": host_key(member.name, member.key)}
        for member in configuration.members
    }
    keys = {"name": "c", "release": {"version": configuration.version, **download}, "members": members}
    if configuration.vms:
        keys |= written_vms(configuration.names) | {"machine": {"protect_data": configuration.protect_data}}
    return keys | {"allow": ["even_size"], "on_leave": configuration.on_leave, "clients": _clients(configuration)}
