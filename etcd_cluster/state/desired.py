"""The desired state of a cluster. Pulumi passes it to the CLI as JSON on standard input."""

import hashlib
import re
import shlex
from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta
from functools import cached_property
from operator import not_
from typing import Annotated, Literal, Self

from pydantic import AliasChoices, ConfigDict, Field, SecretStr

from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.record import Record
from etcd_cluster.config import limits as configured
from etcd_cluster.config.preflight import Check
from etcd_cluster.etcd.members import Member, Ports, url_host
from etcd_cluster.state.authorities import Rotation

DIRECTORY_NAME = re.compile(r"[\w.+-]+")
# Suffix of credentials that the host completes with an adopted member's own certificates.
WITH_FORMER = "-former"
# Stacks, hosts and JSON output call a file set `revision`.
AS_REVISION = Field(
    validation_alias=AliasChoices("revision", "file_set"), serialization_alias="revision"
)
SSH_PORT = 22


class SshAccess(Record):
    """SSH access to a host. Without `private_key`, the operator's own keys are used."""

    address: str
    port: int = SSH_PORT
    user: str
    host_key: str  # "ssh-ed25519 AAAA...": pinned, never learned
    private_key: SecretStr | None = None
    jump: SshAccess | None = None
    key_name: str | None = None  # the name of `private_key` in `ssh.private_keys`
    identity_file: str | None = None
    agent: str | None = None
    proxy_command: str | None = None
    has_own_proxy: bool = False  # `proxy_command` is specific to this host
    sudo_password: SecretStr | None = None
    password_name: str | None = None  # the name of `sudo_password` in `ssh.sudo_passwords`

    @property
    def with_jump_hosts(self) -> tuple[SshAccess, ...]:
        """The SSH settings of this host, followed by those of its jump hosts."""
        return (self, *self.jump.with_jump_hosts) if self.jump else (self,)

    @property
    def check_command(self) -> str:
        """The command with which a user sees each stage of a login to this host, up to sudo.

        It is empty if the route has a proxy command, because that can contain a secret.
        """
        if any(hop.proxy_command for hop in self.with_jump_hosts):
            return ""
        words = ["ssh", "-v"]
        if jumps := self.with_jump_hosts[:0:-1]:
            hops = (f"{hop.user}@{url_host(hop.address)}:{hop.port}" for hop in jumps)
            words += ["-J", ",".join(hops)]
        if self.port != SSH_PORT:
            words += ["-p", str(self.port)]
        login = f"{self.user}@{self.address}"
        if self.sudo_password:
            return shlex.join([*words, "-t", login, "sudo", "true"])
        sudo = [] if self.user == "root" else ["sudo", "-n"]
        return shlex.join([*words, login, *sudo, "true"])


class FileSet(Record):
    """The release, settings and credentials of a member, by the names of their directories."""

    release: str  # "3.6.16-0c5e1f2a": version and digest of its checksums
    settings: str  # digest
    credentials: str  # fingerprint of certificates and trust bundles
    restart: str  # digest of everything that needs a restart: binary, settings, unit, trust bundles

    @property
    def version(self) -> str:
        """The version of etcd in this file set."""
        return self.release.partition("-")[0]

    @property
    def directories(self) -> tuple[str, ...]:
        """The release, settings and credentials paths relative to /opt/etcd, if already known."""
        names = {
            "releases": self.release,
            "settings": self.settings,
            "credentials": self.credentials.removesuffix(WITH_FORMER),
        }
        return tuple(
            f"{kind}/{name}" for kind, name in names.items() if DIRECTORY_NAME.fullmatch(name)
        )

    @property
    def variables(self) -> dict[str, str]:
        """The variables for the scripts that activate this file set."""
        return {
            "REVISION": self.id,
            "RELEASE": self.release,
            "SETTINGS": self.settings,
            "CREDENTIALS": self.credentials,
            "RESTART": self.restart,
        }

    @cached_property
    def id(self) -> str:
        """The name of the file set's directory."""
        text = "\n".join([self.release, self.settings, self.credentials])
        return hashlib.sha256(text.encode()).hexdigest()[:16]


