"""The keys of the configuration as typed arguments. docs/configuration.md describes each one.

These types are for editors and type checkers. The rules of config/ check the values.
"""

from collections.abc import Mapping, Sequence
from typing import Literal, NotRequired, Required, TypedDict

from pulumi import Input

from etcd_cluster.config.preflight import Check
from etcd_cluster.config.profile import Profile
from etcd_cluster.config.schema import Consent
from etcd_cluster.etcd.settings import CipherSuite

Size = str  # with its unit: "8GiB"
Duration = str  # with its unit: "30s", "12h" or "365d"
Delivery = Literal["pull", "push"]


class ReleaseArgs(TypedDict, total=False):
    """The release of etcd, with one of `directory`, `archive` and `url`."""

    version: Required[str]
    directory: str
    archive: str
    url: str
    sha256: str
    delivery: Delivery
    downgrade: Literal["3.5", "3.6"]


class _HopLoginArgs(TypedDict, total=False):
    port: int
    user: str
    key: str
    identity_file: str
    proxy_command: str


class JumpHopArgs(_HopLoginArgs):
    """A jump host before another one."""

    address: str
    host_key: str


class JumpArgs(_HopLoginArgs):
    """A host that SSH connections go through."""

    address: Input[str]
    host_key: Input[str]
    via: NotRequired[Sequence[JumpHopArgs]]


class SshMemberArgs(TypedDict, total=False):
    """A member on an existing host, or on a machine that another resource creates."""

    kind: Required[Literal["ssh"]]
    rebuild: int
    address: Required[Input[str]]
    ssh_address: Input[str]
    port: int
    user: str
    host_key: Required[Input[str]]
    former_host_key: str
    names: Sequence[str]
    endpoint_name: str
    machine_id: Input[str]
    key: str
    identity_file: str
    proxy_command: str
    jump: JumpArgs


class LibvirtMemberArgs(TypedDict):
    """A member on a VM that the cluster creates."""

    kind: Literal["libvirt"]
    hypervisor: str
    address: str
    mac: str
    rebuild: NotRequired[int]
    vcpus: NotRequired[int]
    memory: NotRequired[Size]
    names: NotRequired[Sequence[str]]
    endpoint_name: NotRequired[str]


class HypervisorArgs(TypedDict, total=False):
    """A libvirt host that runs VMs."""

    uri: Required[str]
    accelerator: Literal["kvm", "qemu"]
    pool: str
    network: str
    bridge: str
    subnet: Required[str]
    gateway: str
    nameservers: Sequence[str]


class ImageArgs(TypedDict, total=False):
    """The image of the VMs."""

    source: Required[str]
    sha256: str
    kernel: str
    kernel_sha256: str
    initrd: str
    initrd_sha256: str
    cmdline: str


class MachineArgs(TypedDict, total=False):
    """The settings of every VM."""

    vcpus: int
    memory: Size
    root_disk: Size
    data_disk: Size
    protect_data: bool
    user: str


class SshArgs(TypedDict, total=False):
    """The login to members of kind ssh."""

    private_key: Input[str]
    private_keys: Mapping[str, Input[str]]
    identity_file: str
    agent: str
    sudo_password: Input[str]
    sudo_passwords: Mapping[str, Input[str]]
    proxy_command: str
    jump: JumpArgs


class TimeArgs(TypedDict, total=False):
    """The time servers of the hosts."""

    servers: Sequence[str]


class PortsArgs(TypedDict, total=False):
    """The ports of every member."""

    client: int
    peer: int
    metrics: int


class PeriodicCompactionArgs(TypedDict):
    """etcd removes old revisions by age."""

    mode: Literal["periodic"]
    retention: Duration


class RevisionCompactionArgs(TypedDict):
    """etcd keeps a number of the newest revisions."""

    mode: Literal["revision"]
    retention: int


class SettingsArgs(TypedDict, total=False):
    """The settings of etcd itself."""

    heartbeat_interval: Duration
    election_timeout: Duration
    quota: Size
    snapshot_count: int
    max_wals: int
    auto_compaction: PeriodicCompactionArgs | RevisionCompactionArgs
    max_request_bytes: Size
    max_txn_ops: int
    max_concurrent_streams: int
    initial_corrupt_check: bool
    compact_hash_check: bool
    compact_hash_check_time: Duration
    corrupt_check_time: Duration
    stop_grpc_service_on_defrag: bool
    watch_progress_notify_interval: Duration
    warning_apply_duration: Duration
    log_level: Literal["debug", "info", "warn", "error"]
    metrics: Literal["basic", "extensive"]
    metrics_listen: Literal["loopback", "member"]
    tls_min_version: Literal["TLS1.2", "TLS1.3"]
    cipher_suites: Sequence[CipherSuite]


