"""Compares the member list of a running cluster with the hosts and the configuration. Pure."""

from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Entry, InitialSettings, Observation, ObservedHost


def find_entry(entries: tuple[Entry, ...], peer_url: str) -> Entry | None:
    """The entry with that peer URL. A name does not identify a member: before its first start it has none."""
    return next((entry for entry in entries if entry.peer_url == peer_url), None)


def listed_entry(seen: Observation, desired: Desired, name: str) -> Entry | None:
    """The entry of this member in the member list of the cluster."""
    return find_entry(seen.entries or (), desired.member(name).peer_url)


def is_entry_of(entry: Entry, name: str) -> bool:
    """Whether the entry can be of the member with this name. Another member may have the same peer URL."""
    return entry.name in {"", name}


def other_peer_urls(seen: Observation, desired: Desired) -> dict[str, str]:
    """Members whose peer URL in the member list is not the configured one, with the URL from the list."""
    listed = {entry.id: entry.peer_url for entry in seen.entries or ()}
    known = {
        host.name: listed.get(host.identity.member_id, "")
        for host in seen.hosts
        if host.identity and host.data
    }
    return {
        name: url for name, url in known.items() if url and url != desired.member(name).peer_url
    }


def matches_entry(host: ObservedHost, entry: Entry) -> bool:
    """Whether the recorded member of the host is this entry of the member list, and the host still has its data.

    After a restore from a snapshot, the member has another ID than the recorded one.
    """
    return (
        host.data
        and host.identity is not None
        and (host.status or host.identity).member_id == entry.id
    )


def has_new_cluster_id(host: ObservedHost) -> bool:
    """Whether the member reports another cluster than the recorded one: it was restored from a snapshot."""
    recorded, reported = host.identity, host.status
    return (
        recorded is not None and reported is not None and recorded.cluster_id != reported.cluster_id
    )


def with_joined_members(seen: Observation, desired: Desired, name: str) -> Desired:
    """The desired state without members that have not joined yet. Keeps the member `name`.

    A member that has lost its data counts as not joined: it stays in the member list only until it is replaced.
    """
    listed = {entry.peer_url for entry in seen.entries or ()}
    url = {target.name: desired.member(target.name).peer_url for target in desired.members}
    there = {n for n in url if n == name or (url[n] in listed and not _gone(seen, desired, n))}
    return without_members(seen, desired, frozenset(url) - there)


def with_other_members(seen: Observation, desired: Desired, name: str) -> Desired:
    """The same without this member, whether it is in the member list or not."""
    return without_members(seen, with_joined_members(seen, desired, name), frozenset({name}))


def without_members(seen: Observation, desired: Desired, away: frozenset[str]) -> Desired:
    """The desired state without the members `away`. Tolerates them in the member list."""
    members = tuple(target for target in desired.members if target.name not in away)
    tolerated = {*_urls_besides(seen, {desired.member(target.name).peer_url for target in members})}
    # Without quorum, the member list that shows them cannot be read.
    tolerated |= {
        desired.member(target.name).peer_url for target in desired.members if target.name in away
    }
    return desired.model_copy(update={"members": members, "leaving_urls": tuple(sorted(tolerated))})


def _gone(seen: Observation, desired: Desired, name: str) -> bool:
    entry = listed_entry(seen, desired, name)
    return name in seen.reached and entry is not None and has_lost_data(seen, seen[name], entry)


def leaving_urls(seen: Observation, desired: Desired) -> tuple[str, ...]:
    """The peer URLs of cluster members that are not in the configuration any more."""
    return _urls_besides(seen, {member.peer_url for member in desired.voters})


def _urls_besides(seen: Observation, wanted: set[str]) -> tuple[str, ...]:
    return tuple(entry.peer_url for entry in seen.entries or () if entry.peer_url not in wanted)


def initial_members(initial: InitialSettings) -> dict[str, str]:
    """The names of the members in these settings, by peer URL."""
    return {
        url: name
        for name, _, url in (member.partition("=") for member in initial.cluster.split(","))
    }


def has_started_to_join(seen: Observation, host: ObservedHost) -> bool:
    """Whether etcd was started for this cluster with the current member list. It may have no data yet."""
    initial = host.initial
    if initial is None or not host.unit.started:
        return False
    ours = initial.state == "existing" and initial.token in {
        one.identity.token for one in seen.hosts if one.identity
    }
    return ours and set(initial_members(initial)) == {
        entry.peer_url for entry in seen.entries or ()
    }


def has_lost_data(seen: Observation, host: ObservedHost, entry: Entry) -> bool:
    """Whether the host does not have the data of this entry of the member list.

    Hosts are not read at the same instant: a member that started a moment ago may have no data yet, although the member
    list already has its name. After systemd has restarted etcd, missing data are lost data.
    """
    if host.identity is not None:
        return not matches_entry(host, entry)
    fresh = host.unit.restarts == 0 and has_started_to_join(seen, host)
    return bool(entry.name) and not fresh and (not host.data or host.initial is None)


def former_cluster_ids(seen: Observation) -> set[str]:
    """The IDs that the cluster had before it was restored."""
    origins = [host.identity.origin for host in seen.hosts if host.identity]
    return {known for origin in origins if origin for known in origin.former}


def unrestored_hosts(seen: Observation) -> list[str]:
    """The hosts with data from before a restore: they were lost at that time, and have returned."""
    former = former_cluster_ids(seen)
    return [
        host.name for host in seen.hosts if host.identity and host.identity.cluster_id in former
    ]
