"""Switches a member to its desired revision, and rolls it back if it is not healthy with it."""

from typing import NoReturn

from etcd_cluster.operations.apply.upgrade import check_before_upgrade
from etcd_cluster.operations.errors import NotHealthyError
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.observe.wait import IssueFinder, wait_healthy
from etcd_cluster.operations.plan.steps import Roll
from etcd_cluster.operations.plan.upgrade import is_minor_upgrade, rollback_obstacle
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired, DesiredMember
from etcd_cluster.operations.state.fixes import AFTER_FAILED_CHANGE
from etcd_cluster.operations.state.health import (
    HealthIssue,
    health_issues,
    is_down,
    is_restart_needed,
)
from etcd_cluster.operations.state.member_list import without_members
from etcd_cluster.operations.state.observed import Observation, ObservedHost, minor_version

OTHERS = "Members that were changed before keep their new revision. The remaining members were not changed."


async def roll_back(
    step: Roll,
    host: ObservedHost,
    desired: Desired,
    hosts: Hosts,
    why: NotHealthyError,
    *,
    again: Script | None,
) -> NoReturn:
    """Raises `why`, with the result of the rollback.

    `again` switches the only member of a cluster to the new revision again. The data of such a cluster have the later
    minor version a few seconds after the new release started, healthy or not, and no other member can report it. So
    only a start shows whether the former release can still read the data.
    """
    former, release = (
        (host.last_good, host.last_good_release) if host.last_good else (host.current, host.release)
    )
    if former is None or host.name not in why.unhealthy:
        raise why
    if words := rollback_obstacle(await observe(desired, hosts), host.name, release):
        raise NotHealthyError(
            f"{why.problem}{words}", *why.fix, issues=why.issues, unhealthy=why.unhealthy
        ) from None
    print_progress(
        f"{host.name}: not healthy with its new revision, rolling back to revision {former}"
    )
    values = {"REVISION": former, "RESTARTED": "yes" if step.restarted else "no"}
    await hosts.run(host.name, Script("rollback", values, parts=("revision",)))
    result = (
        f"{host.name} was not healthy with its new revision:\n{why.problem}"
        f"{host.name} was rolled back to revision {former} and"
    )
    others = "" if again else OTHERS
    try:
        await wait_healthy(desired, hosts, "step")
    except NotHealthyError as error:
        how = (
            "is still not healthy"
            if host.name in error.unhealthy
            else "is healthy again, but other members are not"
        )
        risen = again and is_minor_upgrade(release, desired.target(host.name).revision.version)
        there = (await observe(desired, hosts)).reached.get(host.name) if risen else None
        # Only if etcd does not start: a member that starts slowly may have a long log to read.
        if again and there and is_down(there):
            await hosts.run(host.name, again)
            how = (
                f"did not start, maybe because etcd {minor_version(release or '')} cannot read its data any more. So "
                f"{host.name} has the new release again. Repair the first problem above, then run the command again "
                "with the same release. The health check after the rollback reported"
            )
        raise NotHealthyError(
            f"{result} {how}:\n{error.problem}{others}", *error.fix, issues=error.issues
        ) from None
    raise NotHealthyError(
        f"{result} is healthy again. {others}".rstrip(), *AFTER_FAILED_CHANGE
    ) from None


def switch_script(desired: Desired, name: str, *, restarted: bool) -> Script:
    """The script that switches the member to its desired revision."""
    values = {"RESTARTED": "yes" if restarted else "no", **desired.target(name).revision.variables}
    return Script("switch_revision", values, parts=("revision",))


async def roll_member(
    step: Roll, seen: Observation, desired: Desired, hosts: Hosts
) -> Observation | None:
    """Switches the member to its new revision and checks the cluster. If the check fails, rolls the member back."""
    host, target = seen[step.members[0]], desired.target(step.members[0])
    # Other unhealthy members get their new revision next. They are not checked here, because this member did not cause
    # their problems, and they do not block its change.
    unhealthy = frozenset(issue.member for issue in health_issues(seen, desired))
    rest = without_members(seen, desired, unhealthy - {host.name})
    if step.first_of_minor:
        await check_before_upgrade(step.first_of_minor, seen, desired, hosts)
        await wait_healthy(
            without_members(seen, desired, unhealthy), hosts, "step"
        )  # the last observation is minutes old
    await hosts.run(host.name, switch_script(desired, host.name, restarted=step.restarted))
    try:
        healthy = await wait_healthy(rest, hosts, "step", _judge_of(target))
    except NotHealthyError as error:
        if (host.last_good or host.current) == target.revision.id:
            raise
        again = (
            switch_script(desired, host.name, restarted=True) if len(desired.members) == 1 else None
        )
        await roll_back(step, host, rest, hosts, error, again=again)
    await hosts.run(host.name, Script("mark_last_good", {"REVISION": target.revision.id}))
    recorded = healthy[host.name].model_copy(update={"last_good": target.revision.id})
    return healthy.since(recorded) if rest == desired else None


def _judge_of(target: DesiredMember) -> IssueFinder:
    """The usual health check, and the member must run its new revision: the former process may still be healthy."""

    def judge(seen: Observation, desired: Desired) -> tuple[HealthIssue, ...]:
        issues = health_issues(seen, desired)
        if not issues and is_restart_needed(seen[target.name], target):
            return (HealthIssue(member=target.name, words="it still runs its former revision"),)
        return issues

    return judge
