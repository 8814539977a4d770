"""Plans how a member leaves a running cluster. Pure."""

from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.plan.links import refuse_translated_links
from etcd_cluster.plan.members import membership_refusals
from etcd_cluster.plan.questions import (
    quorum_of,
    unconfigured_votes,
    unlisted_members,
    voting_entries,
)
from etcd_cluster.plan.refusals import FOREIGN
from etcd_cluster.plan.rollout.upgrade import refuse_other_minor
from etcd_cluster.plan.steps import ArchiveData, Plan, Refusal, RemoveMember
from etcd_cluster.state.alarms import without_quota
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.member_list import find_entry, is_entry_of, listed_entry, without_members
from etcd_cluster.state.member_notes import NO_NOTES, MemberNotes
from etcd_cluster.state.observed import Entry, Observation
from etcd_cluster.state.unreachable import bring_back_option
from etcd_cluster.state.votes import member_vote


def plan_leave(
    observation: Observation, desired: Desired, name: str, notes: MemberNotes = NO_NOTES
) -> Plan | Refusal:
    """Plan to remove the member and archive its data, provided that the others keep quorum."""
    if refusal := _refuse_unseen_cluster(observation, desired, name):
        return refusal
    if refusal := _refuse_last_member(observation, desired, name, notes):
        return refusal
    if why_nothing_to_leave(observation, desired, name):
        return ()
    if not observation.has_quorum:
        others = _other_recorded_members(observation, name)
        return membership_refusals.leaving_without_quorum(
            desired.target(name), others, health_issues(observation, desired), desired.stack
        )
    archive = ArchiveData(members=(name,), reason="this member was removed")
    entry = listed_entry(observation, desired, name)
    if entry is None:
        return (archive,)
    if refusal := _refuse_removal(observation, desired, name, entry, notes):
        return refusal
    reason = "its host is removed or replaced"
    remove = RemoveMember(members=(name,), peer_url=entry.peer_url, reason=reason)
    return (remove, archive) if name in observation.reached else (remove,)


def can_skip_leave(
    observation: Observation, desired: Desired, name: str, notes: MemberNotes = NO_NOTES
) -> bool:
    """Return whether the machine of `name` can be replaced without first removing it from etcd.

    This is allowed only if the replacement deletes none of the member's data. The old member is
    then removed from etcd later, when the member on the new machine joins. An unreachable host is
    replaced this way only if its member is down, and the cluster has quorum. Otherwise it may come
    back with data that is needed, so the stack must keep track of it. A host that answers but
    denies access is given up only after its member has left, because etcd may start there again.
    """
    if name in observation.reached:
        return not observation[name].has_member_files
    if desired.target(name).data_volume:
        return notes.vm_deleted
    is_kept_by_pulumi = name in desired.preflight.existing
    is_silent = not observation.unreachable_host(name).has_answered
    is_spare = is_silent and observation.has_quorum and member_vote(observation, name) == "down"
    return observation.has_other_host_key(name) or (is_kept_by_pulumi and is_spare)


def has_left(observation: Observation, desired: Desired, name: str) -> bool:
    """Return whether a quorum confirms that `name` is not a member."""
    entry = listed_entry(observation, desired, name)
    return observation.has_quorum and not (entry and is_entry_of(entry, name))


def can_release_host(observation: Observation, desired: Desired, name: str) -> bool:
    """Return whether the member has left, or is down and has no data that can be read."""
    has_data = name in observation.reached and observation[name].data
    is_dead = member_vote(observation, name) == "down" and not has_data
    return is_dead or has_left(observation, desired, name)


def why_nothing_to_leave(observation: Observation, desired: Desired, name: str) -> str:
    """Return why the member `name` need not be removed from a cluster, or "" if it must be."""
    if name in observation.foreign_hosts(desired.token_prefix, desired.known_cluster):
        return f"{name} {FOREIGN}"
    if not _is_cluster_seen(observation, name):
        reasons = f" ({observation.unreachable_text})" if observation.unreachable_text else ""
        return f"no reachable host reports a cluster that {name} could leave{reasons}"
    entry = listed_entry(observation, desired, name)
    if entry and not is_entry_of(entry, name):
        return (
            f"{name} is not a member of the cluster: the member at {entry.peer_url} is {entry.name}"
        )
    if not observation.has_quorum or entry or _was_removed(observation, name):
        return ""
    return f"{name} is not a member of the cluster"


def _other_recorded_members(observation: Observation, name: str) -> set[str]:
    return observation.identities.keys() - {name}


def _is_cluster_seen(observation: Observation, name: str) -> bool:
    """Return whether a host has quorum, or another host has the identity of a member."""
    return observation.has_quorum or bool(_other_recorded_members(observation, name))


