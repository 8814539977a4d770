"""Faults of a cluster, and changes of its configuration."""

from collections.abc import Iterator

from tests.model.cluster import Cluster, DesiredMember, Host
from tests.model.verdicts import matches_configuration


def bare(size: int, file_set: str = "plain") -> Cluster:
    """Empty hosts, and a configuration with all of them as members."""
    return Cluster(hosts=(Host(),) * size, target=DesiredMember(tuple(range(1, size + 1)), file_set))


def powered(one: Cluster) -> Iterator[Cluster]:
    """A host is switched on or off, or it runs but is unreachable."""
    for number, host in enumerate(one.hosts, 1):
        for power in ("on", "silent", "off"):
            if host.power != power:
                yield one.put(number, power=power)


def stopped(one: Cluster) -> Iterator[Cluster]:
    """An administrator stops etcd on a host."""
    for number, host in enumerate(one.hosts, 1):
        if host.wanted:
            yield one.put(number, wanted=False)


def emptied(one: Cluster) -> Iterator[Cluster]:
    """A data directory is lost, or a host is replaced by an empty one."""
    for number, host in enumerate(one.hosts, 1):
        if host.data:
            yield one.put(number, data=None, running=None, opened=False)
        if host != Host():
            yield one.put(number, **Host()._asdict())


def led(one: Cluster) -> Iterator[Cluster]:
    """Another member is elected."""
    for number in one.up:
        if one.quorum and number != one.leader:
            yield one._replace(leader=number)


def alarmed(one: Cluster) -> Iterator[Cluster]:
    """The database is full."""
    if one.quorum and not one.alarm:
        yield one._replace(alarm=True)


def asked(one: Cluster, *file_sets: str) -> Iterator[Cluster]:
    """The configuration changes to another file set."""
    for file_set in file_sets:
        if file_set != one.target.file_set:
            yield one._replace(target=one.target._replace(file_set=file_set))


def paused(one: Cluster) -> Iterator[Cluster]:
    """`pause_after` is set or removed."""
    yield one._replace(target=one.target._replace(pause=1 - one.target.pause))


def lowered(one: Cluster) -> Iterator[Cluster]:
    """`release.downgrade` is set or removed."""
    yield one._replace(target=one.target._replace(downgrade=not one.target.downgrade))


def edited(one: Cluster) -> Iterator[Cluster]:
    """A member is added to the configuration, or removed from it."""
    members = set(one.target.members)
    for number in range(1, len(one.hosts) + 1):
        target = members ^ {number}
        if target:
            yield one._replace(target=one.target._replace(members=tuple(sorted(target))))


def remembered(one: Cluster) -> Iterator[Cluster]:
    """A run succeeds, and the stack records the ID of its cluster."""
    if not one.target.known_cluster and matches_configuration(one):
        yield one._replace(target=one.target._replace(known_cluster=one.token))


def slowed(one: Cluster) -> Iterator[Cluster]:
    """A member applies entries more slowly than the others, or at the same speed again."""
    for number, host in enumerate(one.hosts, 1):
        yield one.put(number, behind=not host.behind)
