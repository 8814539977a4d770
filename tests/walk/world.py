"""The truth of a walk: hosts, their disks, the clusters that etcd has made on them, the store, and the stack.

It uses no rule of the product.
"""

import pickle
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from textwrap import shorten
from typing import NamedTuple

from etcd_cluster.state.desired import FileSet
from tests.walk.stack import NAMES, Configuration, Stack, pem_names
from tests.walk.users import CLIENT, CLIENT_PREFIX, Users

WIDTH = 220  # of a line of the history
LOGIN_FAULTS = ("rejects the key", "rejects sudo", "closes connections", "is slow")
FRAGILE_RELEASES = ("3.5.34", "3.6.15", "3.7.2")
READ_ONLY = "has a read-only disk"  # etcd crashes
READ_ONLY_ROOT = "has a read-only root disk"  # the data is on another one, so only scripts fail


class Data(NamedTuple):
    """The directory `member` of a host, or a snapshot of it."""

    cluster: int
    member: int
    minor: int  # the version of etcd that the data need
    writes: frozenset[int] = frozenset()
    damaged: bool = False
    users: Users = Users()
    kubeadm_config: str = ""  # the ClusterConfiguration in that ConfigMap


@dataclass
class Restore:
    """The directory /opt/etcd/restore, and the restored data beside those of the member."""

    snapshot: str = ""  # its checksum
    prepared: str = ""
    begun: str = ""
    beside: Data | None = None
    undo: str = ""
    saved: Machine | None = None  # the host when the restore began
    previous: Data | None = None  # its data, after they were moved aside


@dataclass(frozen=True)
class Kept:
    """The directory /opt/etcd/former: the record of a takeover, and what the member had before."""

    stage: str
    token: str
    record: str
    signer: str  # the authority of its certificates
    trusted: tuple[str, ...]
    identity: str
    initial: str
    file_set: FileSet


class Watch(NamedTuple):
    """An open watch. etcd has checked the permission only when it was created."""

    user: str
    prefix: str


@dataclass
class Machine:
    """One host. A new one is what a reinstallation leaves."""

    key: int = 1
    power: str = "on"  # or "silent": it runs, but nobody can log in; "off"; "lost": it never comes back
    # Or one of LOGIN_FAULTS. It can change during a command, which is then not the cause of the difference.
    login: str = field(default="", compare=False)
    read_only: str = field(default="", compare=False)  # or READ_ONLY, or READ_ONLY_ROOT
    is_beyond_repair: bool = False  # its disk has failed, so that these two faults stay
    disk: str = "mounted"  # or "unmounted"; "detached": it cannot be mounted before it is attached; "lost"
    full: bool = False
    has_user: bool = True
    wrong_owner: bool = False
    installed: frozenset[str] = frozenset()  # releases, settings and credentials
    backups: bool = False  # it has the programs for backups
    setup: str = ""  # the digest of its last `install`
    installed_at: int = field(default=0, compare=False)
    data: Data | None = None
    is_unlinked: bool = False  # the data were deleted on disk, and only the process still has them
    archived: tuple[Data, ...] = ()
    identity: str = ""
    initial: str = ""
    rebuild: str = ""
    restarts_due: str = ""
    watches: frozenset[Watch] = field(default=frozenset(), compare=False)  # they end only with the process
    files: str = ""  # the texts of the firewall
    closed: bool = False  # the firewall keeps clients out
    current: FileSet | None = None
    last_good: FileSet | None = None
    file_sets: tuple[FileSet, ...] = field(default=(), compare=False)  # the last three, the newest first
    breaks_fragile: bool = False  # etcd crashes here with the "fragile" settings and with FRAGILE_RELEASES
    enabled: bool = False  # etcd starts at boot
    started: bool = False  # systemd keeps etcd running
    running: FileSet | None = None
    opened: bool = False  # the process has had a quorum, and answers clients since then
    forced: FileSet | None = None  # somebody has left force-new-cluster in the etcd.yml of this file set
    boots: int = 0  # how often `reboot` has rebooted it
    frozen: bool = False  # the process exists, but does nothing
    error: str = ""  # with which etcd ends again and again
    last_error: str = ""  # the journal ends with it until the next start, also if the data are gone
    restarts: int = 0  # the unit keeps the number after a stop, until a start or `systemctl reset-failed`
    restore: Restore = field(default_factory=Restore)
    kept: Kept | None = None
    stops: int = field(default=0, compare=False)  # each ends all connections

    def __str__(self) -> str:
        data = self.data and f"data of cluster {self.data.cluster:x}{', damaged' if self.data.damaged else ''}"
        etcd = self.error or ("runs" if self.opened else "waits" if self.started else "stopped")
        restore = self.restore.begun and f"restore begun, undo {self.restore.undo}"
        facts = [self.power, self.login, self.read_only, self.is_beyond_repair and "for good", self.disk]
        facts += [data, self.identity and "identity", self.current and self.current.restart]
        return ", ".join(filter(None, [*facts, "frozen" if self.frozen else etcd, restore]))

    @property
    def certificates(self) -> tuple[str, tuple[str, ...]]:
        """The authority of its peer certificate, and those that it trusts after its next start."""
        signer, trusted, *_ = self.current.credentials.split("-")
        return self.kept.signer if "-former" in self.current.credentials else signer, tuple(trusted.split("+"))

    @property
    def is_forced(self) -> bool:
        return self.forced is not None and self.forced == self.current

    @property
    def has_power(self) -> bool:
        return self.power in {"on", "silent"}

    @property
    def is_accessible(self) -> bool:
        """Whether every script can run on it."""
        return self.power == "on" and not self.login

    def set_fault(self, fault: str) -> None:
        """Begin a fault of the login or a read-only disk, or end it if `fault` is empty."""
        if not self.is_beyond_repair:
            self.login, self.read_only = (fault, "") if fault in LOGIN_FAULTS else ("", fault)

    @property
    def good_data(self) -> Data | None:
        """Its data, if an administrator can get at them."""
        return self.data if self.data and not self.data.damaged and self.power != "lost" else None

    def stop(self) -> None:
        self.started, self.running, self.opened, self.error = False, None, False, ""
        self.frozen, self.stops, self.watches = False, self.stops + 1, frozenset()
        if self.is_unlinked:
            self.data, self.is_unlinked = None, False

    def freeze(self) -> None:
        self.frozen, self.opened = self.frozen or self.opened, False

    def start(self) -> None:
        """Starts etcd, or restarts it. Without its disk, systemd does not try."""
        self.stop()
        self.started, self.restarts = self.has_power and self.disk == "mounted", 0

    def archive(self) -> None:
        self.archived, self.data = (*self.archived, *filter(None, [self.data])), None

    def copy(self) -> Machine:
        return replace(self, restore=Restore())


