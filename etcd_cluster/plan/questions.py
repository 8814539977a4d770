"""Queries about members and quorum that are shared by the planners. Pure."""

from collections.abc import Collection, Iterable

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd import paths
from etcd_cluster.state.causes import damage_cause, read_only_cause
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.health import health_issues, is_outdated
from etcd_cluster.state.member_list import leaving_urls, listed_entry
from etcd_cluster.state.observed import Entry, Observation, ObservedHost


def names_of(members: Iterable[DesiredMember | ObservedHost]) -> tuple[str, ...]:
    """Return the names of these members or hosts, in the same order."""
    return tuple(member.name for member in members)


def with_only(desired: Desired, names: Collection[str]) -> Desired:
    """Return a copy of the desired state that contains only the named members."""
    members = tuple(target for target in desired.members if target.name in names)
    return copy_with(desired, members=members)


def reached_members(observation: Observation, desired: Desired) -> list[DesiredMember]:
    """Return the configured members whose hosts are reachable."""
    return [target for target in desired.members if target.name in observation.reached]


def outdated_members(observation: Observation, desired: Desired) -> tuple[str, ...]:
    """Return the names of the reachable members that do not use their desired files yet."""
    reached = reached_members(observation, desired)
    return names_of(target for target in reached if is_outdated(observation[target.name], target))


def unhealthy_members(observation: Observation, desired: Desired) -> set[str]:
    """Return the configured members that have a health issue."""
    return {issue.member for issue in health_issues(observation, desired)}


def unlisted_members(
    observation: Observation, desired: Desired, names: Iterable[str]
) -> frozenset[str]:
    """Return the given names that are not in etcd's member list."""
    return frozenset(name for name in names if not listed_entry(observation, desired, name))


def members_with_data(observation: Observation) -> tuple[str, ...]:
    """Return the names of the members whose hosts have an etcd data directory."""
    return names_of(host for host in observation.hosts if host.data)


def read_only_members(observation: Observation) -> tuple[str, ...]:
    """Return the names of the members that are down on a read-only file system."""
    return names_of(host for host in observation.hosts if read_only_cause(host))


def hosts_of_other_stacks(observation: Observation, desired: Desired) -> tuple[str, ...]:
    """Return the hosts whose etcd is neither this stack's cluster nor one that it has restored."""
    own_clusters = (desired.known_cluster, desired.restored_cluster)
    return observation.foreign_hosts(desired.token_prefix, *own_clusters)


def unwritable_members(observation: Observation) -> tuple[str, ...]:
    """Return the members on whose hosts no file of this program can change. etcd may still run."""
    return names_of(host for host in observation.hosts if host.read_only == str(paths.ROOT))


def members_in_firewalls(observation: Observation) -> set[str]:
    """Return the member names in the firewall rules of all hosts that have a member identity."""
    return {peer for name in observation.identities for peer in observation[name].peers}


def repairable_voters(observation: Observation) -> list[ObservedHost]:
    """Return the hosts with a member identity whose data is not known to be lost or damaged."""
    return [
        host
        for host in observation.hosts
        if host.identity and (host.data or host.unmounted) and not damage_cause(host, observation)
    ]


def can_repairs_bring_quorum(observation: Observation, desired: Desired) -> bool:
    """Return whether repairs can restore the cluster's quorum without the unreachable hosts.

    etcd's member list cannot be read without quorum, so the members are taken from the hosts'
    firewall rules. The configuration is not reliable for this: a newly configured member has no
    vote yet, and one that was removed from the configuration still has its vote.
    """
    members = members_in_firewalls(observation) or set(desired.names)
    leaving = members.difference(desired.names)
    size = len(members) + len(observation.unstarted_voters)
    return len(repairable_voters(observation)) + len(leaving) >= quorum_of(size)


def voting_entries(entries: Iterable[Entry]) -> list[Entry]:
    """Return the member list without learners."""
    return [entry for entry in entries if not entry.learner]


def unconfigured_votes(observation: Observation, desired: Desired) -> int:
    """Count the voters that respond but are not among the desired members."""
    voter_urls = {entry.peer_url for entry in voting_entries(observation.member_list)}
    return len(
        voter_urls.intersection(leaving_urls(observation, desired)).difference(observation.failed)
    )


def is_checked(observation: Observation, name: str) -> bool:
    """Return whether the observation covers this member's host, reachable or not."""
    return name in observation.reached or name in observation.why_unreachable


def quorum_of(size: int) -> int:
    """Return the number of members that form a quorum among `size` voters."""
    return size // 2 + 1


def has_healthy_majority(observation: Observation, desired: Desired) -> bool:
    """Return whether enough of the configured members are healthy for a quorum."""
    size = len(desired.members)
    return size - len(health_issues(observation, desired)) >= quorum_of(size)


def restoring_members(observation: Observation) -> tuple[str, ...]:
    """Return the sorted names of the members whose hosts have an unfinished restore."""
    return tuple(sorted(host.name for host in observation.hosts if host.has_begun_restore))
