"""Compares the member list of a running cluster with the hosts and the configuration. Pure."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Entry, InitialSettings, Observation, ObservedHost


def find_entry(entries: tuple[Entry, ...], peer_url: str) -> Entry | None:
    """Return the member list entry with this peer URL, or None.

    A name does not identify a member: before its first start it has none.
    """
    return next((entry for entry in entries if entry.peer_url == peer_url), None)


def listed_entry(observation: Observation, desired: Desired, name: str) -> Entry | None:
    """Return this member's entry in etcd's member list; None if unlisted or without quorum."""
    return find_entry(observation.member_list, desired.member(name).peer_url)


def is_entry_of(entry: Entry, name: str) -> bool:
    """Return whether the member list entry has this name, or no name yet."""
    return entry.name in {"", name}


def matches_entry(host: ObservedHost, entry: Entry) -> bool:
    """Return whether the host has data and the same member ID as this member list entry."""
    if not host.data or host.identity is None:
        return False
    # After a restore from a snapshot, the member has another ID than the recorded one.
    member = host.status or host.identity
    return member.member_id == entry.id


def other_peer_urls(observation: Observation, desired: Desired) -> dict[str, str]:
    """Return the peer URLs in etcd's member list that differ from the configured ones, by name."""
    urls_by_id = {entry.id: entry.peer_url for entry in observation.member_list}
    other_urls = {}
    for name, identity in observation.identities.items():
        url = urls_by_id.get(identity.member_id)
        if observation[name].data and url and url != desired.member(name).peer_url:
            other_urls[name] = url
    return other_urls


def leaving_urls(observation: Observation, desired: Desired) -> tuple[str, ...]:
    """Return the peer URLs of cluster members that are not in the configuration any more."""
    configured = {member.peer_url for member in desired.voters}
    return tuple(
        entry.peer_url for entry in observation.member_list if entry.peer_url not in configured
    )


def with_joined_members(observation: Observation, desired: Desired, name: str) -> Desired:
    """Return the desired state with only `name` and the members that have joined."""
    not_joined = frozenset(
        target.name
        for target in desired.members
        if not _has_joined(observation, desired, target.name)
    )
    return without_members(observation, desired, not_joined - {name})


def with_other_members(observation: Observation, desired: Desired, name: str) -> Desired:
    """Return the desired state with only the members that have joined, leaving out `name`."""
    return without_members(
        observation, with_joined_members(observation, desired, name), frozenset({name})
    )


def without_members(observation: Observation, desired: Desired, away: frozenset[str]) -> Desired:
    """Return the desired state without the members in `away`.

    A health check with the result tolerates extra entries in etcd's member list: the members in
    `away`, and any that are not in the configuration.
    """
    members = tuple(target for target in desired.members if target.name not in away)
    staying_urls = {desired.member(target.name).peer_url for target in members}
    tolerated = _listed_urls(observation) - staying_urls
    # Without quorum, the member list that shows them cannot be read.
    tolerated |= {member.peer_url for member in desired.voters if member.name in away}
    return copy_with(desired, members=members, leaving_urls=tuple(sorted(tolerated)))


def _has_joined(observation: Observation, desired: Desired, name: str) -> bool:
    """Return whether etcd lists the member, and its host is not known to have lost its data."""
    entry = listed_entry(observation, desired, name)
    if entry is None:
        return False
    return name not in observation.reached or not has_lost_data(
        observation, observation[name], entry
    )


def _listed_urls(observation: Observation) -> set[str]:
    return {entry.peer_url for entry in observation.member_list}


def initial_members(initial: InitialSettings) -> dict[str, str]:
    """Return the member names in etcd's `initial-cluster` setting, by peer URL."""
    names = {}
    for member in initial.cluster.split(","):
        name, _, url = member.partition("=")
        names[url] = name
    return names


def has_started_to_join(observation: Observation, host: ObservedHost) -> bool:
    """Return whether etcd on this host was started to join the cluster's current members.

    It may have no data yet.
    """
    initial = host.initial
    if initial is None or not host.unit.is_started:
        return False
    tokens = {identity.token for identity in observation.identities.values()}
    is_for_this_cluster = initial.state == "existing" and initial.token in tokens
    return is_for_this_cluster and set(initial_members(initial)) == _listed_urls(observation)


def has_lost_data(observation: Observation, host: ObservedHost, entry: Entry) -> bool:
    """Return whether the host lacks the data of the member that `entry` lists."""
    if host.has_other_etcd and host.status:  # a former etcd keeps its data elsewhere
        return False
    if host.identity is not None:
        return not matches_entry(host, entry)
    if not entry.name:  # the member never started
        return False
    # Hosts are not read at the same instant: a member that started a moment ago may have no data
    # yet, although the member list has its name. After a restart, missing data is lost data.
    if host.unit.restarts == 0 and has_started_to_join(observation, host):
        return False
    return not host.data or host.initial is None


def running_without_data(observation: Observation, desired: Desired) -> list[str]:
    """Return the listed members whose etcd answers although their data is missing on disk."""
    return [
        name
        for name in desired.names
        if name in observation.reached and observation[name].status
        if (entry := listed_entry(observation, desired, name))
        and has_lost_data(observation, observation[name], entry)
    ]


def has_new_cluster_id(host: ObservedHost) -> bool:
    """Return whether the member's cluster ID differs from the recorded one, as after a restore."""
    if host.identity is None or host.status is None:
        return False
    return host.identity.cluster_id != host.status.cluster_id


def previous_cluster_ids(observation: Observation) -> set[str]:
    """Return the IDs that the cluster had before it was restored."""
    return {cluster_id for origin in observation.origins for cluster_id in origin.former}


def unrestored_hosts(observation: Observation) -> list[str]:
    """Return the hosts that missed a restore, and came back with data from before it."""
    previous_ids = previous_cluster_ids(observation)
    return [
        name
        for name, identity in observation.identities.items()
        if identity.cluster_id in previous_ids
    ]


def without_ended_restores(observation: Observation) -> Observation:
    """Return the observation without the restore records that failed disks keep showing.

    The others have finished that restore, and recorded such a host as lost. If its disk works
    again, the record counts again, so that the host can finish its part.
    """
    ended = {
        (host.token, name)
        for host in observation.hosts
        if host.origin and not host.restore
        for name in host.origin.lost
    }
    broken = [host for host in observation.hosts if host.read_only or host.unmounted]
    left_out = [host for host in broken if (host.restore_token, host.name) in ended]
    return observation.with_hosts(*(copy_with(host, restore=None) for host in left_out))


def without_unreachable(observation: Observation, desired: Desired) -> Desired:
    """Return the desired state without the members whose hosts are unreachable."""
    if not observation.unreachable:
        return desired
    return without_members(observation, desired, frozenset(observation.why_unreachable))


def installed_members(observation: Observation) -> list[ObservedHost]:
    """Return the hosts of fully set up members, unless they were removed or are in a restore.

    An etcd that still has to be adopted is omitted too.
    """
    listed = {entry.id for entry in observation.member_list}
    return [
        host
        for host in observation.hosts
        if host.identity and host.data and host.current
        if not host.has_begun_restore and not host.former
        if (host.status or host.identity).member_id in listed or not observation.has_quorum
    ]


def running_members(observation: Observation) -> list[ObservedHost]:
    """Return the hosts of the installed members that answer clients."""
    return [host for host in installed_members(observation) if host.status]


def unconfigured_entries(observation: Observation, desired: Desired) -> list[Entry]:
    """Return the member list entries that are not in the configuration."""
    urls = leaving_urls(observation, desired)
    return [entry for entry in observation.member_list if entry.peer_url in urls]
