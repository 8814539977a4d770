"""ClusterSpec: a validated configuration and the values derived from it."""

import hashlib
from abc import ABC, abstractmethod
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Literal

from pydantic import SecretStr

from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.accounts import ClientAccess
from etcd_cluster.config.backup import Keep, s3_login
from etcd_cluster.config.certificates import ADMIN, Certificates
from etcd_cluster.config.clients import ClientConfig
from etcd_cluster.config.hosts import HypervisorSpec, LibvirtMember, MachineSpec, SshMember
from etcd_cluster.config.limits import Limits
from etcd_cluster.config.profile import Profile, with_profile
from etcd_cluster.config.schema import Configuration
from etcd_cluster.etcd.firewall import Networks
from etcd_cluster.etcd.members import LOOPBACK, Member, Ports
from etcd_cluster.etcd.settings import DEFAULT_COMPACTION, Settings
from etcd_cluster.etcd.versions import Version

KUBERNETES_CLIENT = "apiserver"


@dataclass(frozen=True, kw_only=True)
class SoftwareSpec(ABC):
    """A binary to install on the hosts, and its source: one file with a checksum."""

    archive: str | None
    url: str | None
    sha256: str | None  # of the archive, local or at the URL
    pushed: bool  # uploaded from this machine; otherwise each host downloads it

    @property
    @abstractmethod
    def title(self) -> str:
        """The name of the software in messages."""

    @property
    @abstractmethod
    def directory_name(self) -> str:
        """The name of the software's directory on a host."""


@dataclass(frozen=True, kw_only=True)
class ResticSpec(SoftwareSpec):
    """A release of restic and its source."""

    @property
    def title(self) -> str:
        """The name of the release in messages."""
        return "restic"

    @property
    def directory_name(self) -> str:
        """The name of the release's directory on a host: `restic-` and a checksum prefix."""
        return f"restic-{str(self.sha256)[:8]}"


@dataclass(frozen=True, kw_only=True)
class ReleaseSpec(SoftwareSpec):
    """An etcd release and its source: a local directory of binaries, or one archive."""

    version: Version
    directory: str | None
    checksums: Mapping[str, str]  # binary -> SHA-256, only for a directory
    downgrade: str = ""  # the minor version that etcd may downgrade the data to

    @property
    def title(self) -> str:
        """The name of the release in messages."""
        return f"the release {self.version}"

    @property
    def directory_name(self) -> str:
        """The name of the release's directory on a host: `VERSION-DIGEST` of its checksums."""
        lines = [f"{sha256}  {name}\n" for name, sha256 in sorted(self.checksums.items())]
        checksums = self.sha256 or "".join(lines)
        digest = hashlib.sha256(checksums.encode()).hexdigest()
        return f"{self.version}-{digest[:8]}"

    @property
    def etcdctl(self) -> str:
        """The etcdctl to run locally: the one in the release directory, or else on PATH."""
        return f"{self.directory}/etcdctl" if self.directory else "etcdctl"


@dataclass(frozen=True, kw_only=True)
class ImageSpec:
    """The files of the VM image: paths or https URLs, each with its SHA-256."""

    source: str
    checksum: str
    kernel: str | None
    kernel_checksum: str
    initrd: str | None
    initrd_checksum: str
    cmdline: str | None

    @property
    def cmdlines(self) -> list[dict[str, str]] | None:
        """The kernel command line in the form in which the libvirt provider reads it back.

        The provider sorts the arguments, starts a new map when a name repeats, and puts arguments
        without a value in a final map under `_` (terraform-provider-libvirt 0.8,
        splitKernelCmdLine). Any other form would replace the VM on every run.
        """
        if self.cmdline is None:
            return None
        maps: list[dict[str, str]] = []
        flags = []
        for argument in sorted(self.cmdline.split()):
            name, equals, value = argument.partition("=")
            if not equals:
                flags.append(argument)
            elif not maps or name in maps[-1]:
                maps.append({name: value})
            else:
                maps[-1][name] = value
        if flags:
            maps.append({"_": " ".join(flags)})
        return maps


@dataclass(frozen=True, kw_only=True)
class BackupSpec:
    """The backup schedule, the backup store and the restic binary."""

    store: str
    credentials: SecretStr | None
    password: SecretStr | None  # None: the stack creates one
    host_key: str | None
    ca: str  # in PEM format; empty if the hosts already trust the CA
    region: str | None
    bucket_lookup: str | None
    proxy: str | None
    restic: ResticSpec
    every: timedelta
    keep: Keep
    before_destroy: Literal["optional", "required"]
    read_only: bool = False

    @property
    def s3_options(self) -> list[str]:
        """The configured S3 region and bucket lookup, as `NAME=VALUE` for restic's -o option."""
        options = {"s3.region": self.region, "s3.bucket-lookup": self.bucket_lookup}
        return [f"{name}={value}" for name, value in options.items() if value]

    @property
    def login_file(self) -> str:
        """The content of the credentials file for restic or ssh. Empty if none is needed."""
        if self.credentials is None:
            return ""
        text = self.credentials.get_secret_value()
        return s3_login(text) if self.store.startswith("s3:") else text


