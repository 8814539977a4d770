"""The observed state of a cluster: frozen, printable as JSON. It includes unreachable hosts."""

from collections.abc import Collection, Mapping
from functools import cached_property
from operator import not_
from statistics import median_low
from typing import Literal

from pydantic import Field, computed_field

from etcd_cluster.advice.errors import NO_ACCESS, SLOW_HOST
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.names import group_by_text
from etcd_cluster.common.record import Record
from etcd_cluster.etcd.versions import minor_version
from etcd_cluster.state.accounts import ObservedAccounts
from etcd_cluster.state.adoption.former_etcd import ADOPTED, FormerEtcd, Takeover
from etcd_cluster.state.backups.reports import BackupSummary, HostBackups, summarize_backups
from etcd_cluster.state.backups.store import ObservedStore, judged_at_store
from etcd_cluster.state.client_hosts.hosts import ObservedClientHost
from etcd_cluster.state.desired import FileSet
from etcd_cluster.state.inspection import Inspection, Probe
from etcd_cluster.state.restores import Origin, RestoreRecord
from etcd_cluster.state.vms import VmState

NOT_YET_VALID = "certificate is not yet valid"  # text of openssl
FEW_INODES = 10_000
Vote = Literal["votes", "down", "unknown"]  # state/votes.py decides it


def _is_none(value: object) -> bool:
    return value is None


class Unit(Record):
    """The etcd unit as systemd reports it."""

    load: str = "not-found"
    active: str = "inactive"
    sub: str = "dead"
    result: str = "success"
    restarts: int = 0
    has_job: bool = Field(default=False, exclude=True)  # systemd is starting or stopping the unit
    busy_units: tuple[str, ...] = Field(default=(), exclude=True)  # then: those with a running job

    @property
    def is_started(self) -> bool:
        """Whether systemd keeps etcd running; also while it waits to start or restart etcd."""
        return self.active in {"active", "activating", "reloading"} or self.is_queued

    @property
    def is_queued(self) -> bool:
        """Whether the start of etcd waits for other units, such as a mount."""
        return self.has_job and self.active == "inactive"

    @property
    def is_running(self) -> bool:
        """Whether etcd has finished its start, and has not exited since."""
        return self.sub == "running"

    @property
    def has_failed(self) -> bool:
        """Whether etcd exited on its own. systemd may be about to restart it."""
        return self.sub.startswith("auto-restart") or self.active == "failed"

    @property
    def has_crashed(self) -> bool:
        """Whether etcd exited on its own, even if systemd has restarted it since."""
        return self.has_failed or self.restarts > 0

    def __str__(self) -> str:
        """Format the unit's state on one line."""
        return f"unit {self.active}/{self.sub}, result {self.result}, {self.restarts} restarts"


class ServedCertificate(Record):
    """The certificate that one port of a member serves, and the one that it must serve."""

    port: str  # "client" or "peer"
    serial: str  # of the served certificate, hexadecimal; empty if the handshake failed
    wanted: str  # serial of the certificate in the file
    complaint: str = ""  # why a client rejects the served certificate

    @classmethod
    def read(cls, line: str) -> ServedCertificate:
        """Parse a line "PORT SERIAL WANTED [COMPLAINT]" from observe.sh."""
        port, serial, wanted, *complaint = line.split(" ", 3)
        return cls(port=port, serial=serial.strip("-"), wanted=wanted, complaint="".join(complaint))

    @property
    def is_wrong(self) -> bool:
        """Whether the port serves another or an invalid certificate. "Not yet valid" is ignored."""
        if not self.serial:
            return False
        return self.serial != self.wanted or self.complaint not in {"", NOT_YET_VALID}


class InitialSettings(Record):
    """The `initial-*` settings on a host."""

    state: str
    token: str
    cluster: str