def with_certificates(own: FileSet, wanted: FileSet) -> FileSet:
    """Return the release and settings of `own` with the certificates and CAs of `wanted`."""
    if own.credentials == wanted.credentials:
        return own
    mixed = copy_with(own, credentials=wanted.credentials)
    # Its real restart digest is unknown. With this one, any other file set needs a restart.
    return wanted if mixed.id == wanted.id else copy_with(mixed, restart=mixed.id)


UNDECIDED = FileSet(release="", settings="", credentials="", restart="")


class DesiredMember(Record):
    """The desired state of one member."""

    model_config = ConfigDict(serialize_by_alias=True)

    name: str
    address: str
    host: SshAccess
    host_identity: str  # changes when the machine was rebuilt
    data_volume: bool = False  # its data is on a separate volume, which outlives the VM
    file_set: Annotated[FileSet, AS_REVISION] = UNDECIDED  # `shutdown` and `guard` get none
    # The digest of its trust bundles. It is set only with `pause_after`, or in a revocation.
    trust: str = Field(default="", exclude_if=not_)
    # Only on existing hosts: its `rebuild` now, and when its membership was created.
    rebuild: int = 0
    first_rebuild: int = 0
    names: tuple[str, ...] = ()  # the configured names and addresses of its server certificate
    endpoint_name: str = ""  # the name that clients use instead of the address

    @property
    def is_reached_directly(self) -> bool:
        """Whether SSH connects to the member's own address, without a jump host or a proxy."""
        login = self.host
        return login.address == self.address and not (login.jump or login.proxy_command)


class DesiredUser(Record):
    """The user of one client in etcd."""

    name: str
    has_all: bool = False  # it has the root role
    read: tuple[str, ...] = ()  # prefixes
    write: tuple[str, ...] = ()  # prefixes that it can also read
    gateway: bool = False  # it logs in with its password, and not with its common name
    password: SecretStr = SecretStr("")  # empty also while the stack has not created it


class DesiredClientHost(Record):
    """One host of a client."""

    name: str
    login: SshAccess
    patience: float = 0  # seconds for its first answer, if the same run can create its machine
    is_future: bool = False  # in a preview: its machine does not exist yet


class DesiredClient(Record):
    """A client whose credentials and endpoints `pulumi up` keeps up to date on its hosts.

    config/clients.py describes the fields.
    """

    name: str
    kind: Literal["plain", "kubeadm"]
    hosts: tuple[DesiredClientHost, ...]
    files: Mapping[str, SecretStr]  # by name; none: only the endpoints change
    directory: str
    owner: str = "root"
    reload: str = ""
    check: str = ""
    timeout: float
    switch_to: str = ""
    update_kubeadm_config: bool = False


class Delivered(Record):
    """The endpoints and certificate that a client host had when a rollout last read it."""

    machine: str
    endpoints: tuple[str, ...]
    certificate: str  # its digest
    expires: datetime | None
    is_behind: bool = False  # the last rollout had another certificate for it
    # The last rollout did not reach it, so it may have missed a change that locks its client out.
    is_untried: bool = Field(default=False, exclude_if=lambda is_untried: not is_untried)
    login: str = Field(default="", exclude_if=lambda login: not login)  # its `login_digest`
    # The etcd user that it still had, because it missed a renaming of the client.
    previous_user: str = Field(default="", exclude_if=lambda user: not user)


LimitName = Literal["connect", "observe", "bootstrap", "step", "whole"]
_DEFAULT = configured.Limits.model_construct()


