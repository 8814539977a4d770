"""What etcd and systemd do by themselves: start, crash, create data, elect a leader, migrate data."""

import re
from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from typing import NamedTuple

import yaml

from etcd_cluster.state.adoption.former_etcd import ADOPTED
from etcd_cluster.state.desired import FileSet
from tests.walk.configuration import GIB, member_at
from tests.walk.connections import open_watches, reconnect
from tests.walk.world import FRAGILE_RELEASES, READ_ONLY, Cluster, Data, Entry, Machine, World

NO_USER = "etcd.service: Failed at step USER spawning /opt/etcd/current/settings/guard: No such process"
NO_LOG = "etcd does not start: this member belongs to a cluster, but /opt/etcd/data/member/wal is empty."
FULL = "fatal: failed to create WAL: write /opt/etcd/data/member/wal/0.tmp: no space left on device"
DAMAGED = "fatal: failed to read WAL, cannot be repaired: walpb: crc mismatch"
EXITED = "etcd.service: Main process exited, code=exited, status=1/FAILURE"
REFUSED = "fatal: failed to verify flags: a setting is not valid"
BUG = "panic: runtime error: invalid memory address or nil pointer dereference"
REMOVED = "fatal: server error: the member has been permanently removed from the cluster"


class Initial(NamedTuple):
    state: str
    token: str
    addresses: Mapping[str, str]


@cache
def initial_of(text: str) -> Initial:
    block = yaml.safe_load(text)
    addresses = addresses_in(block["initial-cluster"])
    return Initial(block["initial-cluster-state"], block["initial-cluster-token"], addresses)


def addresses_in(urls: str) -> dict[str, str]:
    """Return the addresses in these URLs, by member. One that never started has no name in `initial-cluster`."""
    return {member_at(address): address for address in sorted(re.findall(r"//(192[\d.]+):", urls), key=member_at)}


def minor(file_set: FileSet) -> int:
    return int(file_set.release.split(".")[1])


def is_fragile(file_set: FileSet) -> bool:
    return file_set.settings.startswith("fragile") or file_set.release in FRAGILE_RELEASES


def cluster_with(world: World, token: str, addresses: Mapping[str, str], version: int) -> Cluster:
    """The cluster with this token. The first host that needs it makes it."""
    known = next((cluster for cluster in world.clusters.values() if cluster.token == token), None)
    if known is None:
        entries = {name: Entry(world.count(), address) for name, address in addresses.items()}
        known = Cluster(world.count(), token, entries, version)
        world.clusters[known.number] = known
    return known


def settle(world: World) -> None:
    """Lets everything happen that needs nobody."""
    for name, machine in world.machines.items():
        if machine.started and not machine.frozen:
            _live(world, name, machine)
    for cluster in world.clusters.values():
        _elect(world, cluster)
    world.most_quorums = max(world.most_quorums, world.quorums)
    reconnect(world)
    open_watches(world)


def write(world: World) -> None:
    """A client writes to every cluster that lets it."""
    for cluster in world.clusters.values():
        if any(map(world.serves, cluster.joined)) and not awaits_restore(world, cluster.leader):
            leader = world.machines[cluster.leader]
            leader.data = leader.data._replace(writes=leader.data.writes | {world.count()})
            world.in_use = cluster.number
            _replicate(world, cluster)


def awaits_restore(world: World, name: str) -> bool:
    """Whether the member is in a new, empty cluster, and the store has backups of a previous one.

    Clients have no certificates for the new cluster. They get them after the restore (docs/recovery.md).
    """
    machine = world.machines[name]
    is_new = machine.data is not None and not machine.data.writes and '"origin": {' not in machine.identity
    return is_new and bool(world.store)


def _live(world: World, name: str, machine: Machine) -> None:
    machine.error = _crash(world, name, machine) or ("" if machine.running else _failed_start(world, name, machine))
    machine.last_error = machine.error
    machine.file_sets = tuple(dict.fromkeys([machine.current, *machine.file_sets]))[:3]
    if machine.error:
        machine.running, machine.opened, machine.restarts = None, False, 1
    elif not machine.running:
        machine.running = machine.current
        if machine.is_forced:
            _force_new_cluster(world, name)


def _force_new_cluster(world: World, name: str) -> None:
    """Remove all other members. The cluster keeps its ID."""
    cluster = world.cluster_of(name)
    cluster.expelled += len(cluster.entries) - 1
    cluster.entries = {name: replace(cluster.entries[name], learner=False)}
    for other, machine in world.machines.items():
        if machine.running and not machine.frozen:
            _live(world, other, machine)


def _crash(world: World, name: str, machine: Machine) -> str:
    """The error that also ends an etcd that runs."""
    if machine.wrong_owner and not machine.running:
        return NO_USER
    if machine.identity and not machine.data:
        return NO_LOG
    if machine.read_only == READ_ONLY:
        return EXITED
    if machine.full:
        return FULL
    if machine.data and machine.data.damaged:
        return DAMAGED
    if machine.breaks_fragile and is_fragile(machine.running or machine.current):
        return BUG
    return REMOVED if machine.data and not world.cluster_of(name) else ""


