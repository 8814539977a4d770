"""Judges the true state of a cluster."""

from tests.model.cluster import Cluster, Data
from tests.model.file_sets import revised


def needed(one: Cluster) -> tuple[tuple[int, bool], ...]:
    """The members that every firewall must allow: those of the configuration and those of the cluster."""
    known = any(healthy(one, number) for number in one.target.members)
    members = {entry.host: entry.started for entry in one.listed} if known else {}
    return tuple(sorted({**members, **dict.fromkeys(one.target.members, True)}.items()))


def lost(one: Cluster, number: int) -> bool:
    """Whether a member of the cluster has lost its data."""
    entry, host = one.entry(number), one.hosts[number - 1]
    if entry is None:
        return False
    return host.data != Data(one.token, entry.member) and (entry.started or host.identity is not None)


def joined(one: Cluster, number: int) -> tuple[int, ...]:
    """The configured members that have joined and have their data, and this one."""
    return tuple(n for n in one.target.members if n == number or (one.entry(n) and not lost(one, n)))


def healthy(one: Cluster, number: int) -> bool:
    """Whether the member is visibly a healthy voter."""
    host = one.hosts[number - 1]
    return one.quorum and host.power == "on" and host.opened and number in one.voters


def whole(one: Cluster, members: tuple[int, ...], *, leaving_urls: bool = False) -> bool:
    """Whether these members are healthy voters, and the cluster has no other members except those that leave."""
    listed = {entry.host for entry in one.listed}
    tolerated = listed - set(members) if leaving_urls else set()
    return one.quorum and not one.alarm and listed - tolerated == set(members) and all(healthy(one, n) for n in members)


def is_outdated(one: Cluster, number: int) -> bool:
    """Whether its current or running file set is not the desired one."""
    host, wanted = one.hosts[number - 1], one.target.file_set
    runs = host.running or wanted
    return host.current != wanted or revised(runs).restart != revised(wanted).restart