class DesiredLimits(Record):
    """Time limits for the parts of an operation, in seconds."""

    connect: float = _DEFAULT.connect
    observe: float = _DEFAULT.observe
    bootstrap: float = _DEFAULT.bootstrap
    step: float = _DEFAULT.step
    whole: float = _DEFAULT.whole

    def seconds(self, name: LimitName) -> float:
        """Return the named limit in seconds."""
        return float(getattr(self, name))

    def described(self, name: LimitName) -> str:
        """Format the limit with its configuration key, such as "limits.step, 60 s"."""
        return f"limits.{name}, {self.seconds(name):.0f} s"


class DesiredPreflight(Record):
    """The configured values that the preflight checks hosts against, such as the quota."""

    quota: int = 0  # bytes
    max_wals: int = 0
    heartbeat: int = 100  # milliseconds; stacks record only other values
    existing: tuple[str, ...] = ()  # members whose hosts exist before this run
    url: str = ""  # each host downloads the release from here; empty: the release is uploaded
    release: str = ""  # the directory for the release on a host
    timed: bool = False  # this program sets up chrony on the hosts
    skip: tuple[Check, ...] = ()
    programs: tuple[str, ...] = ()  # tools that only the configured backups need


# Whether `pulumi up` can undo an unfinished `pulumi destroy`. Empty: none is unfinished.
DestroyStage = Literal["", "reversible", "irreversible"]


class LastRunFacts(Record):
    """The client certificates, renewal periods and warnings that the last `pulumi up` recorded."""

    # When each client's current certificate expires, and when its oldest copy in use does.
    clients: Mapping[str, datetime]
    client_copies: Mapping[str, datetime]
    removed_clients: tuple[str, ...] = ()  # members still accept their certificates
    renew_clients: timedelta  # `pulumi up` renews client certificates this long before they expire
    renew_authorities: timedelta  # CAs are due this long before they expire
    risks: tuple[str, ...]  # warnings about the configuration
    destroy: DestroyStage = ""
    has_backups: bool = False
    setup_digest: str = Field(default="", repr=False)  # it depends on a password


