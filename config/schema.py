"""The keys of Pulumi.<stack>.yaml, each with its type, default and description."""

from typing import Annotated, Literal

from pydantic import Field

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
from etcd_cluster.etcd.model import Strict
from etcd_cluster.etcd.settings import Settings

Consent = Literal[
    "even_size", "many_members", "large_quota", "small_memory", "no_backups", "one_hypervisor"
]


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
        RefusedIf("another program has the port"),
        Caution("Prometheus and health checks need the new ports.metrics"),
    ] = Field(default=2381, description="The port for metrics and health checks, without TLS.")


class Time(Strict):
    """Time servers of the hosts."""

    servers: tuple[ServerName, ...] = Field(
        default=(),
        description="NTP servers for chrony on every host, "
        "in addition to those that chrony already uses. "
        "If chrony is missing, it is installed with apt or dnf. "
        "If not set, chrony uses only its other servers. chrony is never uninstalled.",
        examples=[["ntp.example.org"]],
    )


class Configuration(Strict):
    """All keys of a stack."""

    name: Annotated[Label, Effect.FIXED] = Field(
        description="The name of the cluster.", examples=["production"]
    )
    release: ReleaseSource = Field(description="The release of etcd.")
    members: dict[str, DeclaredMember] = Field(
        description="The members, by name: one, three or five. "
        "An existing host can have any host name, such as `DB1` or `db1.example.org`. "
        f"For a VM, write {LABEL_FORM}.",
    )
    hypervisors: Hypervisors = Field(default={}, description="The hypervisors, by name.")
    image: Image | None = Field(
        default=None, description="The image of the VMs. Required for members of kind libvirt."
    )
    machine: MachineSpec = Field(default=MachineSpec(), description="The settings of the VMs.")
    ssh: Annotated[Ssh, Effect.RUNS] = Field(
        default=Ssh(),
        description="The SSH login to members of kind ssh, and to the hosts of clients.",
    )
    client_networks: Annotated[tuple[HostSubnet, ...], Effect.LIVE] = Field(
        default=(),
        description="The networks that can reach the client port, "
        "in addition to the hosts of the members. "
        "If not set, every address can reach it, but etcd always requires a client certificate.",
        examples=[["10.20.0.0/16"]],
    )
    metrics_networks: Annotated[tuple[HostSubnet, ...], Effect.LIVE] = Field(
        default=(),
        description="The networks that can reach the metrics port, which requires no certificate. "
        "If not set, no network can.",
        examples=[["10.20.9.0/24"]],
    )
    open_firewall: Annotated[
        bool,
        Effect.LIVE,
        Caution("firewalld and ufw lose their rules for etcd, and can block it", to="false"),
    ] = Field(
        default=False,
        description="If `true`, `pulumi up` keeps rules in firewalld and ufw that let members, "
        "clients and `metrics_networks` reach etcd ([firewall.md](firewall.md)). "
        "It changes no other rule, and `pulumi destroy` removes these.",
    )
    metrics_textfile: Annotated[Directory | None, Effect.LIVE] = Field(
        default=None,
        description="The directory on each host from which node_exporter reads metrics "
        "(`--collector.textfile.directory`). "
        "Every minute, the host writes a file there with what etcd itself does not report: "
        "backups, drills, certificates, alarms and changed files ([alerts.md](alerts.md)). "
        "A host without this directory writes nothing.",
        examples=["/var/lib/prometheus/node-exporter"],
    )
    on_leave: Annotated[Literal["keep_data", "delete_data"], Effect.RUNS] = Field(
        default="keep_data",
        description="What happens to the data on an existing host "
        "when its member is removed from the configuration, or when the stack is destroyed. "
        "`keep_data`: the data stay in /opt/etcd/data, in a directory with the date in its name. "
        "`delete_data`: the data are deleted. (For VMs, see `machine.protect_data`.)",
    )
    time: Annotated[Time, Effect.LIVE] = Field(
        default=Time(), description="Time servers of the hosts."
    )
    ports: PortsConfig = Field(default=PortsConfig(), description="The ports of every member.")
    settings: Annotated[Settings, Effect.RESTART] = Field(
        default=Settings(), description="The settings of etcd itself."
    )
    profile: Annotated[Profile | None, Effect.RESTART] = Field(
        default=None,
        description="The values of settings that `settings` does not have. "
        "`kubernetes`: those that Kubernetes needs ([kubernetes.md](kubernetes.md)). "
        "`etcd`: the defaults of `settings`. If not set, a new cluster has `kubernetes`.",
    )
    certificates: Certificates = Field(
        default=Certificates(),
        description="Certificates, their certificate authorities (CAs), and their lifetimes.",
    )
    clients: dict[ClientName, ClientConfig] = Field(
        default={},
        description="Clients by name. Each one gets its own certificate, "
        "in addition to those of `certificates.clients`.",
    )
    authentication: Annotated[
        bool | None,
        Effect.LIVE,
        Caution("only the configured clients can use keys from now on", to="true"),
    ] = Field(
        default=None,
        description="`true`: each client can use only the keys of its `access` "
        "([access.md](access.md)). `false`: every client can use all keys. "
        "If not set, `pulumi up` turns etcd's authentication neither on nor off, "
        "and a new cluster has it off.",
    )
    limits: Annotated[Limits, Effect.RUNS] = Field(
        default=Limits(), description="Time limits of an operation."
    )
    preflight: Annotated[PreflightConfig, Effect.RUNS] = Field(
        default=PreflightConfig(),
        description="The checks of hosts before anything is installed on them.",
    )
    pause_after: Annotated[int, Effect.RUNS] = Field(
        default=0,
        ge=0,
        description="A change that restarts members pauses after this number of members "
        "(less than half). "
        "To continue, raise or remove `pause_after` and run `pulumi up`. 0: no pause.",
    )
    probe: Annotated[bool, Effect.RUNS] = Field(
        default=True,
        description="If `true`, `pulumi preview` checks the running cluster and prints the plan, "
        "or why the change is refused. "
        "`pulumi up` then also repairs the cluster if the configuration did not change.",
    )
    promotion: Annotated[Promotion | None, Effect.RUNS] = Field(
        default=None,
        description="Changes of `release` and `settings` wait until another stack has run them, "
        "for example staging ([environments.md](environments.md)).",
    )
    backup: Annotated[BackupConfig | None, Effect.LIVE] = Field(
        default=None,
        description="Regular backups of the cluster into a store. "
        "If you remove this key, the next `pulumi up` removes its timers and files from the hosts. "
        "The backups in the store stay.",
    )
    defrag: Annotated[bool, Effect.LIVE] = Field(
        default=True,
        description="If `true`, the hosts defragment their members when that is worth it, "
        "one member at a time ([maintenance.md](maintenance.md)).",
    )
    restored_cluster: Annotated[str | None, Effect.RUNS] = Field(
        default=None,
        pattern="^[0-9a-f]{1,16}$",
        description="The ID of the cluster after you restored it from a snapshot. "
        "`pulumi up` refuses a cluster with another ID than before, "
        "and prints the line with this key. "
        "The line accepts only this one cluster, so it can stay.",
        examples=["cdf818194e3a8c32"],
    )
    adopt: Annotated[ClusterId | None, Effect.FIXED] = Field(
        default=None,
        description="The ID of a running cluster that this stack takes over, "
        "instead of bootstrapping one ([adoption.md](adoption.md)). "
        "`pulumi preview` prints the line. It adopts only this one cluster, so it can stay.",
        examples=["cdf818194e3a8c32"],
    )
    adopt_without: Annotated[tuple[Text, ...], Effect.RUNS] = Field(
        default=(),
        description="What the cluster to adopt offers, and no client needs: `gateway`, URLs, "
        "names in certificates, and options of etcd. The adoption is refused until each of them "
        "is kept or is in this list ([adoption.md](adoption.md#keep-or-give-up)).",
        examples=[["gateway", "http://127.0.0.1:2379"]],
    )
    adopted_certificates: Annotated[
        Literal["keep", "replace"],
        Effect.RESTART,
        Caution("clients with their former certificates are locked out", to="replace"),
    ] = Field(
        default="keep",
        description="`keep`: adopted members use the certificates that they had before. "
        "`replace`: each `pulumi up` does one phase, until they have only those of this stack. "
        "Give every client its new files first ([adoption.md](adoption.md)).",
    )
    allow: Annotated[tuple[Consent, ...], Effect.RUNS] = Field(
        default=(),
        description="Exceptions: each entry accepts what is an error or a warning otherwise.",
        examples=[["even_size"]],
    )
