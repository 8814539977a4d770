"""The health check of a cluster. Pure.

Every member must be a healthy voter of one cluster, and have the desired member list.
"""

from collections.abc import Iterable
from typing import NamedTuple

from etcd_cluster.advice.actions import REPLACE_ADOPTED, REVOKE_FORMER, UP, ByHand
from etcd_cluster.advice.fixes import AFTER_FAILED_CHANGE, Fix, Repair, fix_option
from etcd_cluster.advice.health_issue import Cause, HealthIssue
from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.alarms import is_alarm, lasting_errors
from etcd_cluster.state.causes import (
    damage_cause,
    frozen_cause,
    journal_fix,
    known_cause,
    read_journal_text,
    unknown_cause,
    unstarted_voters_cause,
)
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.journal import evidence
from etcd_cluster.state.last_change import revert_fix
from etcd_cluster.state.links import link_cause
from etcd_cluster.state.member_list import (
    has_lost_data,
    listed_entry,
    previous_cluster_ids,
    unrestored_hosts,
)
from etcd_cluster.state.observed import EndpointStatus, Observation, ObservedHost
from etcd_cluster.state.unreachable import unreachable_fix


class _ListedMember(NamedTuple):
    """The fields of a member list entry that the health check compares."""

    name: str
    peer_url: str
    is_learner: bool

    def __str__(self) -> str:
        role = " (learner)" if self.is_learner else ""
        return f"{self.name or 'unstarted'} at {self.peer_url}{role}"


def health_issues(observation: Observation, desired: Desired) -> tuple[HealthIssue, ...]:
    """Return at most one issue per member. The result is empty if the cluster is healthy."""
    issues = []
    for target in desired.members:
        host = observation.reached.get(target.name)
        if host is None:
            issues.append(unreachable_issue(observation, desired, target))
        elif cause := _cause(host, observation, desired, target):
            issue = issue_of(host, cause, final=_is_wait_useless(host, observation))
            issues.append(copy_with(issue, is_stuck=_is_stuck(host, observation)))
    return tuple(issues)


def issue_of(host: ObservedHost, cause: Cause, *, final: bool = False) -> HealthIssue:
    """Return a health issue for the host's member. `final` means that waiting will not help."""
    return HealthIssue(
        **dict(cause),
        member=host.name,
        restarts=host.unit.restarts,
        is_silent=not host.status,
        final=final,
    )


def unreachable_issue(
    observation: Observation, desired: Desired, target: DesiredMember
) -> HealthIssue:
    """Return the health issue of a member whose host was not read."""
    host = next((host for host in observation.unreachable if host.name == target.name), None)
    if host is None:
        return HealthIssue(member=target.name, message="the host was not checked")
    problem = host.problem
    if host.vote == "votes":
        problem = f"etcd serves clients, but {problem}"
    elif host.etcd_answers:
        problem = f"etcd accepts connections, but {problem}"
    elif host.vote == "down" and host.has_answered:
        problem = f"etcd does not vote, and {problem}"
    return HealthIssue(
        member=target.name,
        message=f"{problem}: {host.reason}",
        fix=unreachable_fix(observation, desired, [target.name], again=False),
        # A new VM rejects SSH logins only until cloud-init has run.
        final=host.refused and not target.data_volume,
        has_other_host_key=host.has_other_host_key,
    )


def disagreements(
    observation: Observation, before: Observation | None, desired: Desired
) -> tuple[HealthIssue, ...]:
    """Return issues for members that disagree on the leader or term, or lag behind.

    A member must have applied all entries that were committed when `before` was read. Newer writes
    do not count.
    """
    statuses = {
        target.name: observation.statuses[target.name]
        for target in desired.members
        if target.name in observation.statuses
    }
    newest_term = max((status.term for status in statuses.values()), default=0)
    leaders = {status.leader for status in statuses.values() if status.term == newest_term}
    committed = before.committed_index if before else 0
    issues = []
    for name, status in statuses.items():
        if status.term < newest_term or len(leaders) > 1:
            problem = (
                f"etcd reports leader {status.leader} in term {status.term}; "
                "other members report another leader or a later term"
            )
            issues.append(HealthIssue(member=name, message=problem))
        elif status.applied < committed:
            problem = (
                f"etcd has applied log entry {status.applied}, "
                f"but entry {committed} was committed before"
            )
            issues.append(HealthIssue(member=name, message=problem))
    return tuple(issues)