class Desired(Record):
    """The desired state of the cluster.

    components/bridge/operation_input.py writes it. Its keys are recorded, and must not change.
    `export.with_records` adds what earlier runs recorded, and `roster.with_configuration` adds what
    only the current configuration contains.
    """

    cluster: str
    stack: str  # organisation/project/stack: the name under which a run locks hosts
    by_name: bool = False  # the stack can have several clusters, so files and commands name it
    from_arguments: bool = False  # a stack cluster whose keys are arguments in a program
    client_port: int = 2379
    peer_port: int = 2380
    metrics_port: int = 2381
    client_networks: tuple[str, ...] = ()  # CIDRs for the client port; none: all addresses
    metrics_networks: tuple[str, ...] = ()  # CIDRs for the metrics port; none: no address
    open_firewall: bool = False  # firewalld and ufw get rules for etcd
    on_leave: Literal["keep_data", "delete_data"] = "keep_data"  # what `vacate` does
    members: tuple[DesiredMember, ...]
    downgrade: str = ""  # `release.downgrade`: the minor version to which etcd may downgrade
    pause_after: int = 0  # a change pauses after it has restarted so many members; 0: no pause
    were_waiting: tuple[str, ...] = ()  # at the end of the last rollout
    waiting: tuple[str, ...] = ()  # members that keep their own files: see plan/rollout/pausing.py
    paused_version: str = ""  # of etcd, for which they wait
    is_revoking: bool = False  # any phase of a revocation. It is set only with `pause_after`
    # --allow-interruption: to end an outage, members may pause while a host is unreachable.
    may_interrupt: bool = False
    stamps: str = ""  # never read: changing it makes Pulumi rerun the command
    # Peer URLs of members that leave: tolerated until they are removed.
    leaving_urls: tuple[str, ...] = ()
    # All cluster tokens of this stack begin with it, and those of no other stack. Recorded commands
    # call it `founder`.
    token_prefix: str = Field(default="", validation_alias=AliasChoices("founder", "token_prefix"))
    known_cluster: str = ""  # the ID of the cluster that an earlier run of this stack bootstrapped
    was_applied: bool = False  # the stack has recorded a finished rollout
    restored_cluster: str = ""  # the ID after a restore from a snapshot of `known_cluster`
    # The ID of the cluster to adopt, for as long as its members use their former certificates.
    adopt: str = ""
    # Members that have left `members`, but not the stack. They can have data and a vote.
    departed: tuple[DesiredMember, ...] = ()
    # Those of `members` that the configuration does not have any more.
    unconfigured: tuple[str, ...] = ()
    # Maps a member to the other member for which the stack recorded its configured host key.
    key_owners: Mapping[str, str] = Field(default={})
    urgent_vms: tuple[str, ...] = ()  # Pulumi replaces these first. Only the probe is told
    last_run: LastRunFacts | None = None  # None: not read, as in everything that Pulumi runs
    declared: tuple[DesiredClient, ...] = ()  # the clients that have hosts
    # The space-separated digests of all CAs that this stack's clients may trust.
    client_authorities: tuple[str, ...] = ()
    # Members accept the new client files only after the rollout, and then reject the old ones.
    revokes_clients: bool = False
    delivered: Mapping[str, Delivered] = Field(default={})  # by `client_host_name`
    skipped_hosts: tuple[str, ...] = ()  # client hosts whose update has failed in this run
    renewal: Rotation | None = None  # the rotation of the certificate authorities, if there is one
    root_tools: bool = False  # the desired tools certificates have the common name root
    authentication: bool | None = None  # None: no plan changes it, or any user
    users: tuple[DesiredUser, ...] = ()  # only with authentication
    # etcd cannot remove a password, so it is replaced with this one, which no client gets.
    unused_password: SecretStr = SecretStr("")
    # How to get a backup from the store when the stack is gone.
    recovery_page: SecretStr = SecretStr("")
    # The configured credentials of the backup store. Hosts may still have previous ones.
    store_login: SecretStr = SecretStr("")
    limits: DesiredLimits = DesiredLimits()
    preflight: DesiredPreflight = DesiredPreflight()

    @property
    def ports(self) -> Ports:
        """The ports of every member."""
        return Ports(client=self.client_port, peer=self.peer_port, metrics=self.metrics_port)

    @property
    def names(self) -> tuple[str, ...]:
        """The names of all desired members, in the order of `members`."""
        return tuple(target.name for target in self.members)

    @property
    def version(self) -> str:
        """The configured version of etcd. Members that wait in a pause can have another one."""
        return self.paused_version or self.members[0].file_set.version

    @property
    def gateway_users(self) -> tuple[str, ...]:
        """The names of the users that log in with a password."""
        return tuple(user.name for user in self.users if user.gateway)

    @property
    def known_clients(self) -> Mapping[str, datetime]:
        """The expiry of each client's certificate. Empty also if `last_run` was not read."""
        return self.last_run.clients if self.last_run else {}

    def member(self, name: str) -> Member:
        """Return the etcd member with this name. Raise KeyError if it is not configured."""
        return self._members[name]

    def target(self, name: str) -> DesiredMember:
        """Return the desired state of this member. Raise KeyError if it is not configured."""
        return self._targets[name]

    def with_members(self, more: Iterable[DesiredMember]) -> Self:
        """Return a copy with additional members."""
        return copy_with(self, members=(*self.members, *more))

    @cached_property
    def voters(self) -> tuple[Member, ...]:
        """All desired members with their addresses and ports, sorted by name."""
        return tuple(sorted(self._members.values()))

    @cached_property
    def _targets(self) -> dict[str, DesiredMember]:
        return {target.name: target for target in self.members}

    @cached_property
    def _members(self) -> dict[str, Member]:
        ports = self.ports
        return {
            target.name: Member(
                name=target.name,
                address=target.address,
                ports=ports,
                endpoint_name=target.endpoint_name,
            )
            for target in self.members
        }