class Identity(Record):
    """The IDs of a member, recorded when it was first healthy.

    They are hexadecimal, as etcdctl prints them.
    """

    cluster_id: str
    member_id: str
    token: str
    minor: str = ""  # version at its first start: etcd migrates its data to it automatically
    origin: Origin | None = Field(default=None, exclude_if=_is_none)  # of a restored cluster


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
    revision: int = 0  # the key-value store's revision

    @property
    def minor(self) -> str:
        """The running minor version."""
        return minor_version(self.version)


class ObservedHost(Record):
    """The observed state of one reachable host."""

    name: str
    unit: Unit
    journal: str  # its last lines, if etcd is not running, does not answer or has no quorum

    installed: bool = True  # the host has a release of etcd
    # What only `pulumi up` installs: directories of the desired file set, the user etcd.
    missing: tuple[str, ...] = ()
    # The file set for the next start. None also if its unit or one of its links is missing.
    current: str | None
    release: str | None = None  # the release of the current file set
    settings: str = Field(default="", exclude=True)  # its settings
    credentials: str = Field(default="", exclude=True)  # its certificates
    trust: str = Field(default="", exclude=True)  # the digest of its trust bundles
    current_restart: str = Field(default="", exclude=True)  # and its restart digest
    last_good: str | None = None  # the last good file set: the member was healthy with it
    last_good_release: str | None = None  # the release of the last good file set
    # The host's other pairs of release and settings, the latest first. Read only after a crash.
    earlier: tuple[tuple[str, str], ...] = Field(default=(), exclude=True)
    running: str | None  # the file set of the running process
    restart: str | None  # the restart digest of the running file set

    identity: Identity | None
    initial: InitialSettings | None
    data: bool  # the host has a write-ahead log
    database_file: int = Field(default=0, exclude=True)  # bytes. Read only while etcd is down
    archives: tuple[str, ...] = Field(default=(), exclude=True)  # data from before it last left
    rebuild: str = Field(default="", exclude_if=not_)  # the mark of state/rebuilds.py
    # The members that must restart, because they may serve a watch of a client that lost access.
    restarts_due: tuple[str, ...] = Field(default=(), exclude_if=not_)
    unmounted: str = ""  # the mount point of the data, if nothing is mounted there
    # A directory that etcd or its start needs, and that is read-only. /opt/etcd, if both are.
    read_only: str = Field(default="", exclude=True)
    noexec: str = Field(default="", exclude=True)  # the mount point of its release, if so mounted
    reset_directory: str = ""  # a directory with the data that `kubeadm reset` empties
    has_wrong_owner: bool = False  # the etcd user does not own all of its data and private keys
    wrong_owner_of: str = Field(default="", exclude=True)  # the first such path
    lacks_user: bool = Field(default=False, exclude=True)  # kept if a preview clears `missing`
    runs_as_other: bool = Field(default=False, exclude=True)  # the etcd user's ID has changed
    disabled: tuple[str, ...] = Field(default=(), exclude_if=not_)  # our units that are not enabled
    # The files that enable force-new-cluster for the next start.
    forcing_files: tuple[str, ...] = Field(default=(), exclude_if=not_)

    # Digest of the files in etcd/firewall.py. Empty if one is missing or the rules are not loaded.
    files: str
    peers: tuple[str, ...] = ()  # all members that the last update of the firewall has named
    peer_addresses: tuple[str, ...] = Field(default=(), exclude=True)  # their addresses then

    status: EndpointStatus | None  # None: etcd does not answer clients
    # The member list. None: etcd has no quorum, which it needs to read the list.
    entries: tuple[Entry, ...] | None
    complaint: str  # the error of etcdctl if one of these two is None
    # The peer URLs of voters that never started. Read only if etcd has no quorum.
    unstarted_voters: tuple[str, ...] = Field(default=(), exclude_if=not_)
    # Read only if its certificates are new, or etcd does not answer clients.
    served: tuple[ServedCertificate, ...] = ()
    # Which of "server", "peer" and "CA" have expired. Read only if etcd does not answer clients.
    expired: tuple[str, ...] = Field(default=(), exclude=True)
    # The DNS names in its current server certificate, in lower case.
    names: tuple[str, ...] = Field(default=(), exclude=True)
    # The IP addresses of the host. Read only if its etcd.yml does not have that of the member.
    addresses: tuple[str, ...] = Field(default=(), exclude=True)

    clock: float  # seconds since 1970
    disk_size: int  # bytes of the file system that holds the data
    disk_free: int
    inodes: int = Field(default=0, exclude=True)  # 0: that file system has no fixed number
    free_inodes: int = Field(default=0, exclude=True)
    snapshot_room: int | None = None  # free bytes for snapshots, which may be on another disk
    boot: str = ""  # an ID that changes with every boot
    # The process exists, but the kernel does not run it. systemd still reports a started unit.
    frozen: bool = Field(default=False, exclude_if=not_)
    defragmenting: bool = False
    defrag_problem: str = ""  # why the timer did not defragment the member when that was due

    # None: the host makes no backups. No plan depends on them.
    backups: HostBackups | None = Field(default=None, exclude_if=_is_none)
    restore: RestoreRecord | None = Field(default=None, exclude_if=_is_none)

    # An etcd that no stack has started has the peer port.
    has_other_etcd: bool = Field(default=False, exclude_if=lambda has: not has)
    # That etcd, or the one of another stack that this stack adopts.
    former: FormerEtcd | None = Field(default=None, exclude_if=_is_none)
    takeover: Takeover | None = Field(default=None, exclude_if=_is_none)

    @computed_field  # type: ignore[prop-decorator]
    @property
    def proved(self) -> str | None:
        """An alias of `last_good`, kept because version 0.1.0 printed this key."""
        return self.last_good

    @computed_field  # type: ignore[prop-decorator]
    @property
    def proved_release(self) -> str | None:
        """An alias of `last_good_release`, kept because version 0.1.0 printed this key."""
        return self.last_good_release

    @computed_field  # type: ignore[prop-decorator]
    @property
    def admission(self) -> str:
        """An alias of `files`, kept because version 0.1.0 printed this key."""
        return self.files

    @property
    def file_set(self) -> FileSet:
        """The parts of the current file set."""
        return FileSet(
            release=self.release or "",
            settings=self.settings,
            credentials=self.credentials,
            restart=self.current_restart,
        )

    @property
    def has_member_files(self) -> bool:
        """Whether the host has etcd data or a recorded member ID."""
        return self.data or self.identity is not None

    @property
    def fails_for_its_owner(self) -> bool:
        """Whether etcd has failed, and the etcd user does not own all its data and private keys."""
        return self.has_wrong_owner and self.unit.has_failed

    @property
    def runs_without_answer(self) -> bool:
        """Whether etcd runs, and does not answer clients although it is neither busy nor frozen."""
        return self.unit.is_running and not (self.status or self.defragmenting or self.frozen)

    @property
    def is_failing(self) -> bool:
        """Whether etcd has exited on its own, or runs without answering clients."""
        return self.unit.has_failed or self.runs_without_answer

    @property
    def lacks_inodes(self) -> bool:
        """Whether the file system that holds the data has few inodes left."""
        return self.free_inodes < min(self.inodes / 10, FEW_INODES)

    @property
    def is_empty(self) -> bool:
        """Whether the host has no files of a member, also not on an unmounted disk."""
        return not (self.has_member_files or self.unmounted or self.unit.is_started)

    @property
    def is_bare(self) -> bool:
        """Whether the host has no release and no files of a member, as after a reinstallation."""
        return self.is_empty and not self.installed

    @property
    def has_quorum(self) -> bool:
        """Whether the member could read the member list, which needs quorum."""
        return self.entries is not None

    @property
    def is_leader(self) -> bool:
        """Whether the member reports itself as the leader."""
        return self.status is not None and self.status.leader == self.status.member_id

    @property
    def has_begun_restore(self) -> bool:
        """Whether etcd was stopped for a snapshot restore that is not finished or aborted yet."""
        return self.restore is not None and self.restore.begun

    @property
    def token(self) -> str | None:
        """The etcd cluster token recorded on the host, or else the one in its etcd settings."""
        source = self.identity or self.initial
        return source.token if source else None

    @property
    def restore_token(self) -> str | None:
        """The new cluster token if a snapshot restore is in progress on this host."""
        return self.restore.token if self.restore and self.restore.begun else None

    @property
    def origin(self) -> Origin | None:
        """The snapshot and previous cluster IDs, if the member's cluster was restored."""
        return self.identity.origin if self.identity else None

    def is_revert(self, file_set: FileSet) -> bool:
        """Return whether the host has had this release and these settings before its crash."""
        return (file_set.release, file_set.settings) in self.earlier


