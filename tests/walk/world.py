"""The truth of a walk: hosts, their disks, the clusters that etcd has made on them, the store, and the stack.

It uses no rule of the product.
"""

import copy
import pickle
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from textwrap import shorten
from typing import NamedTuple

from tests.helpers.bounds import bound
from tests.simulated_libvirt.hypervisor import Hypervisor
from tests.walk.certificates import authorities_in, summary
from tests.walk.configuration import NAMES, Configuration, address, member_at
from tests.walk.contents import Contents
from tests.walk.program.state import Stack
from tests.walk.users import CLIENT, CLIENT_PREFIX, Users

WIDTH = 220  # of a line of the history
LOGIN_FAULTS = ("rejects the key", "rejects sudo", "closes connections", "is slow")
FRAGILE_RELEASES = ("3.5.39", "3.6.19", "3.7.2")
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
    files: Mapping[str, str]  # its certificates, and the CAs that it trusted
    identity: str
    initial: str
    file_set: Contents


class Watch(NamedTuple):
    """An open watch. etcd has checked the permission only when it was created."""

    user: str
    prefix: str


@dataclass
class Machine:
    """One host. A new one is what a reinstallation leaves."""

    key: int = 1
    # Or "silent": it runs, but nobody can log in; "hangs": only its hypervisor thinks so; "off"; "lost": for good.
    power: str = "on"
    # Or one of LOGIN_FAULTS. It can change during a command, which is then not the cause of the difference.
    login: str = field(default="", compare=False)
    read_only: str = field(default="", compare=False)  # or READ_ONLY, or READ_ONLY_ROOT
    has_data_disk: bool = False  # READ_ONLY then leaves the other files writable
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
    history: str = field(default="", compare=False)
    watches: frozenset[Watch] = field(default=frozenset(), compare=False)  # they end only with the process
    files: str = ""  # the texts of the firewall
    closed: bool = False  # the firewall keeps clients out
    current: Contents | None = None
    last_good: Contents | None = None
    file_sets: tuple[Contents, ...] = field(default=(), compare=False)  # the last three, the newest first
    breaks_fragile: bool = False  # etcd crashes here with the "fragile" settings and with FRAGILE_RELEASES
    enabled: bool = False  # etcd starts at boot
    started: bool = False  # systemd keeps etcd running
    running: Contents | None = None
    opened: bool = False  # the process has had a quorum, and answers clients since then
    forced: Contents | None = None  # somebody has left force-new-cluster in the etcd.yml of this file set
    boots: int = 0  # how often `reboot` has rebooted it
    frozen: bool = False  # the process exists, but does nothing
    error: str = ""  # with which etcd ends again and again
    last_error: str = ""  # the journal ends with it until the next start, also if the data are gone
    restarts: int = 0  # the unit keeps the number after a stop, until a start or `systemctl reset-failed`
    restore: Restore = field(default_factory=Restore)
    kept: Kept | None = None
    stops: int = field(default=0, compare=False)  # each ends all connections
    has_volumes: bool = field(default=False, compare=False)  # it is a VM whose volumes exist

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
    def served_files(self) -> Mapping[str, str]:
        """The certificates that it presents. After an adoption, these are the former ones at first."""
        return self.kept.files if "-former" in self.current.credentials else self.current.files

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

    def erase(self) -> None:
        """Empty the file system of the data."""
        self.data, self.archived = None, ()
        self.restore.beside = self.restore.previous = None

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
        loaded = self.loaded and f"trusts {authorities_in(self.loaded[0])}, uses {self.loaded[1]}"
        return ", ".join(filter(None, [self.power, self.certificate, loaded, *filter(facts.get, facts)]))

    @property
    def certificate(self) -> str:
        """The CA, the number and the user of its certificate, such as "1g1 2 apiserver"."""
        return summary(self.files.get("client.crt", ""))


@dataclass
class Entry:
    """One entry of a member list."""

    member: int
    address: str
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


class Place(NamedTuple):
    """Where a host of a member is."""

    name: str
    address: str
    uri: str = ""  # of the hypervisor, if it is a VM


