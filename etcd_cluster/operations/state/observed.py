"""The observed state of a cluster: frozen, printable as JSON. It includes unreachable hosts."""

from functools import cached_property
from statistics import median_low

from pydantic import Field, computed_field

from etcd_cluster.operations.state.backups import BackupSummary, HostBackups, summarize_backups
from etcd_cluster.operations.state.desired import Record
from etcd_cluster.operations.state.restores import Origin, RestoreRecord


class Unit(Record):
    """The etcd unit as systemd reports it."""

    load: str = "not-found"
    active: str = "inactive"
    sub: str = "dead"
    result: str = "success"
    restarts: int = 0

    @property
    def started(self) -> bool:
        """Whether systemd keeps etcd running; also true while systemd waits before a restart after a crash."""
        return self.active in {"active", "activating", "reloading"}

    @property
    def has_failed(self) -> bool:
        """Whether etcd has ended by itself, and does not run now. systemd may start it again in a moment."""
        return self.sub.startswith("auto-restart") or self.active == "failed"

    def __str__(self) -> str:
        """In one line."""
        return f"unit {self.active}/{self.sub}, result {self.result}, {self.restarts} restarts"


EARLY = "certificate is not yet valid"  # text of openssl


class ServedCertificate(Record):
    """The certificate that one port of a member serves, and the one that it must serve."""

    port: str  # "client" or "peer"
    serial: str  # of the served certificate, hexadecimal; empty if the handshake failed
    wanted: str  # serial of the certificate in the file
    complaint: str = ""  # why a client rejects the served certificate

    @classmethod
    def read(cls, line: str) -> "ServedCertificate":
        """Parses one output line of the script."""
        port, serial, wanted, complaint = [*line.split(" ", 3), ""][:4]
        return cls(port=port, serial=serial.strip("-"), wanted=wanted, complaint=complaint)

    @property
    def is_wrong(self) -> bool:
        """Whether waiting does not help. It helps if the certificate is not yet valid: a clock is late."""
        return self.serial != "" and (
            self.complaint not in {"", EARLY} or self.serial != self.wanted
        )


def minor_version(version: str) -> str:
    """The minor version, such as 3.6 for 3.6.16; empty if the version is empty."""
    return ".".join(version.split(".")[:2])


class InitialSettings(Record):
    """The `initial-*` settings on a host."""

    state: str
    token: str
    cluster: str


class Identity(Record):
    """The IDs of a member, recorded when it was first healthy. They are hexadecimal, as etcdctl prints them."""

    cluster_id: str
    member_id: str
    token: str
    minor: str = (
        ""  # the minor version of its first start: etcd migrates its data to this version by itself
    )
    origin: Origin | None = Field(
        default=None, exclude_if=lambda known: known is None
    )  # of a restored cluster


class Entry(Record):
    """One entry of the member list. A member that never started has no name."""

    id: str
    name: str
    peer_url: str
    client_url: str  # empty before the first start
    learner: bool


class EndpointStatus(Record):
    """The output of `etcdctl endpoint status` for one member."""

    cluster_id: str
    member_id: str
    leader: str  # "0" if there is none
    term: int
    index: int
    applied: int
    version: str
    db_size: int
    db_used: int = 0  # bytes that a defragmentation keeps
    learner: bool
    storage: str = ""  # the version of its data; reported by 3.6 and later
    downgrade: str = ""  # the target of an enabled downgrade; reported by 3.6 and later
    errors: tuple[str, ...]  # alarms, a missing leader
    revision: int = 0  # of the keys

    @property
    def minor(self) -> str:
        """The running minor version."""
        return minor_version(self.version)