def repair_action(issues: Iterable[HealthIssue]) -> Repair | ByHand:
    """Return the action to repair the members whose issues have a fix, or else to read journals."""
    issues = tuple(issues)
    if fixes := tuple((issue.member, issue.fix) for issue in issues if issue.fix):
        return Repair(members=tuple(sorted(dict(fixes))), issue_fixes=fixes)
    members = sorted({issue.member for issue in issues})
    return ByHand(
        task="read_journal",
        text=read_journal_text(", ".join(members)),
        members=tuple(members),
    )


def is_down(host: ObservedHost) -> bool:
    """Return whether etcd on this host cannot vote: it is stopped, frozen or in a crash loop."""
    unit = host.unit
    waits_for_restart = unit.sub.startswith("auto-restart")
    starts_again = unit.active == "activating" and unit.restarts > 0
    is_stopped = not unit.is_started or unit.is_queued
    return waits_for_restart or starts_again or host.frozen or is_stopped


def is_restart_needed(host: ObservedHost, target: DesiredMember) -> bool:
    """Return whether the member must restart to run its desired release, settings and certificates.

    Also return True if etcd answers, but it is unknown which files it was started with.
    """
    if host.running is None:
        return host.status is not None
    return host.running != target.file_set.id and host.restart != target.file_set.restart


def is_outdated(host: ObservedHost, target: DesiredMember) -> bool:
    """Return whether the member's release, settings or certificates differ from the desired ones.

    Both the files that are active on the host and those that etcd is running with are checked.
    """
    return host.current != target.file_set.id or is_restart_needed(host, target)


def has_unrecorded_file_set(host: ObservedHost, target: DesiredMember) -> bool:
    """Return whether the member has its desired files, but they are not yet marked as healthy.

    This happens if a run is interrupted between changing a member and recording its health check.
    """
    if host.identity is None or is_outdated(host, target):
        return False
    return host.last_good != host.current


def _is_wait_useless(host: ObservedHost, observation: Observation) -> bool:
    has_wrong_certificate = any(certificate.is_wrong for certificate in host.served)
    return host.frozen or has_wrong_certificate or damage_cause(host, observation) is not None


def _is_stuck(host: ObservedHost, observation: Observation) -> bool:
    """Return whether etcd is stopped, or runs with a known fault that only a repair removes."""
    if host.identity is None or host.former:  # another unit or the kubelet may be starting etcd
        return False
    if host.unstarted_voters:
        return len(host.unstarted_voters) >= len(host.peers)  # then the others are no majority
    if host.runs_without_answer:
        cause = known_cause(host, observation)
        return cause is not None and not cause.evidence
    return not host.status and not host.unit.is_started and not host.unit.has_job


def _cause(
    host: ObservedHost, observation: Observation, desired: Desired, target: DesiredMember
) -> Cause | None:
    """Return the first reason why the member is not healthy; None if it is."""
    if host.name in unrestored_hosts(observation):
        return Cause(message="its data is from before the restore of this cluster")
    has_expired = bool(host.expired) and not is_down(host)
    if problem := _certificate_problem(host) or (host.complaint if has_expired else ""):
        return Cause(message=problem, fix=_renewal_fix(desired) if has_expired else ())
    if host.status is None:
        return _silence_cause(host, observation, desired)
    if cause := link_cause(host, observation):
        return cause
    if cause := unstarted_voters_cause(observation):
        return cause
    if errors := lasting_errors(host, desired):
        alarms = tuple(error.strip() for error in errors if is_alarm(error))
        message = f"etcd reports {'; '.join(errors)}"
        return Cause(message=message, alarms=alarms, evidence=evidence(host))
    problem = (
        _status_problem(host, host.status)
        or _cluster_problem(host, observation, desired)
        or _version_problem(host, host.status, target)
    )
    return Cause(message=problem, evidence=evidence(host)) if problem else None