class LeafArgs(TypedDict, total=False):
    """The certificates of members and clients."""

    validity: Duration
    renew: Duration


class AuthorityArgs(LeafArgs, total=False):
    """The certificate authorities."""

    generation: int
    revoke_former: Literal["now"]
    company_folder: str


class CertificatesArgs(TypedDict, total=False):
    """Certificates, their authorities, and their lifetimes."""

    authority: AuthorityArgs
    leaf: LeafArgs
    clients: Sequence[str]
    names: Sequence[str]
    copied: Mapping[str, str]


class ClientAccessArgs(TypedDict, total=False):
    """What a client may do."""

    all: bool
    read: Sequence[str]
    write: Sequence[str]


class ClientHostArgs(TypedDict, total=False):
    """A host of a client. Without keys, it is the host of the member with its name."""

    address: Input[str]
    port: int
    user: str
    host_key: Input[str]
    key: str
    identity_file: str
    proxy_command: str
    jump: JumpArgs


class ClientArgs(TypedDict, total=False):
    """A client of etcd."""

    kind: Literal["plain", "kubeadm"]
    access: Literal["all"] | ClientAccessArgs
    gateway: bool
    password: Input[str]
    hosts: Mapping[str, ClientHostArgs]
    directory: str
    owner: str
    reload: str
    check: str
    timeout: Duration
    switch_to: str


class LimitsArgs(TypedDict, total=False):
    """The time limits of an operation."""

    connect: Duration
    observe: Duration
    boot: Duration
    bootstrap: Duration
    step: Duration
    whole: Duration
    quiet: Duration


class PreflightArgs(TypedDict, total=False):
    """The checks of hosts."""

    skip: Sequence[Check]


PromotionArgs = TypedDict(
    "PromotionArgs",
    {"from": Required[str], "healthy_for": Duration, "except": Sequence[str], "override": str},
    total=False,
)


class ResticArgs(TypedDict, total=False):
    """The source of restic, with one of `archive` and `url`."""

    archive: str
    url: str
    sha256: str
    delivery: Delivery


class KeepArgs(TypedDict, total=False):
    """Which backups stay in the store."""

    last: int
    within: Duration


class BackupArgs(TypedDict, total=False):
    """Regular backups into a store."""

    store: Required[str]
    credentials: Input[str]
    password: Input[str]
    host_key: Input[str]
    ca: str
    region: str
    bucket_lookup: Literal["auto", "dns", "path"]
    proxy: str
    restic: Required[ResticArgs]
    every: Duration
    keep: KeepArgs
    read_only: bool
    before_destroy: Literal["optional", "required"]


MemberArgs = SshMemberArgs | LibvirtMemberArgs


class OptionalArgs(TypedDict, total=False):
    """The keys that every cluster can leave out."""

    name: str
    hypervisors: Mapping[str, HypervisorArgs]
    image: ImageArgs | None
    machine: MachineArgs
    ssh: SshArgs
    client_networks: Sequence[str]
    metrics_networks: Sequence[str]
    open_firewall: bool
    metrics_textfile: str | None
    on_leave: Literal["keep_data", "delete_data"]
    time: TimeArgs
    ports: PortsArgs
    settings: SettingsArgs
    profile: Profile | None
    certificates: CertificatesArgs
    clients: Mapping[str, ClientArgs]
    authentication: bool | None
    limits: LimitsArgs
    preflight: PreflightArgs
    pause_after: int
    probe: bool
    promotion: PromotionArgs | None
    backup: BackupArgs | None
    defrag: bool
    restored_cluster: str | None
    adopt: str | None
    adopted_certificates: Literal["keep", "replace"]
    allow: Sequence[Consent]


class ClusterArgs(OptionalArgs):
    """The arguments of `Cluster`."""

    release: ReleaseArgs
    members: Mapping[str, MemberArgs]


class EtcdClusterArgs(OptionalArgs, total=False):
    """The arguments of `EtcdCluster`: none, or all that the cluster needs."""

    release: ReleaseArgs
    members: Mapping[str, MemberArgs]
