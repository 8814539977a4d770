"""Waits for a member after its machine was created.

The Pulumi state decides whether a cluster exists, because the hosts that know may be unreachable.
"""

import json
from collections.abc import Collection, Sequence

from etcd_cluster.advice.actions import RaiseKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.health_issue import Cause, HealthIssue
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.record import Record
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.reception import Reception
from etcd_cluster.observe.wait import wait_until
from etcd_cluster.plan.questions import with_only
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.deletions import read_declared_cluster
from etcd_cluster.stack.previous_output import previous_text
from etcd_cluster.state.causes import start_option
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import is_down, issue_of, unreachable_issue
from etcd_cluster.state.journal import evidence
from etcd_cluster.state.member_fixes import find_cause_option
from etcd_cluster.state.member_notes import NO_NOTES, MemberNotes
from etcd_cluster.state.observed import Entry, Observation, ObservedHost
from etcd_cluster.workflows.members.machine import read_healthy_urls, require_all_members


class HealthBefore(Record):
    """The health of the cluster when the wait for a machine started."""

    quorum: bool = True
    # Client URLs of unhealthy voters. Nothing repairs them before the next machine changes.
    unhealthy: frozenset[str] = frozenset()


async def wait_for_member(
    name: str, desired: Desired, hosts: Hosts, notes: MemberNotes = NO_NOTES
) -> str:
    """Wait until the member on a new machine, and all previously healthy members, are healthy.

    Return the machine's identity as JSON, or raise NotHealthyError. Do not wait if the machine is
    unchanged, or if all members use existing hosts. If the stack has no cluster yet, the member
    does not have to join, because the cluster is started only after this wait has ended for all
    members.
    """
    machine = desired.target(name).host_identity
    result = json.dumps({"host_identity": machine})
    if machine and machine == previous_text("host_identity"):
        # Only another input changed, such as the stack name. Waiting would block the run
        # that repairs or removes a failed member.
        return result
    declared = read_declared_cluster(desired.stack, desired.cluster)
    has_only_hosts = set(desired.names) <= set(desired.preflight.existing)
    if has_only_hosts or (declared and not declared.creates_machines):
        return result  # no machine waits for this one, and the rollout lets the member join
    require_all_members(notes)
    awaited = bool(desired.known_cluster)
    before = await _read_health_before(name, desired, hosts) if awaited else HealthBefore()
    own_host = with_only(desired, [name])
    observations: list[Observation] = []
    reception = Reception(name, hosts)

    async def find_issues() -> tuple[HealthIssue, ...]:
        observation = await observe(own_host, hosts)
        observations.append(observation)
        healthy_urls = await read_healthy_urls(observation, desired, hosts)
        issues = awaited_issues(name, observation, desired, healthy_urls, before, awaited=awaited)
        if name not in observation.reached:
            return issues
        return await _with_data_size(name, issues, reception)

    # Each stage has its own timeout: booting, installing the files, and joining.
    await wait_until(find_issues, hosts, desired.limits, "step", limit_per_issue=True)
    print_progress(_result_text(observations[-1][name]))
    return result


async def _read_health_before(name: str, desired: Desired, hosts: Hosts) -> HealthBefore:
    """Return the health of the other members while this member's machine boots."""
    others = [other for other in desired.names if other != name]
    if not others:
        return HealthBefore()
    observation = await observe(with_only(desired, others), hosts)
    healthy_urls = await read_healthy_urls(observation, desired, hosts)
    voter_urls = {entry.client_url for entry in observation.member_list if not entry.learner}
    if not observation.has_quorum:  # the members that answer become healthy with the quorum
        voter_urls = {desired.member(one).client_url for one in {*others} - {*observation.statuses}}
    return HealthBefore(
        quorum=observation.has_quorum, unhealthy=frozenset(voter_urls - healthy_urls)
    )