class Connection(NamedTuple):
    """The TLS connection of a client to a member. Certificates count only during the handshake."""

    user: str
    stops: int  # of the member at that time


@dataclass
class Node:
    """The host of a client."""

    power: str = "on"  # or "silent", or "lost"
    files: dict[str, str] = field(default_factory=dict)
    manifest: str = ""
    slow_answers: int = 0  # so often, /readyz of a working API server still fails
    has_copy: bool = False  # of its manifest, beside it
    pki: str = "/etc/kubernetes/pki"  # where that path leads
    is_stopped: bool = False  # its manifest is moved away
    record: str = ""
    previous: tuple[dict[str, str], str, str] | None = None  # files, manifest and record before an unchecked change
    needs_reload: bool = False
    process: int = 0
    loaded: tuple[str, tuple[str, ...]] | None = None  # the authorities and the members that the process has read
    names: tuple[str, ...] = ()  # the DNS names in the endpoints that the process has read
    has_dns: bool = True
    is_broken: bool = False  # for a reason of its own
    has_failed_check: bool = False  # the record of that
    connections: dict[str, Connection] = field(default_factory=dict, compare=False)  # by member

    def __str__(self) -> str:
        facts = {"stopped": self.is_stopped, "unchecked": self.previous, "broken": self.is_broken}
        facts |= {"failed": self.has_failed_check, **{f"as {one.user}": True for one in self.connections.values()}}
        loaded = self.loaded and f"trusts {pem_names(self.loaded[0])}, uses {self.loaded[1]}"
        return ", ".join(filter(None, [self.power, self.files.get("client.crt"), loaded, *filter(facts.get, facts)]))


@dataclass
class Entry:
    """One entry of a member list."""

    member: int
    learner: bool = False
    started: bool = False


@dataclass
class Cluster:
    """What the members of one cluster agree on."""

    number: int
    token: str
    entries: dict[str, Entry]
    minor: int
    downgrade: int = 0  # the minor version to which a downgrade is enabled
    leader: str = ""  # empty without quorum
    joined: tuple[str, ...] = ()  # the members that are connected to the leader
    size: int = 1  # of the database, in bytes
    alarm: bool = False
    expelled: int = 0  # how many members were removed by starts with force-new-cluster

    @property
    def voters(self) -> list[str]:
        return [name for name, entry in self.entries.items() if not entry.learner]


class Shift(NamedTuple):
    """A fault that begins or ends between two processes of the next Pulumi run."""

    after: int  # processes
    name: str
    fault: str  # as for `Machine.set_fault`


