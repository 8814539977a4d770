"""The schema of Pulumi.<stack>.yaml: every key with its type, default and description."""

from typing import Annotated, Literal

from pydantic import AfterValidator, Field

from etcd_cluster.common.config_model import EmptyIsNotUnset, Malformed, Strict
from etcd_cluster.config.addresses import Subnet
from etcd_cluster.config.adoption import ClusterId
from etcd_cluster.config.backup import BackupConfig
from etcd_cluster.config.certificates import Certificates
from etcd_cluster.config.clients import ClientConfig
from etcd_cluster.config.hosts import DeclaredMember, Hypervisors, Image, MachineSpec
from etcd_cluster.config.limits import Limits
from etcd_cluster.config.logins import Ssh
from etcd_cluster.config.preflight import PreflightConfig
from etcd_cluster.config.profile import Profile
from etcd_cluster.config.promotion import Promotion
from etcd_cluster.config.release import ReleaseSource
from etcd_cluster.config.types import (
    LABEL_FORM,
    ClientName,
    Directory,
    HostSubnet,
    Label,
    Port,
    ServerName,
    Text,
)
from etcd_cluster.etcd.effects import Caution, Effect, RefusedIf
from etcd_cluster.etcd.settings import Settings

Consent = Literal[
    "even_size", "many_members", "large_quota", "small_memory", "no_backups", "one_hypervisor"
]


def require_networks(networks: tuple[Subnet, ...]) -> tuple[Subnet, ...]:
    """Return the networks, or raise Malformed if there are none, which can mean nobody or all."""
    if not networks:
        raise Malformed(
            "is empty, which can mean no address or every address",
            "write [127.0.0.1/32] to admit only the members' hosts, "
            "or remove this key to admit every address",
        )
    return networks


class PortsConfig(Strict):
    """The ports of every member."""

    client: Annotated[Port, Effect.FIXED] = Field(
        default=2379, description="The port for clients, with TLS."
    )
    peer: Annotated[Port, Effect.FIXED] = Field(
        default=2380, description="The port for other members, with TLS."
    )
    metrics: Annotated[
        Port,
        Effect.RESTART,
        RefusedIf("another process uses the port"),
        Caution("Prometheus and health checks need the new ports.metrics"),
    ] = Field(default=2381, description="The port for metrics and health checks, without TLS.")


class Time(Strict):
    """The time servers of the hosts."""

    servers: tuple[ServerName, ...] = Field(
        default=(),
        description="NTP servers for chrony on every host, in addition to those that chrony "
        "already uses. If chrony is missing, it is installed with apt or dnf. If not set, chrony "
        "uses only its existing servers. chrony is never uninstalled.",
        examples=[["ntp.example.org"]],
    )