def awaited_issues(
    name: str,
    observation: Observation,
    desired: Desired,
    healthy_urls: Collection[str],
    before: HealthBefore,
    *,
    awaited: bool = True,
) -> tuple[HealthIssue, ...]:
    """Return the health issues to wait for before the member's new machine counts as ready.

    `awaited` says whether the member is expected to join a cluster. If it is not, a reachable
    machine that belongs to no cluster has no issues.
    """
    if name not in observation.reached:
        return (unreachable_issue(observation, desired, desired.target(name)),)
    host = observation[name]
    if host.identity is None and not host.has_quorum and not awaited:
        return ()
    if host.status and host.entries is not None:
        own_url = desired.member(name).client_url
        accepted_urls = {*healthy_urls} | (before.unhealthy - {own_url})
        return _member_list_issues(name, desired, host.entries, accepted_urls)
    if _is_running(host) and not before.quorum:
        return ()  # quorum needs the members on the machines that follow
    if host.unit.has_failed and (not before.quorum or (host.data and len(desired.members) == 1)):
        return ()  # only the rollout can give it other files, or advise a restore
    return (_stage_issue(host, desired),)


def _stage_issue(host: ObservedHost, desired: Desired) -> HealthIssue:
    """Return a health issue saying whether etcd is not installed, not started or without quorum.

    The caller restarts its timeout whenever the issue's text changes. The text is therefore the
    same for a crashed etcd and one without quorum, or repeated crashes would prolong the wait.
    """
    if host.installed and host.current is not None:
        message = "etcd does not answer, or has no quorum"
        is_stopped = not (host.unit.is_started or host.unit.has_failed)
        can_start = host.data and is_stopped
        fix = (start_option(host.name) if can_start else find_cause_option(desired.stack),)
        return issue_of(host, Cause(message=message, fix=fix, evidence=evidence(host)))
    state = "installed, but has not been started" if host.installed else "not installed"
    # Other resources install and start etcd. Until then, its journal is empty.
    longer = RaiseKey(key=("limits", "step"), value=f"{2 * desired.limits.step:.0f}s")
    fix = (fix_option(longer, when="the run has no other error"),)
    return HealthIssue(member=host.name, message=f"etcd is {state} yet", fix=fix)


def _member_list_issues(
    name: str, desired: Desired, entries: Sequence[Entry], accepted_urls: set[str]
) -> tuple[HealthIssue, ...]:
    """Return an issue for each learner, and for each voter whose URL is not in `accepted_urls`.

    If the member `name` is not a voter itself, return only that issue.
    """
    voters = {entry.client_url: entry.name for entry in entries if not entry.learner}
    if desired.member(name).client_url not in voters:
        return (HealthIssue(member=name, message="the member is not a voter"),)
    issues = [
        HealthIssue(member=entry.name or entry.peer_url, message="the member is a learner")
        for entry in entries
        if entry.learner
    ]
    fix = (find_cause_option(desired.stack),)
    for url in sorted(voters.keys() - accepted_urls):
        issues.append(HealthIssue(member=voters[url], message="the member is not healthy", fix=fix))
    return tuple(issues)


async def _with_data_size(
    name: str, issues: tuple[HealthIssue, ...], reception: Reception
) -> tuple[HealthIssue, ...]:
    """Append the received data size to this member's issue, so that progress resets the timeout."""
    if all(issue.member != name for issue in issues):
        return issues
    size = f"; {await reception.read_progress()}"

    def with_size(issue: HealthIssue) -> HealthIssue:
        if issue.member != name:
            return issue
        return copy_with(issue, message=issue.message + size)

    return tuple(map(with_size, issues))


def _result_text(host: ObservedHost) -> str:
    if host.status and host.has_quorum:
        return f"{host.name} and all members that were healthy before are healthy"
    if _is_running(host):
        return f"{host.name} runs, but the cluster has no quorum yet"
    return f"{host.name} has not joined a cluster yet"


def _is_running(host: ObservedHost) -> bool:
    return bool(host.data) and not is_down(host)