class Unreachable(Record):
    """One unreachable host, with the reason."""

    name: str
    reason: str
    refused: bool = False  # the host answers, but rejects the SSH login
    # A shortened timeout expired. The host may answer within its configured limits.
    slow: bool = Field(default=False, exclude_if=not_)
    has_login: bool = Field(default=False, exclude=True)  # but the script exceeded its time limit
    has_run_script: bool = Field(default=False, exclude=True)  # the script failed or printed junk
    # The host answers with another key than the pinned one: it may be reinstalled.
    has_other_host_key: bool = Field(default=False, exclude=True)
    host_of: str = Field(default="", exclude=True)  # the other member whose host has answered
    vm: VmState | None = Field(default=None, exclude=True)  # None: no VM, or libvirt was not read
    closes_connections: bool = Field(default=False, exclude=True)  # before the login
    # Only observe/votes.py sets these two. No health check asks for them.
    has_open_port: bool = Field(default=False, exclude=True)  # etcd accepts connections
    vote: Vote = Field(default="unknown", exclude_if=lambda vote: vote == "unknown")

    @property
    def has_answered(self) -> bool:
        """Whether the member's own host has answered, although it could not be read."""
        return self.refused or self.has_login or self.has_run_script or self.closes_connections

    @property
    def etcd_answers(self) -> bool:
        """Whether the member answers on a port of etcd. No advice may give it up."""
        return self.has_open_port and self.vote != "down"

    @property
    def may_be_running(self) -> bool:
        """Whether the member is not known to be down, and its host is not switched off either."""
        return self.vote != "down" and (self.has_open_port or self.has_answered)

    @property
    def problem(self) -> str:
        """A short description of why the host could not be read."""
        if self.host_of:
            return "another host answers"
        if self.has_login:
            return SLOW_HOST
        if self.refused or self.closes_connections:
            return NO_ACCESS
        return "the host cannot be checked" if self.has_run_script else "the host is unreachable"