class Configuration(Strict):
    """All configuration keys of a stack."""

    name: Annotated[Label, Effect.FIXED] = Field(
        description="The name of the cluster.", examples=["production"]
    )
    release: ReleaseSource = Field(description="The release of etcd.")
    members: dict[str, DeclaredMember] = Field(
        description="The members, by name: one, three or five in most clusters, or seven. Any "
        "other number requires an entry in `allow`. An existing host can have any host name, such "
        f"as `DB1` or `db1.example.org`. For a VM, use {LABEL_FORM}.",
    )
    hypervisors: Hypervisors = Field(default={}, description="The hypervisors, by name.")
    image: Image | None = Field(
        default=None, description="The image of the VMs. Required for members of kind libvirt."
    )
    machine: MachineSpec = Field(default=MachineSpec(), description="The settings of the VMs.")
    ssh: Annotated[Ssh, Effect.RUNS] = Field(
        default=Ssh(),
        description="The SSH settings for members of kind ssh and for client hosts.",
    )
    client_networks: Annotated[
        tuple[HostSubnet, ...], AfterValidator(require_networks), EmptyIsNotUnset(), Effect.LIVE
    ] = Field(
        default=(),
        description="The networks that may reach the client port, in addition to the members' "
        "hosts. If not set, any address can reach it. `[127.0.0.1/32]` admits only the "
        "members' hosts, and an empty list is an error. etcd always requires a client "
        "certificate.",
        examples=[["10.20.0.0/16"]],
    )
    metrics_networks: Annotated[tuple[HostSubnet, ...], Effect.LIVE] = Field(
        default=(),
        description="The networks that may reach the metrics port, which requires no certificate. "
        "If not set, no network can reach it.",
        examples=[["10.20.9.0/24"]],
    )
    open_firewall: Annotated[
        bool,
        Effect.LIVE,
        Caution("the rules for etcd in firewalld and ufw are no longer updated", to="false"),
    ] = Field(
        default=False,
        description="If `true`, `pulumi up` maintains rules in firewalld and ufw that let "
        "members, clients and `metrics_networks` reach etcd ([firewall.md](firewall.md)). It "
        "changes no other rules, and `pulumi destroy` removes the ones that it added.",
    )
    metrics_textfile: Annotated[Directory | None, Effect.LIVE] = Field(
        default=None,
        description="The directory on each host from which node_exporter reads metrics "
        "(`--collector.textfile.directory`). Every minute, the host writes a file there with "
        "metrics that etcd itself does not report: backups, drills, certificates, alarms and "
        "changed files ([alerts.md](alerts.md)). If the directory does not exist on a host, "
        "nothing is written.",
        examples=["/var/lib/prometheus/node-exporter"],
    )
    on_leave: Annotated[Literal["keep_data", "delete_data"], Effect.RUNS] = Field(
        default="keep_data",
        description="What happens to the data on an existing host when its member is removed from "
        "the configuration, or when the stack is destroyed. `keep_data`: the data is kept in "
        "/opt/etcd/data, in a directory with the date in its name. `delete_data`: the data is "
        "deleted. For VMs, see `machine.protect_data`.",
    )
    time: Annotated[Time, Effect.LIVE] = Field(
        default=Time(), description="The time servers of the hosts."
    )
    ports: PortsConfig = Field(default=PortsConfig(), description="The ports of every member.")
    settings: Annotated[Settings, Effect.RESTART] = Field(
        default=Settings(), description="The settings of etcd itself."
    )
    profile: Annotated[Profile | None, Effect.RESTART] = Field(
        default=None,
        description="A preset for the etcd settings that are not set in `settings`. `kubernetes`: "
        "the values that Kubernetes needs ([kubernetes.md](kubernetes.md)). `etcd`: the defaults "
        "listed under `settings`. If not set, a new cluster uses `kubernetes`.",
    )
    certificates: Certificates = Field(
        default=Certificates(),
        description="Certificates, their certificate authorities (CAs), and their lifetimes.",
    )
    clients: dict[ClientName, ClientConfig] = Field(
        default={},
        description="The clients, by name. Each gets its own certificate, in addition to the "
        "clients in `certificates.clients`.",
    )
    authentication: Annotated[
        bool | None,
        Effect.LIVE,
        Caution("only the configured clients can use keys from now on", to="true"),
    ] = Field(
        default=None,
        description="`true`: each client can use only the etcd keys that its `access` grants "
        "([access.md](access.md)). `false`: every client can use all keys. If not set, it "
        "is `true` in a new cluster. In an adopted cluster, or one created before version 0.11.0, "
        "etcd's authentication stays as it is. Turning it on restarts the members.",
    )
    limits: Annotated[Limits, Effect.RUNS] = Field(
        default=Limits(), description="The timeouts of an operation."
    )
    preflight: Annotated[PreflightConfig, Effect.RUNS] = Field(
        default=PreflightConfig(),
        description="The checks that run on hosts before anything is installed.",
    )
    pause_after: Annotated[int, Effect.RUNS] = Field(
        default=0,
        ge=0,
        description="The number of members after which a rolling restart pauses. It must be less "
        "than half of the members, and 0 means no pause. To continue, increase or remove "
        "`pause_after` and run `pulumi up`.",
    )
    probe: Annotated[bool, Effect.RUNS] = Field(
        default=True,
        description="If `true`, `pulumi preview` inspects the running cluster and prints the "
        "plan, or the reason why the change is refused. `pulumi up` then also repairs the cluster "
        "even if the configuration has not changed.",
    )
    promotion: Annotated[Promotion | None, Effect.RUNS] = Field(
        default=None,
        description="Holds back changes to `release` and `settings` until another stack, such as "
        "staging, has run them ([environments.md](environments.md)).",
    )
    backup: Annotated[BackupConfig | None, Effect.LIVE] = Field(
        default=None,
        description="Scheduled backups of the cluster to a backup store. If you remove this key, "
        "the next `pulumi up` removes the backup timers and files from the hosts. Existing "
        "backups are kept in the store.",
    )
    defrag: Annotated[bool, Effect.LIVE] = Field(
        default=True,
        description="If `true`, the hosts defragment their members when it frees enough space, "
        "one member at a time ([maintenance.md](maintenance.md)).",
    )
    restored_cluster: Annotated[str | None, Effect.RUNS] = Field(
        default=None,
        pattern="^[0-9a-f]{1,16}$",
        description="The ID of the cluster after you restored it from a snapshot. `pulumi up` "
        "refuses a cluster whose ID has changed, and prints the line to add. The line accepts "
        "only that cluster, so you can leave it in place.",
        examples=["cdf818194e3a8c32"],
    )
    adopt: Annotated[ClusterId | None, Effect.FIXED] = Field(
        default=None,
        description="The ID of a running cluster that this stack takes over instead of "
        "bootstrapping a new one ([adoption.md](adoption.md)). `pulumi preview` prints the line "
        "to add. It adopts only that cluster, so you can leave it in place.",
        examples=["cdf818194e3a8c32"],
    )
    adopt_without: Annotated[tuple[Text, ...], Effect.RUNS] = Field(
        default=(),
        description="The features of the existing cluster that no client needs and that the "
        "adoption may drop: `gateway`, URLs, names in certificates, and etcd options. The "
        "adoption is refused until each feature is either kept in the configuration or listed "
        "here ([adoption.md](adoption.md#keep-or-give-up)).",
        examples=[["gateway", "http://127.0.0.1:2379"]],
    )
    adopted_certificates: Annotated[
        Literal["keep", "replace"],
        Effect.RESTART,
        Caution("clients with their former certificates are locked out", to="replace"),
    ] = Field(
        default="keep",
        description="`keep`: adopted members continue to use their existing certificates. "
        "`replace`: each `pulumi up` runs one phase of the replacement, until the members use "
        "only this stack's certificates. Give every client its new files first "
        "([adoption.md](adoption.md)).",
    )
    allow: Annotated[tuple[Consent, ...], Effect.RUNS] = Field(
        default=(),
        description="The risks that you accept. Each entry permits something that would otherwise "
        "be an error or a warning.",
        examples=[["even_size"]],
    )
