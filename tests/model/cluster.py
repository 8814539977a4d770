"""The true state of a simulated cluster: the hosts, their files, and etcd.

It uses no code and no rule of the planner. Everything is hashable, so that states can be compared and counted.
"""

from functools import cache
from typing import Any, NamedTuple

from tests.model.file_sets import MINOR, REFUSED


class Data(NamedTuple):
    """A write-ahead log, or an identity file: the token of its bootstrap, and the member."""

    token: int
    member: int


class Initial(NamedTuple):
    """The `initial-*` settings, with the numbers of the members."""

    state: str
    token: int
    members: tuple[int, ...]


class Restore(NamedTuple):
    """A restore on one host, and the number of the cluster that it makes."""

    token: int
    members: tuple[int, ...]
    begun: bool = False
    placed: bool = False  # the previous data were moved aside, and the restored ones are in their place
    undo: str = ""  # as on a real host; empty: the second release began the restore
    saved: Host | None = None  # the host when the restore began
    aside: Data | None = None  # the previous data, after they were moved
    replaces: tuple[int, tuple[Entry, ...]] = (0, ())  # the token and the member list of the previous cluster


class Host(NamedTuple):
    """One host and the etcd on it."""

    power: str = "on"  # or "silent": it runs, but is unreachable for this program; or "off"
    data: Data | None = None
    identity: Data | None = None
    initial: Initial | None = None
    allowed: tuple[tuple[int, bool], ...] = ()  # members that the firewall allows, and whether by name
    current: str | None = None
    last_good: str | None = None
    wanted: bool = False  # systemd keeps it running
    running: str | None = None  # the file set of the process
    opened: bool = False  # the process has had a quorum, and answers clients since then
    behind: bool = False  # it applies more slowly than the others
    closed: bool = False  # the firewall keeps clients out
    restore: Restore | None = None
    previous: int = 0  # the cluster that was replaced by the one of its identity

    @property
    def lost_previous_data(self) -> bool:
        """Whether the host had data when the restore began, and they are gone."""
        restore = self.restore
        if restore is None or restore.saved is None or restore.saved.data is None:
            return False
        return restore.saved.data not in {self.data, restore.aside}


class Entry(NamedTuple):
    """One entry of the member list."""

    host: int
    member: int
    learner: bool = False
    started: bool = False


class DesiredMember(NamedTuple):
    """The configuration, and the records of the stack."""

    members: tuple[int, ...]
    file_set: str = "plain"
    known_cluster: int = 0  # the cluster that a successful run bootstrapped
    downgrade: bool = False  # `release.downgrade` allows the downgrade to that file set
    pause: int = 0  # a change that restarts members pauses after this number of them


class Cluster(NamedTuple):
    """The whole state at one moment. Hosts are numbered from 1."""

    hosts: tuple[Host, ...]
    target: DesiredMember
    token: int = 0  # of the last bootstrap; 0 before the first one
    listed: tuple[Entry, ...] = ()
    leader: int = 0
    storage: int = 5  # the minor version of the data
    downgrade_to: int = 0  # the minor version to which a downgrade is enabled
    alarm: bool = False

    def entry(self, number: int) -> Entry | None:
        """Its entry in the member list."""
        return next((entry for entry in self.listed if entry.host == number), None)

    def runs(self, number: int) -> bool:
        """Whether this member runs."""
        return self.hosts[number - 1].running is not None

    @property
    def voters(self) -> list[int]:
        """The members that vote."""
        return [entry.host for entry in self.listed if not entry.learner]

    @property
    def up(self) -> list[int]:
        """The voters that run."""
        return [number for number in self.voters if self.runs(number)]

    @property
    def quorum(self) -> bool:
        """Whether the cluster has quorum."""
        return bool(self.listed) and 2 * len(self.up) > len(self.voters)

    def put(self, number: int, **changes: Any) -> Cluster:
        """The cluster after a change of one host, and what etcd does then."""
        hosts = list(self.hosts)
        hosts[number - 1] = hosts[number - 1]._replace(**changes)
        return settled(self._replace(hosts=tuple(hosts)))

    def launch(self, number: int, **changes: Any) -> Cluster:
        """The cluster after a start of this etcd."""
        return self.put(number, wanted=True, running=None, opened=False, **changes)