@dataclass
class World:
    """Everything at one moment."""

    configuration: Configuration
    stack: Stack = field(default_factory=Stack)
    machines: dict[str, Machine] = field(default_factory=lambda: {name: Machine() for name in NAMES})
    # The key of the empty host that a member moves to. The model has one address for each member, so that host takes
    # the place of the previous one only when Pulumi has given that up. Until then, both keys lead to the previous one.
    successors: dict[str, int] = field(default_factory=dict)
    retired: list[Data] = field(default_factory=list)  # what stays on these previous hosts
    shifts: tuple[Shift, ...] = ()
    most_quorums: int = 0  # the highest value of `quorums` since the last command began
    nodes: dict[str, Node] = field(default_factory=dict)
    clusters: dict[int, Cluster] = field(default_factory=dict)
    snapshots: dict[str, Data] = field(default_factory=dict)  # all that were ever saved, by their checksums
    store: list[str] = field(default_factory=list)  # the checksums of the backups, the oldest first
    files: dict[str, str] = field(default_factory=dict)  # the checksums of the administrator's snapshots, by path
    has_recovery_page: bool = False  # `last-backup` has saved the password of the store on the administrator's machine
    is_project_read_only: bool = False  # a destroy cannot write .recovery/
    is_last_backup_waived: bool = False
    is_loss_confirmed: bool = False  # a destroy skips the hosts that deny SSH access
    is_deletion_confirmed: bool = False  # a destroy deletes the data volumes without reading the configuration
    deleting_verb: str = "destroy"  # or "up", if the user takes the cluster out of the program instead
    is_destroy_wanted: bool = False  # the administrator has started one, and no `pulumi up` has succeeded since
    is_destroyed: bool = False  # `pulumi destroy` has succeeded, which ends a walk
    restore_source: str = ""  # the --from of the last restore that has begun
    before_edit: dict[str, object] = field(default_factory=dict)  # the previous values of the last edit's keys
    previous: Configuration | None = None  # of the last run that succeeded, or else of the bootstrap or the takeover
    in_use: int = 0  # the cluster to which a client has written last
    hours: int = 0  # each command takes one
    counted: int = 0
    # What the directories and digests of the real program stand for. program/installation.py adds them.
    meanings: dict[str, str] = field(default_factory=dict)
    history: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        self.nodes = {name: Node() for name in self.configuration.clients}

    def __str__(self) -> str:
        """The history, with the whole output of only its last command, and the hosts that are in use."""
        *earlier, last = self.history
        lines = [*(shorten(line, WIDTH, placeholder=" ...") for line in earlier), last.replace("\n", "\n    ")]
        hosts = [f"{name}: {machine}" for name, machine in self.machines.items() if machine != Machine()]
        hosts += [f"{name}: {node}" for name, node in self.nodes.items()]
        return "\n".join(["history:", *(f"  {line}" for line in lines), "hosts:", *(f"  {line}" for line in hosts)])

    def count(self) -> int:
        """A number that was never used."""
        self.counted += 1
        return self.counted

    def copy(self) -> World:
        return pickle.loads(pickle.dumps(self))  # noqa: S301

    def cluster_of(self, name: str) -> Cluster | None:
        """The cluster whose member list has the data of this host."""
        data = self.machines[name].data
        cluster = self.clusters[data.cluster] if data else None
        entry = cluster.entries.get(name) if cluster else None
        return cluster if data and entry and entry.member == data.member else None

    def has_quorum(self, name: str) -> bool:
        cluster = self.cluster_of(name)
        return cluster is not None and name in cluster.joined

    def serves(self, name: str) -> bool:
        """Whether a client can write at this member."""
        cluster = self.cluster_of(name)
        votes = cluster is not None and name in cluster.joined and name in cluster.voters
        has_right = votes and self.machines[name].data.users.allows(CLIENT, f"readwrite {CLIENT_PREFIX}")
        return has_right and not cluster.alarm and not self.machines[name].closed

    @property
    def serving(self) -> list[str]:
        return [name for name in self.machines if self.serves(name)]

    @property
    def quorums(self) -> int:
        """The number of this stack's clusters that have quorum."""
        return sum(bool(one.leader) and one.token.startswith(self.stack.prefix) for one in self.clusters.values())

    def move_to_successor(self, name: str) -> None:
        """Disconnect the member's previous host, if the configuration has a successor for it."""
        if self.configuration.member(name).key == self.successors.get(name):
            previous, self.machines[name] = self.machines[name], Machine(key=self.successors.pop(name))
            self.retired += filter(None, [previous.data, previous.restore.previous, *previous.archived])

    @property
    def given_up(self) -> set[str]:
        """The members whose silent hosts the user replaces, as if they were off."""
        return {name for name in self.successors if self.machines[name].power == "silent"}

    @property
    def is_restoring(self) -> bool:
        return any(machine.restore.begun for machine in self.machines.values())

    @property
    def writes(self) -> set[int]:
        """All writes that exist anywhere in data that is not damaged."""
        return {write for data in self.copies() if not data.damaged for write in data.writes}

    def copies(self) -> Iterator[Data]:
        """All data that exist anywhere."""
        for machine in self.machines.values():
            yield from filter(None, [machine.data, machine.restore.previous, *machine.archived])
        yield from self.retired
        yield from (self.snapshots[checksum] for checksum in (*self.store, *self.files.values()))
