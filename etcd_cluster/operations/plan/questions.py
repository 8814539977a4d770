"""Questions about the members that many plans ask. Pure."""

from collections.abc import Collection, Iterable

from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.operations.state.causes import damage_cause
from etcd_cluster.operations.state.desired import Desired, DesiredMember
from etcd_cluster.operations.state.health import health_issues, is_outdated
from etcd_cluster.operations.state.member_list import leaving_urls, listed_entry
from etcd_cluster.operations.state.observed import Entry, Observation, ObservedHost


def names_of(members: Iterable[DesiredMember | ObservedHost]) -> tuple[str, ...]:
    """The names of these members or hosts, in their order."""
    return tuple(member.name for member in members)


def with_only(desired: Desired, names: Collection[str]) -> Desired:
    """The desired state with only these of its members."""
    members = tuple(target for target in desired.members if target.name in names)
    return copy_with(desired, members=members)


def reached_members(seen: Observation, desired: Desired) -> list[DesiredMember]:
    """The configured members whose hosts answer."""
    return [target for target in desired.members if target.name in seen.reached]


def outdated_members(seen: Observation, desired: Desired) -> tuple[str, ...]:
    """The members whose hosts answer, and that have another file set than the desired one."""
    reached = reached_members(seen, desired)
    return names_of(target for target in reached if is_outdated(seen[target.name], target))


def unhealthy_members(seen: Observation, desired: Desired) -> set[str]:
    """The configured members that have a health issue."""
    return {issue.member for issue in health_issues(seen, desired)}


def unlisted_members(seen: Observation, desired: Desired, names: Iterable[str]) -> frozenset[str]:
    """Those of these members that are not in the member list."""
    return frozenset(name for name in names if not listed_entry(seen, desired, name))


def members_with_data(seen: Observation) -> tuple[str, ...]:
    """The members whose hosts have a data directory of etcd."""
    return names_of(host for host in seen.hosts if host.data)


def members_in_firewalls(seen: Observation) -> set[str]:
    """The members that the firewalls of recorded members name, also if they are not configured."""
    return {peer for name in seen.identities for peer in seen[name].peers}


def repairable_voters(seen: Observation) -> list[ObservedHost]:
    """The hosts of recorded members whose data are not known to be lost or damaged."""
    return [
        host
        for host in seen.hosts
        if host.identity and (host.data or host.unmounted) and not damage_cause(host, seen)
    ]


def can_repairs_bring_quorum(seen: Observation, desired: Desired) -> bool:
    """Whether the cluster can get quorum without the hosts that are unreachable.

    Without quorum, only the firewalls show who the members are: one that is new in the
    configuration has no vote yet, and one that is not configured any more still has one.
    """
    members = members_in_firewalls(seen) or set(desired.names)
    leaving = members.difference(desired.names)
    return len(repairable_voters(seen)) + len(leaving) >= quorum_of(len(members))


def voting_entries(entries: Iterable[Entry]) -> list[Entry]:
    """The member list without learners."""
    return [entry for entry in entries if not entry.learner]


def unconfigured_votes(seen: Observation, desired: Desired) -> int:
    """The number of voters that answer, but are not among the desired members."""
    voter_urls = {entry.peer_url for entry in voting_entries(seen.member_list)}
    return len(voter_urls.intersection(leaving_urls(seen, desired)).difference(seen.failed))


def is_checked(seen: Observation, name: str) -> bool:
    """Whether the observation has this member's host, as reachable or as unreachable."""
    return name in seen.reached or name in seen.why_unreachable


def quorum_of(size: int) -> int:
    """The number of members that a cluster with so many voters needs."""
    return size // 2 + 1


def has_healthy_majority(seen: Observation, desired: Desired) -> bool:
    """Whether enough of the configured members are healthy for a quorum."""
    size = len(desired.members)
    return size - len(health_issues(seen, desired)) >= quorum_of(size)


def restoring_members(seen: Observation) -> tuple[str, ...]:
    """The members on whose hosts a restore has begun and not ended, sorted."""
    return tuple(sorted(host.name for host in seen.hosts if host.has_begun_restore))