def _renewal_fix(desired: Desired) -> Fix:
    """Return the fix for expired certificates. The stack cannot renew those of an adoption."""
    if not desired.adopt:
        return (fix_option(UP, note="It renews the certificates, and keeps the data."),)
    note = "Clients without `hosts` then need their new files."
    return (fix_option(REPLACE_ADOPTED, REVOKE_FORMER, UP, note=note),)


def _silence_cause(host: ObservedHost, observation: Observation, desired: Desired) -> Cause:
    """Return why etcd does not answer clients."""
    if (
        cause := known_cause(host, observation)
        or frozen_cause(host)
        or link_cause(host, observation)
        or (unstarted_voters_cause(observation) if host.unstarted_voters else None)
    ):
        return cause
    cause = unknown_cause(host, observation)
    if not cause.fix and _has_failed_first_start(host, observation, desired):
        return copy_with(cause, fix=AFTER_FAILED_CHANGE)
    if reverts := revert_fix(host.name, observation, desired):
        # A host keeps only its latest file sets, so the cause can be an older change.
        return copy_with(cause, fix=(*reverts, *(cause.fix or journal_fix(host, observation))))
    return cause


def _has_failed_first_start(host: ObservedHost, observation: Observation, desired: Desired) -> bool:
    """Return whether etcd fails on a new member although its files are up to date."""
    entry = listed_entry(observation, desired, host.name)
    was_member = host.identity is not None or (entry and has_lost_data(observation, host, entry))
    if was_member:
        return False
    return host.unit.has_failed and not is_outdated(host, desired.target(host.name))


def _certificate_problem(host: ObservedHost) -> str:
    """Return what is wrong with the certificates that etcd serves, or ""."""
    for certificate in host.served:
        port, serial = certificate.port, certificate.serial
        if serial and certificate.complaint:
            return f"the certificate on the {port} port is not valid: {certificate.complaint}"
        # If etcd does not answer at all, another health issue reports this.
        if serial != certificate.wanted and (serial or host.status):
            served = f"the certificate with serial {serial}" if serial else "no certificate"
            return (
                f"the {port} port serves {served}; "
                f"it must serve the certificate with serial {certificate.wanted}"
            )
    return ""


def _status_problem(host: ObservedHost, status: EndpointStatus) -> str:
    if status.leader == "0" or not host.has_quorum:
        detail = f"; {host.complaint}" if host.complaint else ""
        return f"etcd reports no leader, or has no quorum{detail}"
    if status.learner:
        return "the member is a learner, not a voter"
    return ""


def _cluster_problem(host: ObservedHost, observation: Observation, desired: Desired) -> str:
    cluster_ids = sorted(set(observation.cluster_ids) - previous_cluster_ids(observation))
    if len(cluster_ids) > 1:
        return f"the hosts report more than one cluster ID: {', '.join(cluster_ids)}"
    listed = {
        _ListedMember(entry.name, entry.peer_url, entry.learner)
        for entry in host.entries or ()
        if entry.peer_url not in desired.leaving_urls
    }
    configured = {
        _ListedMember(member.name, member.peer_url, is_learner=False) for member in desired.voters
    }
    if listed != configured:
        return f"the member list is {_list_text(listed)} instead of {_list_text(configured)}"
    return ""


def _list_text(members: set[_ListedMember]) -> str:
    return f"[{', '.join(map(str, sorted(members)))}]"


def _version_problem(host: ObservedHost, status: EndpointStatus, target: DesiredMember) -> str:
    """Return a message if etcd runs from the desired files but reports another version, or ""."""
    if host.running != target.file_set.id or status.version == target.file_set.version:
        return ""
    return f"etcd {status.version} runs instead of etcd {target.file_set.version}"
