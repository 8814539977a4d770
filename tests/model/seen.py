"""The observation of a simulated cluster."""

from functools import cache
from typing import NamedTuple

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.firewall import Networks, cluster_files
from etcd_cluster.etcd.members import Member
from etcd_cluster.state import observed
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import EndpointStatus, Entry, Observation, ObservedHost, Unit
from tests.helpers.desired_states import desired, etcd
from tests.model import cluster as real
from tests.model.file_sets import MINOR, revised
from tests.model.records import identity_of, initial_of, restore_of

NO_LEADER = ("etcdserver: no leader",)
ALARM = ("alarm:NOSPACE",)
UNITS = {
    "runs": Unit(load="loaded", active="active", sub="running"),
    "waits": Unit(load="loaded", active="activating", sub="start"),
    "crashes": Unit(load="loaded", active="activating", sub="auto-restart", restarts=9),
    "stopped": Unit(load="loaded", active="inactive", sub="dead"),
}


@cache
def wanted(target: real.DesiredMember) -> Desired:
    """The desired state in the format of the planner."""
    everybody = desired(max(target.members), revised(target.file_set))
    members = tuple(everybody.target(f"m{number}") for number in target.members)
    asked = f"3.{MINOR[target.file_set]}" if target.downgrade else ""
    return copy_with(
        everybody,
        pause_after=target.pause,
        downgrade=asked,
        members=members,
        known_cluster=f"c{target.known_cluster}" if target.known_cluster else "",
    )


class Report(NamedTuple):
    """What a member that answers reports of its cluster. Without quorum, it has neither list nor leader."""

    listed: tuple[real.Entry, ...]
    leader: str
    learner: bool
    storage: int
    downgrade_to: int
    alarm: bool


class Look(NamedTuple):
    """Everything that is visible. Two clusters with the same look have the same plan."""

    hosts: tuple[tuple[int, real.Host | None, Report | None], ...]  # None: the host is unreachable
    failed: tuple[str, ...]


def look(one: real.Cluster) -> Look:
    """What is visible on the hosts of the configured members."""
    alive = one.quorum
    entry = one.entry(one.leader)
    leader = f"{one.leader}-{entry.member}" if entry else "0"
    rows: list[tuple[int, real.Host | None, Report | None]] = []
    for number in one.target.members:
        host = one.hosts[number - 1]
        if host.power != "on":
            rows.append((number, None, None))
        elif host.opened:
            own = one.entry(number)
            learns = own is not None and own.learner
            report = Report(one.listed if alive else (), leader, learns, one.storage, one.downgrade_to, one.alarm)
            rows.append((number, host, report))
        else:
            rows.append((number, host, None))
    return Look(tuple(rows), _failed(one) if alive else ())


def observation(what: Look) -> Observation:
    """The result of `observe` for this look."""
    hosts = tuple(_host(number, host, report) for number, host, report in what.hosts if host)
    unreachable = tuple(_unreachable(number) for number, host, _ in what.hosts if host is None)
    return Observation.model_construct(hosts=hosts, unreachable=unreachable, failed=what.failed)


def _failed(one: real.Cluster) -> tuple[str, ...]:
    """Members that leave and are already down."""
    through = any(
        one.hosts[n - 1].opened and one.hosts[n - 1].power == "on" for n in one.target.members if n in one.voters
    )
    gone = [entry.host for entry in one.listed if entry.host not in one.target.members]
    return tuple(peer_url(number) for number in gone if through and not one.runs(number))


@cache
def peer_url(number: int) -> str:
    """The peer URL of the member."""
    return etcd(f"m{number}").peer_url


@cache
def number_of(url: str) -> int:
    """The number of the member at that peer URL."""
    return int(url.rsplit(":", 1)[0].rsplit(".", 1)[1])


@cache
def _unreachable(number: int) -> observed.Unreachable:
    return observed.Unreachable(name=f"m{number}", reason="it does not answer")


@cache
def _entries(listed: tuple[real.Entry, ...]) -> tuple[Entry, ...]:
    return tuple(
        Entry(
            id=f"{entry.host}-{entry.member}",
            name=f"m{entry.host}" if entry.started else "",
            peer_url=peer_url(entry.host),
            client_url=etcd(f"m{entry.host}").client_url if entry.started else "",
            learner=entry.learner,
        )
        for entry in listed
    )


@cache
def digest(allowed: tuple[tuple[int, bool], ...], *, closed: bool = False) -> str:
    """The digest of a firewall that allows these members."""
    members = [Member(name=f"m{n}" if named else "", address=f"192.0.2.{n}") for n, named in allowed]
    return cluster_files(members, Networks(closed=closed)).digest if members else ""


@cache
def _host(number: int, host: real.Host, report: Report | None) -> ObservedHost:
    ran = revised(host.running) if host.running else None
    unit = "stopped" if not host.wanted else "crashes" if ran is None else "runs" if host.opened else "waits"
    made = revised(host.current) if host.current else None
    return ObservedHost.model_construct(
        name=f"m{number}",
        unit=UNITS[unit],
        journal="",
        current=made.id if made else None,
        release=made.release if made else None,
        settings=made.settings if made else "",
        credentials=made.credentials if made else "",
        current_restart=made.restart if made else "",
        last_good=revised(host.last_good).id if host.last_good else None,
        running=ran.id if ran else None,
        restart=ran.restart if ran else None,
        identity=identity_of(number, host.identity, host.previous),
        initial=initial_of(host.initial),
        data=host.data is not None,
        files=digest(host.allowed, closed=host.closed),
        status=_status(number, host, report) if report else None,
        entries=_entries(report.listed) if report and report.listed and not report.learner else None,
        complaint="",
        clock=0,
        disk_size=2 << 30,
        disk_free=1 << 30,
        restore=restore_of(number, host.restore, former_data_lost=host.lost_previous_data),
    )


def _status(number: int, host: real.Host, report: Report) -> EndpointStatus:
    assert host.data
    version = revised(host.running or "").version
    return EndpointStatus(
        cluster_id=f"c{host.data.token}",
        member_id=f"{number}-{host.data.member}",
        leader=report.leader if report.listed else "0",
        term=2,
        index=9000,
        applied=9 if host.behind else 9000,
        version=version,
        db_size=1,
        learner=report.learner,
        storage="" if version.startswith("3.5") else f"3.{report.storage}.0",
        downgrade="" if version.startswith("3.5") or not report.downgrade_to else f"3.{report.downgrade_to}.0",
        errors=NO_LEADER if not report.listed else ALARM if report.alarm else (),
    )
