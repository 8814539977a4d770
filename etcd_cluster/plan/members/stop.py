"""Checks whether a cluster keeps its quorum without a member. Pure.

In this module, `healthy_urls` contains the client URLs of the healthy members.
"""

from collections.abc import Collection, Iterable

from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.forced_cluster import refuse_forced_cluster
from etcd_cluster.plan.links import refuse_interruption
from etcd_cluster.plan.members import membership_refusals
from etcd_cluster.plan.questions import is_checked, names_of, quorum_of, voting_entries
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.member_list import leaving_urls
from etcd_cluster.state.member_notes import NO_NOTES, MemberNotes
from etcd_cluster.state.observed import Entry, Observation
from etcd_cluster.state.votes import member_vote

SMALL_CLUSTER = 2  # up to this many voters, stopping any one of them loses quorum


def refuse_stop(
    name: str,
    observation: Observation,
    desired: Desired,
    healthy_urls: Collection[str],
    notes: MemberNotes = NO_NOTES,
) -> Refusal | None:
    """Return a refusal if stopping this member would lose quorum or isolate another member.

    A cluster of one or two members is exempt.
    """
    own_url = desired.member(name).client_url
    if not (desired.known_cluster or observation.identities or observation.statuses):
        return None  # no cluster was ever in use
    if forced := refuse_forced_cluster(observation):
        return forced  # a replaced VM can keep its files
    if member_vote(observation, name) == "down":
        return None
    if not observation.has_quorum:
        return _refuse_stop_unseen(name, observation, desired)
    voter_urls = _voter_urls(observation.member_list)
    size = len(voter_urls)
    if own_url not in voter_urls or _is_small(size, desired, notes):
        return None
    # If no member is healthy, the health request itself failed, and this member may be alive.
    is_dead = name not in observation.reached and bool(healthy_urls) and own_url not in healthy_urls
    healthy_others = len(voter_urls.intersection(healthy_urls) - {own_url})
    if is_dead or healthy_others >= quorum_of(size):
        return refuse_interruption(name, observation) if own_url in healthy_urls else None
    issues = _issues_of_others(name, observation, desired)
    has_learner = size < len(observation.member_list)
    refusal = membership_refusals.stopping_needed_member(
        name, size, healthy_others, issues, desired.stack, has_learner=has_learner
    )
    refusal = membership_refusals.with_rebuilds_first(refusal, name, observation, desired)
    return copy_with(refusal, retryable=_is_join_expected(desired, voter_urls))


def can_stop(entry: Entry, entries: Collection[Entry], healthy_urls: Collection[str]) -> bool:
    """Return whether this voter is healthy and the other healthy voters form a quorum."""
    voter_urls = _voter_urls(entries)
    healthy_voters = voter_urls.intersection(healthy_urls)
    if entry.client_url not in healthy_voters:
        return False
    return len(healthy_voters) - 1 >= quorum_of(len(voter_urls))


def healthy_client_urls(observation: Observation, desired: Desired) -> frozenset[str]:
    """Return the client URLs of voters with quorum, and of leaving members that still respond."""
    voters = [
        host for host in observation.hosts_with_quorum if host.status and not host.status.learner
    ]
    urls = {desired.member(host.name).client_url for host in voters}
    leaving = set(leaving_urls(observation, desired)) - set(observation.failed)
    urls |= {entry.client_url for entry in observation.member_list if entry.peer_url in leaving}
    return frozenset(urls)


def _voter_urls(entries: Iterable[Entry]) -> set[str]:
    return {entry.client_url for entry in voting_entries(entries)}


def _is_small(voters: int, desired: Desired, notes: MemberNotes) -> bool:
    if voters == 1:
        return True
    # Two voters with a third configured member do not count as small: the third is about to join.
    has_few_configured = len(desired.members) <= SMALL_CLUSTER and not notes.export_error
    return voters <= SMALL_CLUSTER and has_few_configured


def _is_join_expected(desired: Desired, voter_urls: Collection[str]) -> bool:
    """Return whether a configured member on an existing host has yet to become a voter.

    `voter_urls` holds the client URLs of the current voters. If such a member joins during this
    run, a refused request to stop another member may succeed when it is retried. Members on new VMs
    are ignored, because Pulumi may create their VMs only after that stop.
    """
    existing = names_of(target for target in desired.members if not target.data_volume)
    return any(desired.member(name).client_url not in voter_urls for name in existing)


def _issues_of_others(name: str, observation: Observation, desired: Desired) -> list[HealthIssue]:
    """Return the fixable health issues of the other members whose hosts were checked."""
    return [
        issue
        for issue in health_issues(observation, desired)
        if issue.fix and issue.member != name and is_checked(observation, issue.member)
    ]


def _refuse_stop_unseen(name: str, observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if a quorum may exist although no reachable host reports one."""
    size = len(desired.members)
    may_vote = [other for other in desired.names if member_vote(observation, other) != "down"]
    if size <= SMALL_CLUSTER or len(may_vote) < quorum_of(size):
        return None
    issues = _issues_of_others(name, observation, desired)
    return membership_refusals.stopping_in_unseen_cluster(name, issues, desired.stack)
