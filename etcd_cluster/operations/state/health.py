"""The health check: every member is a healthy voter of one cluster and has the desired member list. Pure."""

from collections.abc import Iterable

from etcd_cluster.operations.sentences import problem_with_fix
from etcd_cluster.operations.state.alarms import lasting_errors
from etcd_cluster.operations.state.causes import Cause, damage_cause, known_cause, unknown_cause
from etcd_cluster.operations.state.desired import Desired, DesiredMember, Record
from etcd_cluster.operations.state.fixes import AFTER_FAILED_CHANGE, ByHand, Fix, Repair
from etcd_cluster.operations.state.member_list import (
    former_cluster_ids,
    has_lost_data,
    listed_entry,
    unrestored_hosts,
)
from etcd_cluster.operations.state.observed import EndpointStatus, Observation, ObservedHost
from etcd_cluster.operations.state.unreachable import unreachable_fix


class HealthIssue(Record):
    """Why one member is not healthy."""

    member: str
    words: str
    fix: Fix = ()  # none: the member waits for others, or the plan repairs it
    journal: str = ""
    restarts: int = 0
    final: bool = False  # waiting does not help

    @property
    def headline(self) -> str:
        """The member and the reason in one line."""
        return f"{self.member}: {self.words}"

    def without_journal(self) -> "HealthIssue":
        """The same issue, for a text that needs only its cause and its fix."""
        return self.model_copy(update={"journal": ""})

    def __str__(self) -> str:
        """The headline with the fix, and below it the last lines of the journal."""
        lines = [f"    {line}" for line in self.journal.splitlines()]
        heading = [problem_with_fix(self.headline, self.fix).replace("\n", "\n  ")]
        return "\n".join(
            [*heading, *(["  the last lines of its journal:", *lines] if lines else [])]
        )


def repair_action(issues: Iterable[HealthIssue]) -> Repair | ByHand:
    """Names the members that have a fix. If none has one, only their journals can help."""
    issues = tuple(issues)
    if repairable := {issue.member for issue in issues if issue.fix}:
        return Repair(members=tuple(sorted(repairable)))
    members = tuple(sorted({issue.member for issue in issues}))
    words = f"remove the cause that 'journalctl -u etcd' shows on {', '.join(members)}"
    return ByHand(task="read_journal", words=words, members=members)


def is_restart_needed(host: ObservedHost, target: DesiredMember) -> bool:
    """Whether the member needs a restart to run the desired revision.

    This is also true if etcd answers, but its running revision cannot be read.
    """
    if host.running is None:
        return host.status is not None
    return host.running != target.revision.id and host.restart != target.revision.restart


def is_outdated(host: ObservedHost, target: DesiredMember) -> bool:
    """Whether the current or the running revision of the member is not the desired one."""
    return host.current != target.revision.id or is_restart_needed(host, target)


def health_issues(seen: Observation, desired: Desired) -> tuple[HealthIssue, ...]:
    """At most one health issue for each member; empty if the whole cluster is healthy."""
    issues = []
    for target in desired.members:
        if target.name not in seen.reached:
            issues.append(unreachable_issue(seen, desired, target))
        elif found := _cause(seen[target.name], seen, desired, target):
            host = seen[target.name]
            final = any(port.is_wrong for port in host.served) or bool(damage_cause(host, seen))
            issues.append(issue_of(host, found).model_copy(update={"final": final}))
    return tuple(issues)


def issue_of(host: ObservedHost, found: Cause) -> HealthIssue:
    """The health issue with this cause."""
    return HealthIssue(
        member=host.name,
        words=found.words,
        fix=found.fix,
        journal=host.journal,
        restarts=host.unit.restarts,
    )


def unreachable_issue(seen: Observation, desired: Desired, target: DesiredMember) -> HealthIssue:
    """The health issue of a member whose host was not read.

    If an existing host refuses the login, waiting does not help. A new VM accepts the login after cloud-init has run.
    """
    unreachable = next((host for host in seen.unreachable if host.name == target.name), None)
    if unreachable is None:
        return HealthIssue(member=target.name, words="the host was not checked")
    words = f"{'no access to the host' if unreachable.refused else 'the host is unreachable'}: {unreachable.reason}"
    final = unreachable.refused and not target.data_volume
    fix = unreachable_fix(seen, desired, [target.name], again=False)
    return HealthIssue(member=target.name, words=words, fix=fix, final=final)


def has_unrecorded_revision(host: ObservedHost, target: DesiredMember) -> bool:
    """Whether the member has the desired revision, but an interrupted run did not record it as the last good one."""
    return (
        host.identity is not None
        and not is_outdated(host, target)
        and host.last_good != host.current
    )