class ObservedHost(Record):
    """The observed state of one reachable host."""

    name: str
    unit: Unit
    journal: str  # its last lines, if the unit is not running
    installed: bool = True  # the host has a release of etcd
    missing: tuple[
        str, ...
    ] = ()  # what only `pulumi up` installs: directories of the desired revision, the user etcd
    current: (
        str | None
    )  # the revision for the next start; None also if its unit or one of its links is missing
    release: str | None = None  # the release of the current revision
    last_good: str | None = None  # the last good revision: the member was healthy with it
    last_good_release: str | None = None  # the release of the last good revision
    running: str | None  # the revision of the running process
    restart: str | None  # the restart digest of the running revision
    identity: Identity | None
    initial: InitialSettings | None
    data: bool  # the host has a write-ahead log
    unmounted: str = ""  # the mount point of the data, if nothing is mounted there
    has_wrong_owner: bool = (
        False  # the directory of its data or its keys does not belong to the user etcd
    )
    files: str  # digest of the files in etcd/firewall.py; empty if one is missing, or the firewall is not loaded
    peers: tuple[str, ...] = ()  # all members that these files name
    status: EndpointStatus | None  # None: etcd does not answer clients
    entries: (
        tuple[Entry, ...] | None
    )  # the member list; None: etcd has no quorum, which it needs to read the list
    complaint: str  # the error of etcdctl if one of these two is None
    served: tuple[
        ServedCertificate, ...
    ] = ()  # read only if its certificates are new, or etcd does not answer clients
    clock: float  # seconds since 1970
    disk_size: int  # bytes of the file system that holds the data
    disk_free: int
    snapshot_room: int | None = None  # free bytes for snapshots, which may be on another disk
    boot: str = ""  # an ID that changes with every boot
    defragmenting: bool = False
    defrag_problem: str = (
        ""  # why the timer did not defragment the member, although that was worth it
    )
    # None: the host makes no backups. No plan depends on them.
    backups: HostBackups | None = Field(default=None, exclude_if=lambda known: known is None)
    restore: RestoreRecord | None = Field(default=None, exclude_if=lambda known: known is None)

    @computed_field  # type: ignore[prop-decorator]
    @property
    def proved(self) -> str | None:
        """The key under which version 0.1.0 printed `last_good`."""
        return self.last_good

    @computed_field  # type: ignore[prop-decorator]
    @property
    def proved_release(self) -> str | None:
        """The key under which version 0.1.0 printed `last_good_release`."""
        return self.last_good_release

    @computed_field  # type: ignore[prop-decorator]
    @property
    def admission(self) -> str:
        """The key under which version 0.1.0 printed `files`."""
        return self.files

    @property
    def has_member_files(self) -> bool:
        """Whether the host has files of a member: data or an identity."""
        return self.data or self.identity is not None

    @property
    def is_bare(self) -> bool:
        """Whether the host has neither a release nor files of a member, as after a reinstallation."""
        return not (self.installed or self.has_member_files or self.unmounted or self.unit.started)

    @property
    def token(self) -> str | None:
        """The token of its cluster, from the identity, or from the initial settings if there is no identity yet."""
        source = self.identity or self.initial
        return source.token if source else None

    @property
    def is_leader(self) -> bool:
        """Whether the member reports itself as the leader."""
        return self.status is not None and self.status.leader == self.status.member_id


class Unreachable(Record):
    """One unreachable host, with the reason."""

    name: str
    reason: str
    refused: bool = False  # the host answers, but refuses the login


class Observation(Record):
    """The observed state of all hosts, read at the same time."""

    hosts: tuple[ObservedHost, ...]
    unreachable: tuple[Unreachable, ...] = ()
    failed: tuple[str, ...] = ()  # peer URLs of leaving members that do not answer

    @computed_field  # type: ignore[prop-decorator]
    @property
    def silent(self) -> tuple[Unreachable, ...]:
        """The key under which version 0.1.0 printed `unreachable`."""
        return self.unreachable

    def __getitem__(self, name: str) -> ObservedHost:
        """The host of that member; KeyError if it is unreachable."""
        return self.reached[name]

    def since(self, *hosts: ObservedHost) -> "Observation":
        """The same observation, with a newer state of these hosts."""
        known = {host.name: host for host in hosts}
        return self.model_copy(
            update={"hosts": tuple(known.get(host.name, host) for host in self.hosts)}
        )

    @cached_property
    def reached(self) -> dict[str, ObservedHost]:
        """The reachable hosts, by the name of their member."""
        return {host.name: host for host in self.hosts}

    @cached_property
    def why_unreachable(self) -> dict[str, str]:
        """Why the other hosts are unreachable, by the name of their member."""
        return {host.name: host.reason for host in self.unreachable}

    @property
    def clock(self) -> float:
        """Seconds since 1970, from the clocks of the hosts: one of them can be wrong."""
        return median_low(host.clock for host in self.hosts) if self.hosts else 0

    @property
    def backups(self) -> BackupSummary | None:
        """The newest backup and drill, and all warnings; None if no host makes backups."""
        return summarize_backups({host.name: host.backups for host in self.hosts}, self.clock)

    @property
    def unreachable_text(self) -> str:
        """The unreachable hosts and their reasons, in one line."""
        return "; ".join(f"{name}: {reason}" for name, reason in self.why_unreachable.items())

    def foreign(self, token_prefix: str, *known_clusters: str) -> tuple[str, ...]:
        """Hosts with the token of another stack, unless their cluster is one of those of this stack."""
        others = [
            host for host in self.hosts if host.token and not host.token.startswith(token_prefix)
        ]
        return tuple(
            host.name
            for host in others
            if not host.identity or host.identity.cluster_id not in known_clusters
        )

    @cached_property
    def entries(self) -> tuple[Entry, ...] | None:
        """The member list from the first host with quorum; None if no host has quorum."""
        return next((host.entries for host in self.hosts if host.entries is not None), None)

    @cached_property
    def cluster_ids(self) -> tuple[str, ...]:
        """The IDs of the clusters of all members, sorted. If a member does not answer, its recorded ID counts."""
        return tuple(
            sorted(
                {
                    member.cluster_id
                    for host in self.hosts
                    if (member := host.status or host.identity)
                }
            )
        )
