"""States in which a plan may refuse, because no step can repair them."""

from collections.abc import Iterator

from tests.model.cluster import Cluster
from tests.model.file_sets import FILE_SETS, MINOR, REFUSED
from tests.model.invariants import FLOOR
from tests.model.judged import healthy, lost


def healed(one: Cluster) -> Cluster:
    """The cluster without faults: all hosts answer, no alarm, no pause, and no setting that etcd refuses."""
    if one.target.file_set == REFUSED:
        one = one._replace(target=one.target._replace(file_set="plain"))
    for number in range(1, len(one.hosts) + 1):
        one = one.put(number, power="on")
    return one._replace(alarm=False, target=one.target._replace(pause=0))


def hopeless(one: Cluster) -> Iterator[str]:
    """Problems that remain without faults, and that only an administrator can solve."""
    there = {n: one.hosts[n - 1] for n in one.target.members}
    if one.listed and not any(one.entry(n) and host.data and not lost(one, n) for n, host in there.items()):
        yield "no configured member belongs to the cluster"
    tokens = {data.token for host in there.values() for data in (host.data, host.identity) if data}
    if len(tokens) > 1:
        yield "more than one cluster"
    if one.target.known_cluster and one.target.known_cluster not in tokens:
        yield "no host has data of the cluster of this stack"
    if not any(host.identity for host in there.values()):
        bootstrapped = {host.initial for host in there.values()}
        if any(host.data for host in there.values()) and (len(bootstrapped) > 1 or not _bootstrapped_with_members(one)):
            yield "a bootstrap was interrupted, and the hosts have different settings"
        if any(host.data for host in there.values()) and set(one.voters) != set(there):
            yield "a member left before the members were recorded"
        if any(host.data is None and (entry := one.entry(n)) and entry.started for n, host in there.items()):
            yield "data were lost before the members were recorded"
    elif not any(healthy(one, n) for n in there) and any(
        not h.wanted and h.current != one.target.file_set for h in there.values()
    ):
        yield "a change without quorum, and a member is stopped"
    elif not one.quorum and _never_again(one):
        yield "too many members lost their data"
    yield from (f"the user must decide about the data of m{number}" for number in maybe_expelled(one))
    yield from _illegal(one)


def maybe_expelled(one: Cluster) -> Iterator[int]:
    """Members with data whose removal looks like a start of the only voter with force-new-cluster."""
    for number in one.target.members:
        host = one.hosts[number - 1]
        if len(one.voters) == 1 and host.data and host.identity and not one.entry(number):
            yield number


def _bootstrapped_with_members(one: Cluster) -> bool:
    return all(
        (initial := one.hosts[n - 1].initial) is not None and initial.members == tuple(sorted(one.target.members))
        for n in one.target.members
    )


def _never_again(one: Cluster) -> bool:
    """Whether too few members can start with their data for a quorum."""
    able = [n for n in one.voters if not lost(one, n) and (n in one.target.members or one.runs(n))]
    return 2 * len(able) <= len(one.voters)


def _illegal(one: Cluster) -> Iterator[str]:
    """Forbidden changes of the release."""
    wanted = MINOR[one.target.file_set]
    concerned = {entry.host for entry in one.listed} | set(one.target.members)
    hosts = [one.hosts[number - 1] for number in concerned]
    runs = {name for host in hosts if (host.data or host.identity) and (name := host.running or host.current)}
    floor = tuple(map(int, FLOOR[wanted].split("."))) if wanted in FLOOR else (0,)
    behind = {name for name in runs if MINOR[name] < wanted}
    if any(abs(MINOR[name] - wanted) > 1 for name in runs):
        yield "a release that skips a minor version"
    if any(tuple(map(int, FILE_SETS[name].version.split("."))) < floor for name in behind):
        yield "a release for members that are too old"
    comes_or_goes = {entry.host for entry in one.listed} != set(one.target.members)
    unhealthy = any(not healthy(one, number) for number in one.target.members)
    if any(MINOR[name] != wanted for name in runs) and (comes_or_goes or unhealthy):
        yield "another minor version while a member joins, leaves or is unhealthy"
    if one.storage > wanted and not (one.target.downgrade and any(host.identity for host in hosts)):
        yield "a release that cannot read the data"


def endangered(one: Cluster) -> Iterator[str]:
    """Problems while there are faults."""
    yield from hopeless(one)
    if any(one.hosts[n - 1].power != "on" for n in one.target.members):
        yield "a host is unreachable"
    if one.alarm:
        yield "an alarm"
    if one.listed and not one.quorum:
        yield "no quorum"
    if unhealthy := [entry.host for entry in one.listed if not healthy(one, entry.host)]:
        yield f"{unhealthy} are unhealthy"
