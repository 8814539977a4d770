"""Switches a member to its desired file set, and rolls it back if it is not healthy with it."""

from functools import partial
from typing import NoReturn

from etcd_cluster.advice.errors import NotHealthyError
from etcd_cluster.advice.fixes import AFTER_FAILED_CHANGE
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.apply.rollout.upgrade import check_before_upgrade
from etcd_cluster.apply.scripts import switch_script
from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.versions import minor_version
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.wait import wait_healthy
from etcd_cluster.plan.questions import members_in_firewalls, quorum_of
from etcd_cluster.plan.rollout.upgrade import is_minor_upgrade, rollback_obstacle
from etcd_cluster.plan.steps import Roll
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.health import health_issues, is_down, is_outdated, is_restart_needed
from etcd_cluster.state.member_list import without_members, without_unreachable
from etcd_cluster.state.observed import Observation, ObservedHost

RUNNING_SECONDS = 3.0  # for so long, a member that waits for quorum must not exit


async def roll_member(
    step: Roll, observation: Observation, desired: Desired, hosts: Hosts
) -> Observation | None:
    """Switch a member to its new release, settings and certificates, and wait until it is healthy.

    The health check covers the whole cluster, except other members that were already unhealthy.
    Without quorum, the member must keep running, and bring quorum back if enough members run.
    Return the new observation, or None if any member was excluded. On failure, roll the member back
    if possible, and raise NotHealthyError.
    """
    name = step.members[0]
    host = observation[name]
    target = desired.target(name)
    # Other unhealthy members get their new file set next. They are not checked here, because this
    # member did not cause their problems, and they do not block its change.
    unhealthy = frozenset(issue.member for issue in health_issues(observation, desired))
    checked = without_members(observation, desired, unhealthy - {name})
    if step.first_of_minor:
        await check_before_upgrade(step.first_of_minor, observation, desired, hosts)
        # The last observation is minutes old now.
        await wait_healthy(without_members(observation, desired, unhealthy), hosts, "step")
    if name not in unhealthy:
        host = await _record_running_file_set(host, hosts)
    await hosts.run(name, switch_script(desired, name, restarted=step.restarted))
    try:
        if not observation.has_quorum and len(desired.members) > 1:
            checked = without_unreachable(observation, desired)
            needed = quorum_of(len(members_in_firewalls(observation) or desired.names))
            judge = partial(_issues_without_quorum, name, needed)
            await wait_healthy(checked, hosts, "step", judge, stable_seconds=RUNNING_SECONDS)
            return None  # a later step marks its files as good, when all members are healthy
        judge = partial(_issues_after_switch, target)
        healthy = await wait_healthy(checked, hosts, "step", judge, tries_links=checked == desired)
    except NotHealthyError as error:
        if (host.last_good or host.current) == target.file_set.id:
            raise
        others = _describe_others(name, observation, desired)
        await _roll_back(step, host, checked, hosts, error, others=others)
    await hosts.run(name, Script("mark_last_good", {"REVISION": target.file_set.id}))
    if checked != desired:  # the observation does not cover all members
        return None
    return healthy.with_hosts(copy_with(healthy[name], last_good=target.file_set.id))


async def _record_running_file_set(host: ObservedHost, hosts: Hosts) -> ObservedHost:
    """Mark the files that etcd runs with as the rollback target, and return the updated host.

    After an interrupted run, the rollback target can still be an older etcd release that cannot
    read the current data. Do nothing if etcd runs with other files than those now active on the
    host.
    """
    if host.current is None or host.running != host.current or host.last_good == host.current:
        return host
    await hosts.run(host.name, Script("mark_last_good", {"REVISION": host.current}))
    return copy_with(host, last_good=host.current, last_good_release=host.release)


def _issues_after_switch(
    target: DesiredMember, observation: Observation, desired: Desired
) -> tuple[HealthIssue, ...]:
    """Return the cluster's health issues or, if none, an issue if `target` needs a restart."""
    issues = health_issues(observation, desired)
    if not issues and is_restart_needed(observation[target.name], target):
        return (HealthIssue(member=target.name, message="it still runs its previous file set"),)
    return issues