@dataclass
class World:
    """Everything at one moment."""

    configuration: Configuration
    stack: Stack = field(default_factory=Stack)
    machines: dict[str, Machine] = field(default_factory=lambda: {name: Machine() for name in NAMES})
    # The hosts that their members do not use: those that they move to, and previous ones. No etcd runs on these.
    spares: dict[Place, Machine] = field(default_factory=dict)
    hypervisors: dict[str, Hypervisor] = field(default_factory=dict)  # by URI
    uris: dict[str, str] = field(default_factory=dict)  # of the hypervisors that have the VMs in `machines`
    neighbour: World | None = None  # the hosts of the program's second cluster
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
    # Otherwise `pulumi up` runs its preview only where that can change the result, which halves the time of a test.
    checks_previews: bool = bound(quick=False, full=True)
    is_passphrase_typed: bool = False  # at Pulumi's prompt, so the commands of its resources lack it
    option_variables: dict[str, str] = field(default_factory=dict)  # values for PULUMI_OPTION_*, by option
    company_files: dict[str, str] = field(default_factory=dict)  # requests for the company's CA, and its answers
    deleting_verb: str = "destroy"  # or "up", if the user takes the cluster out of the program instead
    is_destroy_wanted: bool = False  # the administrator has started one, and no `pulumi up` has succeeded since
    starts_anew: bool = False  # the administrator destroys the stack only to create it again
    is_destroyed: bool = False  # `pulumi destroy` has succeeded, which ends a walk
    restore_source: str = ""  # the --from of the last restore that has begun
    before_edit: dict[str, object] = field(default_factory=dict)  # the previous values of the last edit's keys
    previous: Configuration | None = None  # of the last run that succeeded, or else of the bootstrap or the takeover
    in_use: int = 0  # the cluster to which a client has written last
    hours: int = 0  # each command takes one
    counted: int = 0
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
        without_stack = copy.copy(self)
        without_stack.stack = None
        world = pickle.loads(pickle.dumps(without_stack))  # noqa: S301
        world.stack = self.stack and self.stack.copy()
        return world

    def address(self, name: str) -> str:
        return address(name, self.machines[name].key)

    def place(self, name: str) -> Place:
        return Place(name, self.address(name), self.uris.get(name, ""))

    @property
    def places(self) -> list[Place]:
        return [*map(self.place, self.machines), *self.spares]

    def machine_at(self, place: Place) -> Machine:
        return self.spares[place] if place in self.spares else self.machines[place.name]

    def put(self, place: Place, machine: Machine) -> None:
        if place in self.spares:
            self.spares[place] = machine
        else:
            self.machines[place.name] = machine

    def find(self, host_address: str) -> Place | None:
        """Return the host with this address. Of two VMs with the same one, prefer one that runs."""
        name = member_at(host_address)
        places = [self.place(name), *self.spares] if name in self.machines else []
        found = [place for place in places if place.address == host_address]
        return min(found, key=lambda place: not self.machine_at(place).has_power, default=None)

    def use(self, place: Place) -> None:
        """Make this host the one of its member. The previous one is disconnected from the cluster."""
        if place not in self.spares:
            return
        name, previous = place.name, self.machines[place.name]
        previous.stop()
        if previous != Machine(power="lost") or name in self.uris:
            self.spares[self.place(name)] = previous
        self.machines[name] = self.spares.pop(place)
        self.uris = {other: uri for other, uri in (self.uris | {name: place.uri}).items() if uri}

    @property
    def successors(self) -> dict[str, Place]:
        """The hosts that are configured for members which still use other ones."""
        moving = (one for one in self.configuration.members if one.address != self.address(one.name))
        return {member.name: place for member in moving if (place := self.find(member.address))}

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
        for machine in (*self.machines.values(), *self.spares.values()):
            yield from filter(None, [machine.data, machine.restore.previous, *machine.archived])
        yield from (self.snapshots[checksum] for checksum in (*self.store, *self.files.values()))