@cache
def settled(one: Cluster) -> Cluster:
    """The cluster after all that etcd and systemd do by themselves: start, stop, create data, elect a leader."""
    after = _settled(one)
    # Whether etcd can start without data depends on the other running members.
    return _settled(after) if any(h.wanted and not h.data and not h.running for h in after.hosts) else after


def _settled(one: Cluster) -> Cluster:
    hosts = list(one.hosts)
    for number, host in enumerate(hosts, 1):
        if not _can_run(one, number, host):
            if host.running is not None or host.opened:
                hosts[number - 1] = host._replace(running=None, opened=False)
            continue
        data = host.data
        if data is None:
            one, data = _created(one, number, host)
        if data is not host.data or host.running is None:
            hosts[number - 1] = host._replace(data=data, running=host.running or host.current)
    return _elected(one._replace(hosts=tuple(hosts)))


def _can_run(one: Cluster, number: int, host: Host) -> bool:
    file_set = host.running or host.current
    if host.power == "off" or not host.wanted or file_set is None or file_set.startswith(REFUSED):
        return False
    entry = one.entry(number)
    if host.data is None:
        return _can_begin(one, host, entry)
    ours = host.data.token == one.token and entry is not None and entry.member == host.data.member
    return ours and MINOR[file_set] >= one.storage  # type: ignore[index]


def _can_begin(one: Cluster, host: Host, entry: Entry | None) -> bool:
    """Whether etcd creates new data. The check in its unit forbids this to a recorded member.

    The other members reject one that was in the cluster before, and a new member must be in the member list.
    """
    initial = host.initial
    if initial is None or host.identity:
        return False
    if initial.state == "new":
        known = entry is None or (entry.started and any(one.runs(n) for n in one.voters))
        return initial.token > one.token or (initial.token == one.token and not known)
    fits = initial.token == one.token and initial.members == tuple(other.host for other in one.listed)
    return fits and entry is not None and entry.learner and not entry.started


def _created(one: Cluster, number: int, host: Host) -> tuple[Cluster, Data]:
    """The data that etcd creates at its first start."""
    initial = host.initial
    assert initial is not None
    if initial.state == "new" and initial.token != one.token:
        there = [one.hosts[member - 1] for member in one.target.members]
        assert not any(other.data or other.identity for other in there), "bootstrap beside an existing cluster"
        listed = tuple(Entry(member, 1) for member in initial.members)
        one = one._replace(token=initial.token, listed=listed, storage=5, downgrade_to=0, leader=0, alarm=False)
    entry = one.entry(number)
    assert entry is not None, f"m{number} was started, but is not a member"
    assert entry.learner or initial.state == "new", f"m{number}: a voter was started with an empty log"
    return one, Data(one.token, entry.member)


def _elected(one: Cluster) -> Cluster:
    if not one.quorum:
        return one._replace(leader=0)
    up = one.up
    leader = one.leader if one.leader in up else up[0]
    storage, downgrade_to = one.storage, one.downgrade_to
    if len(up) == len(one.voters):
        run = {MINOR[one.hosts[n - 1].running or ""] for n in up}
        storage = downgrade_to or max(storage, min(run))
        downgrade_to = 0 if run == {downgrade_to} else downgrade_to
    listed = tuple(e if e.started or not one.runs(e.host) else e._replace(started=True) for e in one.listed)
    members = {entry.host for entry in listed}
    hosts = tuple(
        host._replace(opened=True) if host.running and not host.opened and number in members else host
        for number, host in enumerate(one.hosts, 1)
    )
    return one._replace(leader=leader, storage=storage, downgrade_to=downgrade_to, listed=listed, hosts=hosts)