@dataclass(frozen=True, kw_only=True)
class ClusterSpec:
    """The desired cluster, as the configuration describes it.

    Its fields are the derived values and the sections that many modules need. Read any other key
    from `configuration`.
    """

    configuration: Configuration = field(repr=False)
    name: str
    release: ReleaseSpec
    members: Mapping[str, LibvirtMember | SshMember]
    hypervisors: Mapping[str, HypervisorSpec]
    image: ImageSpec | None
    machine: MachineSpec
    networks: Networks
    ports: Ports
    settings: Settings
    certificates: Certificates  # its `clients` also includes the names in `clients` below
    limits: Limits
    restored_cluster: str | None  # the ID of the cluster since it was restored from a snapshot
    clients: Mapping[str, ClientConfig] = field(default_factory=dict)
    root_tools: bool = False  # the tools certificates of the hosts have the common name root
    backup: BackupSpec | None = None
    adopt: str | None = None  # the ID of a cluster that this stack has not bootstrapped
    profile: Profile | None = None
    has_safe_defaults: bool = False  # authentication and compaction are on unless configured
    from_arguments: bool = False  # configured by component arguments, not by the stack file
    by_name: bool = False  # the stack may have several clusters, so files and commands name it

    @property
    def version(self) -> Version:
        """The release that every member runs."""
        return self.release.version

    @property
    def etcd_settings(self) -> Settings:
        """The effective etcd settings, with the profile and the default compaction applied."""
        settings = with_profile(self.profile, self.settings)
        if self.has_safe_defaults and not settings.auto_compaction:
            return copy_with(settings, auto_compaction=DEFAULT_COMPACTION)
        return settings

    @property
    def etcd_members(self) -> tuple[Member, ...]:
        """The etcd members, sorted by name."""
        return tuple(map(self.etcd_member, sorted(self.members)))

    def member_on_its_host(self, name: str) -> Member:
        """Return the member with the loopback address, as tools on its own host reach it."""
        return Member(name=name, address=LOOPBACK, ports=self.ports)

    def etcd_member(self, name: str) -> Member:
        """Return the etcd member with this name."""
        member = self.members[name]
        return Member(
            name=name,
            address=str(member.address),
            ports=self.ports,
            endpoint_name=member.endpoint_name or "",
        )

    def further_names(self, name: str) -> list[str]:
        """Return the additional names and addresses for the member's server certificate."""
        member = self.members[name]
        names = {*self.certificates.names, *member.names, member.endpoint_name}
        return sorted(filter(None, names))

    @property
    def vm_members(self) -> dict[str, LibvirtMember]:
        """The members on VMs, sorted by name."""
        members = sorted(self.members.items())
        return {name: one for name, one in members if isinstance(one, LibvirtMember)}

    @property
    def vm_image(self) -> ImageSpec:
        """The VM image. Only valid for a cluster that has VMs."""
        assert self.image is not None  # noqa: S101  VMs without an image are refused
        return self.image

    def memory_of(self, member: LibvirtMember) -> int:
        """Return the memory of this member's VM in MiB."""
        return member.memory or self.machine.memory

    @property
    def used_hypervisors(self) -> tuple[str, ...]:
        """The names of the hypervisors that run members, sorted."""
        return tuple(sorted({one.hypervisor for one in self.vm_members.values()}))

    def access_of(self, client: str) -> ClientAccess:
        """Return the permissions of a client. One without `access` can use all keys."""
        configured = self.clients[client].access if client in self.clients else None
        return configured or ClientAccess(all=True)

    @property
    def gateway_clients(self) -> tuple[str, ...]:
        """The clients that need etcd's gRPC gateway, sorted."""
        return tuple(sorted(name for name, client in self.clients.items() if client.gateway))

    @property
    def clients_with_hosts(self) -> dict[str, ClientConfig]:
        """The clients whose credentials `pulumi up` writes to their hosts, sorted by name."""
        return {name: client for name, client in sorted(self.clients.items()) if client.hosts}

    @property
    def clients_by_hand(self) -> list[str]:
        """The clients without `hosts`, whose certificates the user must copy manually.

        The built-in client admin is listed only if there is no other client, because its files are
        normally used in the project directory and not copied.
        """
        names = [name for name in self.certificates.clients if name != ADMIN] or [ADMIN]
        return [name for name in names if name not in self.clients_with_hosts]

    @property
    def kubernetes_client(self) -> str:
        """The first `kubeadm` client's name, or else `apiserver` if it exists, or else `admin`."""
        for name, client in self.clients.items():
            if client.kind == "kubeadm":
                return name
        return KUBERNETES_CLIENT if KUBERNETES_CLIENT in self.certificates.client_names else ADMIN