def _was_removed(observation: Observation, name: str) -> bool:
    """Return whether `name`, which etcd does not list, was once a member of this cluster.

    That is the case if its host has the same etcd cluster token as a member with quorum.
    """
    host = observation.reached.get(name)
    if host is None or host.token is None:
        return False
    return any(
        other.token == host.token for other in observation.hosts_with_quorum if other.name != name
    )


def _refuse_unseen_cluster(observation: Observation, desired: Desired, name: str) -> Refusal | None:
    """Return a refusal if no quorum is visible, but unreachable hosts may be running a cluster."""
    unreachable = {
        host.name: observation.why_unreachable[host.name]
        for host in observation.unreachable
        # A reinstalled host runs no cluster, and its new key is used only after this step.
        if host.name != name and (host.has_open_port or not host.has_other_host_key)
    }
    is_seen = _is_cluster_seen(observation, name) and not observation.has_only_unread_quorum
    if not unreachable or is_seen:
        return None
    # A new host key would not help, because this check logs in with the recorded one.
    away = [one for one in unreachable if not observation.has_other_host_key(one)]
    bring_back = bring_back_option(observation, desired, away) if away else None
    return membership_refusals.leaving_unseen_cluster(name, unreachable, bring_back, desired.stack)


def _refuse_last_member(
    observation: Observation, desired: Desired, name: str, notes: MemberNotes
) -> Refusal | None:
    """Return a refusal if no cluster is visible, but this member may run it or have its data.

    Pulumi deletes the volumes of a VM next. An existing host keeps its data.
    """
    member = desired.target(name)
    # The input of `leave` has no cluster ID. Only the export of the stack does.
    may_have_cluster = desired.known_cluster or notes.export_error
    if not may_have_cluster or _is_cluster_seen(observation, name):
        return None
    if host := observation.reached.get(name):
        is_needed = member.data_volume and host.data and host.identity is not None
    else:
        is_needed = notes.has_domain or observation.unreachable_host(name).may_be_running
    return membership_refusals.leaving_last(member) if is_needed else None


def _refuse_removal(
    observation: Observation, desired: Desired, name: str, entry: Entry, notes: MemberNotes
) -> Refusal | None:
    # Without a preview, only this check prevents the removal of a member that could not rejoin with
    # its new release.
    if notes.returning:
        refusal = refuse_other_minor(observation, desired, name, notes.returning)
        if refusal:
            return refusal
    # A new VM gets the same address, and so the same source NAT.
    is_rebuilt = notes.returning and desired.target(name).data_volume
    if is_rebuilt and (refusal := refuse_translated_links(name, observation)):
        return refusal
    if entry.learner:
        return None
    return _refuse_weak_leave(observation, desired, name, notes)


def _refuse_weak_leave(
    observation: Observation, desired: Desired, name: str, notes: MemberNotes
) -> Refusal | None:
    """Return a refusal if the cluster could lose its quorum without this voter.

    A voter that is down may leave if the healthy members are a majority of the rest:
    the cluster is safer without it.
    """
    others = [host for host in observation.hosts_with_quorum if host.name != name]
    healthy = [host for host in others if host.status and not host.status.learner]
    if not healthy:
        return membership_refusals.leaving_last(desired.target(name))
    size = len(voting_entries(observation.member_list))
    is_answering = name in observation.statuses or observation.unreachable_host(name).etcd_answers
    if not is_answering and len(healthy) + unconfigured_votes(observation, desired) >= quorum_of(
        size - 1
    ):
        return None
    unlisted = unlisted_members(observation, desired, desired.names)
    issues = _issues_before_leave(
        observation, without_members(observation, desired, unlisted), name
    )
    later = unlisted.intersection((*notes.newcomers, *desired.unconfigured))
    missing = unlisted - later if size < len(desired.names) - len(later) else ()
    if missing or issues:
        blocked = membership_refusals.leaving_a_weak_cluster(desired.target(name), missing, issues)
        return membership_refusals.with_rebuilds_first(blocked, name, observation, desired)
    return None


def _issues_before_leave(
    observation: Observation, desired: Desired, name: str
) -> list[HealthIssue]:
    """Return the health issues of all other members."""
    if member_vote(observation, name) == "down":
        # Members with a full database still vote, and get a larger quota only after this repair.
        desired = without_quota(desired)
    issues = [issue for issue in health_issues(observation, desired) if issue.member != name]
    for peer_url in observation.failed:
        entry = find_entry(observation.member_list, peer_url)
        member = entry.name if entry and entry.name else peer_url
        issues.append(HealthIssue(member=member, message="etcd does not answer"))
    return issues