def disagreements(
    seen: Observation, before: Observation | None, desired: Desired
) -> tuple[HealthIssue, ...]:
    """Differences between healthy members: the leader, the term, and log entries that are not applied.

    A member must have applied all entries that were committed when `before` was read. Newer writes do not count.
    """
    statuses = {
        target.name: seen[target.name].status
        for target in desired.members
        if target.name in seen.reached
    }
    known = {name: status for name, status in statuses.items() if status}
    newest = max((status.term for status in known.values()), default=0)
    leaders = {status.leader for status in known.values() if status.term == newest}
    due = (
        max((host.status.index for host in before.hosts if host.status), default=0) if before else 0
    )
    issues = []
    for name, status in known.items():
        if status.term < newest or len(leaders) > 1:
            words = (
                f"etcd reports leader {status.leader} in term {status.term}; other members report another leader or a "
                "later term"
            )
            issues.append(HealthIssue(member=name, words=words))
        elif status.applied < due:
            words = (
                f"etcd has applied log entry {status.applied}, but entry {due} was committed before"
            )
            issues.append(HealthIssue(member=name, words=words))
    return tuple(issues)


def _cause(
    host: ObservedHost, seen: Observation, desired: Desired, target: DesiredMember
) -> Cause | None:
    """The first reason why the member is not healthy; None if it is."""
    if words := _former_data(host, seen) or _wrong_certificate(host):
        return Cause(words=words)
    if host.status is None:
        return known_cause(host, seen) or _with_first_start(
            unknown_cause(host, seen), host, seen, desired
        )
    words = _reported(host, host.status, seen, desired) or _wrong_version(host, target)
    return Cause(words=words) if words else None


def _with_first_start(
    found: Cause, host: ObservedHost, seen: Observation, desired: Desired
) -> Cause:
    """The cause with a fix, if etcd of a new member ends with the desired revision: it has none to roll back to."""
    entry = listed_entry(seen, desired, host.name)
    is_new = host.identity is None and not (entry and has_lost_data(seen, host, entry))
    is_stuck = is_new and host.unit.has_failed and not is_outdated(host, desired.target(host.name))
    return (
        found.model_copy(update={"fix": AFTER_FAILED_CHANGE})
        if is_stuck and not found.fix
        else found
    )


def _reported(
    host: ObservedHost, status: EndpointStatus, seen: Observation, desired: Desired
) -> str:
    if errors := lasting_errors(host, desired):
        return f"etcd reports {'; '.join(errors)}"
    if status.leader == "0" or host.entries is None:
        return f"etcd reports no leader, or has no quorum{'; ' + host.complaint if host.complaint else ''}"
    if status.learner:
        return "the member is a learner, not a voter"
    return _wrong_cluster(host, seen, desired)


def _former_data(host: ObservedHost, seen: Observation) -> str:
    return (
        "its data are from before the restore of this cluster"
        if host.name in unrestored_hosts(seen)
        else ""
    )


def _wrong_certificate(host: ObservedHost) -> str:
    """What is wrong with the certificates that etcd serves, seen from its own host."""
    for port in host.served:
        if port.serial and port.complaint:
            return f"the certificate on the {port.port} port is not valid: {port.complaint}"
        # If etcd does not answer at all, another health issue reports this.
        if port.serial != port.wanted and (port.serial or host.status):
            served = (
                f"the certificate with serial {port.serial}" if port.serial else "no certificate"
            )
            return f"the {port.port} port serves {served}; it must serve the certificate with serial {port.wanted}"
    return ""


def _wrong_cluster(host: ObservedHost, seen: Observation, desired: Desired) -> str:
    if len(ids := sorted({*seen.cluster_ids} - former_cluster_ids(seen))) > 1:
        return f"the hosts report more than one cluster ID: {', '.join(ids)}"
    staying = [entry for entry in host.entries or () if entry.peer_url not in desired.leaving_urls]
    members = {(entry.name, entry.peer_url, entry.learner) for entry in staying}
    wanted = {(member.name, member.peer_url, False) for member in desired.voters}
    if members != wanted:
        return f"the member list is {_names(members)} instead of {_names(wanted)}"
    return ""


def _wrong_version(host: ObservedHost, target: DesiredMember) -> str:
    """A wrong version although the desired revision runs: the release directory has another version than its name."""
    if (
        host.status is None
        or host.running != target.revision.id
        or host.status.version == target.revision.version
    ):
        return ""
    return f"etcd {host.status.version} runs instead of etcd {target.revision.version}"


def _names(members: set[tuple[str, str, bool]]) -> str:
    texts = [
        f"{name or 'unstarted'} at {peer}{' (learner)' if learner else ''}"
        for name, peer, learner in sorted(members)
    ]
    return f"[{', '.join(texts)}]"


def is_down(host: ObservedHost) -> bool:
    """Whether etcd on this host does not vote: it is stopped, or crashes again and again."""
    unit = host.unit
    again = unit.sub.startswith("auto-restart") or (
        unit.active == "activating" and unit.restarts > 0
    )
    return again or not unit.started