def _issues_without_quorum(
    name: str, needed: int, observation: Observation, desired: Desired
) -> tuple[HealthIssue, ...]:
    """Return () if the member answers, or runs and waits for more of the `needed` members."""
    running = {host.name for host in observation.hosts if host.identity and not is_down(host)}
    has_joined = observation.has_quorum and name in observation.statuses
    if has_joined or (name in running and len(running) < needed):
        return ()
    issues = health_issues(observation, desired)
    return tuple(issue for issue in issues if issue.member in {name, *running})


async def _roll_back(
    step: Roll,
    host: ObservedHost,
    desired: Desired,
    hosts: Hosts,
    failure: NotHealthyError,
    *,
    others: str,
) -> NoReturn:
    """Roll the member back if possible, then raise `failure` extended with the outcome.

    `others` says which other members have the change. It is empty for the only member.
    """
    name = host.name
    file_set = host.last_good or host.current
    release = host.last_good_release if host.last_good else host.release
    if file_set is None or name not in failure.unhealthy:
        raise failure
    if obstacle := rollback_obstacle(await observe(desired, hosts), name, release):
        raise NotHealthyError(
            (*failure.parts, obstacle),
            *failure.fix,
            issues=failure.issues,
            unhealthy=failure.unhealthy,
        ) from None

    print_progress(f"{name}: not healthy with the change, rolling back")
    variables = {"REVISION": file_set, "RESTARTED": "yes" if step.restarted else "no"}
    await hosts.run(name, Script("rollback", variables))

    heading, *issues = failure.parts
    cause = (f"with the change, {heading}", *issues)
    try:
        await wait_healthy(desired, hosts, "step")
    except NotHealthyError as after:
        if not others and await _is_release_too_old(name, release, desired, hosts):
            await hosts.run(name, switch_script(desired, name, restarted=True))
            error = NotHealthyError(cause, *failure.fix, issues=failure.issues)
            result = _describe_second_switch(name, release)
        else:
            heading, *issues = after.parts
            parts = (*cause, f"After the rollback, {heading}", *issues)
            # Previous files can add errors that hide the cause, such as those of old certificates.
            best = failure if any(issue.fix for issue in failure.issues) else after
            error = NotHealthyError(parts, *best.fix, issues=best.issues)
            is_unhealthy = name in after.unhealthy
            result = "but is still not healthy" if is_unhealthy else "and is healthy again"
    else:
        error, result = NotHealthyError(cause, *AFTER_FAILED_CHANGE), "and is healthy again"
    raise error.with_outcome(f"{name} was rolled back, {result}. {others}".rstrip()) from None


def _describe_others(name: str, observation: Observation, desired: Desired) -> str:
    """Return which members other than `name` have the change, and which do not."""
    others = [target for target in desired.members if target.name != name]
    changed = [
        target.name
        for target in others
        if target.name in observation.reached and not is_outdated(observation[target.name], target)
    ]
    unchanged = [target.name for target in others if target.name not in changed]
    lists = {"Changed": changed, "Not changed": unchanged}
    return " ".join(f"{label}: {', '.join(names)}." for label, names in lists.items() if names)


async def _is_release_too_old(
    name: str, release: str | None, desired: Desired, hosts: Hosts
) -> bool:
    """Return whether a single-member cluster fails to start after a rollback to an older minor.

    `release` is the etcd release that the member was rolled back to. etcd migrates its data a few
    seconds after a newer minor version starts, even if it is unhealthy, and there is no other
    member to report the migration. So only starting `release` shows whether it can still read the
    data.
    """
    if not is_minor_upgrade(release, desired.target(name).file_set.version):
        return False
    observation = await observe(desired, hosts)
    # Only if etcd does not start: a member that starts slowly may have a long log to read.
    return name in observation.reached and is_down(observation[name])


def _describe_second_switch(name: str, release: str | None) -> str:
    minor = minor_version(release or "")
    return (
        f"but did not start, maybe because etcd {minor} cannot read its data any more. "
        f"So {name} has the new release again, and must keep it"
    )