class BrokenLink(Record):
    """The host of one running member cannot connect to a port of another one."""

    source: str
    target: str
    port: int
    # The addresses that belong to no member, from which connections have arrived at that port.
    strangers: tuple[str, ...] = Field(default=(), exclude=True)


class Observation(Record):
    """The observed state of all hosts, read at the same time."""

    hosts: tuple[ObservedHost, ...]
    unreachable: tuple[Unreachable, ...] = ()
    failed: tuple[str, ...] = ()  # peer URLs of leaving members that do not answer
    # None: etcd was not asked. It logs each such request, so health checks skip it.
    authentication: ObservedAccounts | None = Field(default=None, exclude_if=_is_none)
    # None: not read. No health check waits for a client.
    client_hosts: tuple[ObservedClientHost, ...] | None = Field(default=None, exclude_if=not_)
    # None: not tested. No health check judges the links.
    broken_links: tuple[BrokenLink, ...] | None = Field(default=None, exclude_if=not_)
    links_worked_at: float | None = Field(default=None, exclude=True)  # by `Hosts.clock`
    # The hosts of `Desired.departed`. No health check reads them either.
    departed: Observation | None = Field(default=None, exclude_if=_is_none)
    store: ObservedStore | None = Field(default=None, exclude=True)  # only `status` opens it
    # Only for the findings: observe/findings.py reads them.
    inspections: Mapping[str, Inspection] = Field(default={}, exclude=True)
    closed_ports: tuple[BrokenLink, ...] = Field(default=(), exclude=True)  # for clients
    rejected: tuple[str, ...] = Field(default=(), exclude=True)  # clients, with the reason
    # For each probe, the hosts on which it could not run, with the reason.
    failed_probes: Mapping[Probe, Mapping[str, str]] = Field(default={}, exclude=True)

    @computed_field  # type: ignore[prop-decorator]
    @property
    def silent(self) -> tuple[Unreachable, ...]:
        """An alias of `unreachable`, kept because version 0.1.0 printed this key."""
        return self.unreachable

    def __getitem__(self, name: str) -> ObservedHost:
        """Return the member's host. Raise KeyError if it is unreachable."""
        return self.reached[name]

    def with_hosts(self, *newer: ObservedHost) -> Observation:
        """Return a copy in which `newer` replaces the hosts with the same names."""
        newer_by_name = {host.name: host for host in newer}
        hosts = tuple(newer_by_name.get(host.name, host) for host in self.hosts)
        return copy_with(self, hosts=hosts)

    def with_failures(self, probe: Probe, reasons: Mapping[str, str]) -> Observation:
        """Return a copy in which `reasons`, by host, say why the check `probe` could not run."""
        failed = {**self.failed_probes, probe: reasons}
        return copy_with(self, failed_probes={one: why for one, why in failed.items() if why})

    def without_inspections(self, names: Collection[str]) -> Observation:
        """Return a copy without the inspections of these hosts."""
        others = {name: one for name, one in self.inspections.items() if name not in names}
        return copy_with(self, inspections=others)

    @property
    def known_client_hosts(self) -> tuple[ObservedClientHost, ...]:
        """The client hosts that were read. An empty result does not prove that there are none."""
        return self.client_hosts or ()

    @property
    def known_broken_links(self) -> tuple[BrokenLink, ...]:
        """The links that failed a test. An empty result does not prove that all links work."""
        return self.broken_links or ()

    @cached_property
    def reached(self) -> dict[str, ObservedHost]:
        """The reachable hosts, by the name of their member."""
        return {host.name: host for host in self.hosts}

    @cached_property
    def why_unreachable(self) -> dict[str, str]:
        """The reason why each unreachable host could not be read, by member name."""
        return {host.name: host.reason for host in self.unreachable}

    @property
    def unreachable_text(self) -> str:
        """The unreachable hosts and their reasons, in one line."""
        return "; ".join(group_by_text(self.why_unreachable.items()))

    @property
    def unreachable_problem(self) -> str:
        """The heading of a message about the hosts that are unreachable or whose script failed."""
        has_login = any(host.has_run_script or host.has_login for host in self.unreachable)
        return "these hosts cannot be checked" if has_login else "these hosts are unreachable"

    @property
    def slow_hosts(self) -> set[str]:
        """The unread hosts on which the SSH login worked. They must never be treated as lost."""
        return {host.name for host in self.unreachable if host.has_login}

    @property
    def unread_voters(self) -> list[str]:
        """The members that serve clients although their hosts were not read, sorted."""
        return sorted(host.name for host in self.unreachable if host.vote == "votes")

    @property
    def has_only_unread_quorum(self) -> bool:
        """Whether the cluster serves clients, although no member that was read has quorum."""
        return bool(self.unread_voters) and not self.has_quorum

    @property
    def mixed_up(self) -> tuple[Unreachable, ...]:
        """The members whose SSH settings lead to the host of another member."""
        return tuple(host for host in self.unreachable if host.host_of)

    def unreachable_host(self, name: str) -> Unreachable:
        """Return the Unreachable entry of this member, or a "not checked" placeholder."""
        unchecked = Unreachable(name=name, reason="not checked")
        return next((host for host in self.unreachable if host.name == name), unchecked)

    def has_other_host_key(self, name: str) -> bool:
        """Return whether the member's host is unreachable because its SSH host key has changed."""
        return self.unreachable_host(name).has_other_host_key

    @cached_property
    def statuses(self) -> dict[str, EndpointStatus]:
        """The status of each member that answers clients, by its name."""
        return {host.name: host.status for host in self.hosts if host.status}

    @property
    def committed_index(self) -> int:
        """The highest raft log index that any member reports as committed."""
        return max((status.index for status in self.statuses.values()), default=0)

    @cached_property
    def identities(self) -> dict[str, Identity]:
        """The member and cluster IDs recorded on each reachable host, by member name."""
        return {host.name: host.identity for host in self.hosts if host.identity}

    @property
    def origins(self) -> tuple[Origin, ...]:
        """The snapshot and previous cluster IDs that each restored member has recorded."""
        return tuple(host.origin for host in self.hosts if host.origin)

    @property
    def has_member_files(self) -> bool:
        """Whether any reachable host has etcd data or a recorded member ID."""
        return any(host.has_member_files for host in self.hosts)

    @property
    def hosts_with_quorum(self) -> tuple[ObservedHost, ...]:
        """The hosts whose members could read the member list."""
        return tuple(host for host in self.hosts if host.has_quorum)

    @property
    def has_quorum(self) -> bool:
        """Whether any member has quorum."""
        return self.entries is not None

    @cached_property
    def entries(self) -> tuple[Entry, ...] | None:
        """The member list from the first host with quorum; None if no host has quorum."""
        return next((host.entries for host in self.hosts if host.has_quorum), None)

    @property
    def member_list(self) -> tuple[Entry, ...]:
        """The etcd member list from the first host with quorum; empty if no host has quorum."""
        return self.entries or ()

    @property
    def unstarted_voters(self) -> tuple[str, ...]:
        """The peer URLs of the voters that never started, if the cluster has no quorum."""
        urls = {url for host in self.hosts for url in host.unstarted_voters}
        return () if self.has_quorum else tuple(sorted(urls))

    @cached_property
    def cluster_ids(self) -> tuple[str, ...]:
        """The IDs of the clusters of all members, sorted.

        If a member does not answer, its recorded ID counts.
        """
        sources = [host.status or host.identity for host in self.hosts]
        return tuple(sorted({source.cluster_id for source in sources if source}))

    def foreign_hosts(self, token_prefix: str, *known_clusters: str) -> tuple[str, ...]:
        """Return the hosts whose etcd does not belong to the stack with `token_prefix`.

        A stack's etcd cluster tokens start with that prefix. A host with a different token still
        belongs to the stack if its cluster ID is in `known_clusters`, unless the token shows that
        another stack has adopted the cluster.
        """
        names = []
        for host in self.hosts:
            token = host.token or host.restore_token
            has_other_token = token and not token.startswith(token_prefix)
            is_of_known_cluster = host.identity and host.identity.cluster_id in known_clusters
            # An adopted cluster keeps its ID, but belongs only to the stack that has adopted it.
            is_own = is_of_known_cluster and ADOPTED not in str(token)
            if host.has_other_etcd or (has_other_token and not is_own):
                names.append(host.name)
        return tuple(names)

    @property
    def clock(self) -> float:
        """The low median of the reachable hosts' clocks in seconds since 1970; 0 without hosts."""
        if not self.hosts:
            return 0
        return median_low(host.clock for host in self.hosts)

    @property
    def awaits_restore(self) -> bool:
        """Whether the cluster is empty while the backup store has backups of an earlier one."""
        return any(host.backups and host.backups.awaits_restore for host in self.hosts)

    @property
    def backups(self) -> BackupSummary | None:
        """A summary of the newest backup, restore test and warnings; None without backups."""
        summary = summarize_backups({host.name: host.backups for host in self.hosts}, self.clock)
        return judged_at_store(summary, self.store) if summary and self.store else summary