def _failed_start(world: World, name: str, machine: Machine) -> str:
    if machine.current.settings.startswith("refused"):
        return REFUSED
    if machine.data is None and (error := _create_data(world, name, machine)):
        return error
    needed = max(machine.data.minor, world.cluster_of(name).minor)
    return f"panic: the data need etcd 3.{needed}" if minor(machine.current) < needed else ""


def _create_data(world: World, name: str, machine: Machine) -> str:
    initial = initial_of(machine.initial)
    if initial.state == "new":
        cluster = cluster_with(world, initial.token, initial.addresses, minor(machine.current))
        if not any(one.data and one.data.cluster == cluster.number for one in world.machines.values()):
            for entry in cluster.entries.values():
                entry.started = False  # only the data remember it
    else:
        adopted = initial.token.partition(ADOPTED)[2]
        cluster = next(
            one for one in world.clusters.values() if initial.token == one.token or adopted == f"{one.number:x}"
        )
        answers = any(_admits(world.machines[other], world.address(name)) for other in cluster.joined)
        if not answers or {name: one.address for name, one in cluster.entries.items()} != initial.addresses:
            return "fatal: discovery failed: cannot fetch cluster info from peer urls"
        if cluster.downgrade:
            return "fatal: discovery failed: incompatible with current running cluster"
    entry = cluster.entries.get(name)
    if entry is None or entry.started:
        return "fatal: discovery failed: member has already been bootstrapped"
    machine.data = Data(cluster.number, entry.member, cluster.minor)
    return ""


def _admits(one: Machine, address: str) -> bool:
    return not one.files or address in _listed_addresses(one.files)


@cache
def _listed_addresses(firewall: str) -> set[str]:
    return set(re.findall(r"[\d.]+", firewall))


def answer_of_port(world: World, source: str, address: str) -> str:
    """Return what a connection from the host of `source` to the peer port at `address` meets."""
    machine = world.machine_at(place) if (place := world.find(address)) else Machine(power="lost")
    if not machine.has_power or not _admits(machine, world.address(source)):
        return "silent"
    return "open" if machine.running else "refused"


def _connected(world: World, first: str, second: str) -> bool:
    """One open firewall is enough: without a stream, etcd posts its messages (`pick` in rafthttp/peer.go)."""
    one, other = world.machines[first], world.machines[second]
    is_open = _admits(one, world.address(second)) or _admits(other, world.address(first))
    return _trusts(one, other) and _trusts(other, one) and is_open


def _trusts(one: Machine, other: Machine) -> bool:
    """A certificate is read at each handshake, the trusted authorities when the process starts."""
    trusted = one.running.credentials.split("-")[1].split("+")
    if one.running.credentials.endswith("-new") and "-former" not in one.running.credentials:
        trusted = trusted[-1:]
    return other.certificates[0] in trusted


def _elect(world: World, cluster: Cluster) -> None:
    machines = world.machines
    running = [name for name in cluster.entries if machines[name].running and world.cluster_of(name) is cluster]
    running = [name for name in running if not machines[name].frozen]
    voters = cluster.voters
    candidates = sorted(
        (name for name in running if name in voters),
        key=lambda name: (-len(machines[name].data.writes), -machines[name].data.users.changes, name != cluster.leader),
    )
    cluster.leader, cluster.joined = "", ()
    for leader in candidates:
        joined = [name for name in running if name == leader or _connected(world, leader, name)]
        if 2 * len({*joined} & {*voters}) > len(voters):
            cluster.leader, cluster.joined = leader, tuple(joined)
            _govern(world, cluster)
            return


def _govern(world: World, cluster: Cluster) -> None:
    running = [world.machines[name].running for name in cluster.joined]
    for name in cluster.joined:
        world.machines[name].opened = cluster.entries[name].started = True
    if len(running) == len(cluster.entries):
        minors = set(map(minor, running))
        cluster.minor = cluster.downgrade or max(cluster.minor, min(minors))
        # The leader looks every 5 s. After a removal, a run adds the next member sooner.
        if minors == {cluster.downgrade} and len(running) >= len(world.configuration.members):
            cluster.downgrade = 0
    quota = min(int(file_set.settings.rpartition("-")[2]) for file_set in running) * GIB
    cluster.alarm = cluster.alarm or cluster.size >= quota
    _replicate(world, cluster)


def _replicate(world: World, cluster: Cluster) -> None:
    writes, users = world.machines[cluster.leader].data.writes, world.machines[cluster.leader].data.users
    config = world.machines[cluster.leader].data.kubeadm_config
    for name in cluster.joined:
        data = world.machines[name].data
        if data.kubeadm_config != config:
            data = world.machines[name].data = data._replace(kubeadm_config=config)
        if data.writes != writes or data.minor != cluster.minor or data.users.changes != users.changes:
            world.machines[name].data = data._replace(writes=writes, minor=cluster.minor, users=users)
