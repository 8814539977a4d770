"""Promotes a learner to a voter when it has received the data of the cluster."""

from etcd_cluster.advice.actions import AGAIN
from etcd_cluster.advice.errors import NotHealthyError, ScriptError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.units import MIB
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.reception import Reception
from etcd_cluster.observe.wait import wait_until
from etcd_cluster.ssh import etcdctl
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues, is_down, repair_action
from etcd_cluster.state.member_list import with_joined_members
from etcd_cluster.state.observed import Entry, ObservedHost

BEHIND = "in sync with leader"  # etcd refuses to promote a learner that has not received all data


async def promote_learner(
    entry: Entry, name: str, through: ObservedHost, endpoint: str, desired: Desired, hosts: Hosts
) -> None:
    """Promote the learner `name` to a voter, sending the request from the host `through`.

    Retry until it has caught up. Raise NotHealthyError if it makes no progress for limits.step.
    """
    is_promoted = False
    reason = "not tried yet"
    reception = Reception(name, hosts)

    async def try_to_promote() -> tuple[HealthIssue, ...]:
        nonlocal is_promoted, reason
        if is_promoted:
            return ()
        try:
            await etcdctl.promote_learner(through.name, endpoint, entry.id, hosts, 0)
        except ScriptError as error:
            if not any(text in error.stderr for text in etcdctl.NOT_NOW):
                raise
            reason = await _refusal_reason(error, reception, through)
            restarts = await _count_restarts(name, desired, hosts)
            return (HealthIssue(member=name, message=reason, restarts=restarts),)
        is_promoted = True
        return ()

    try:
        await wait_until(try_to_promote, hosts, desired.limits, "step", 0, limit_per_issue=True)
    except NotHealthyError:
        raise await _not_promoted_error(name, reason, desired, hosts) from None


async def _refusal_reason(error: ScriptError, reception: Reception, through: ObservedHost) -> str:
    """Return why etcd did not promote a learner: its sync progress, plus any other error."""
    size = through.status.db_size // MIB if through.status else 0
    progress = await reception.read_progress(size)
    if BEHIND in error.stderr:
        return progress
    # Use only the last line: the others contain timestamps, which would look like progress.
    last_line = error.stderr.splitlines()[-1]
    return f"{progress}; {last_line.removeprefix('Error: ')}"


async def _count_restarts(name: str, desired: Desired, hosts: Hosts) -> int:
    """Return how often systemd has restarted this member's etcd, or 0 if it is unreachable."""
    observation = await observe(desired, hosts)
    return observation[name].unit.restarts if name in observation.reached else 0


async def _not_promoted_error(
    name: str, reason: str, desired: Desired, hosts: Hosts
) -> NotHealthyError:
    """Build the error for a learner that could not be promoted, by inspecting its host."""
    observation = await observe(desired, hosts)
    if name in observation.reached and is_down(observation[name]):
        outlook = "etcd does not run"
    else:
        outlook = f"This did not change within {desired.limits.described('step')}"
    heading = f"{name} cannot be promoted to a voter: {reason}. {outlook}."
    issues = health_issues(observation, with_joined_members(observation, desired, name))
    issue = next((issue for issue in issues if issue.member == name), None)
    if issue is None:
        return NotHealthyError(heading, fix_option(AGAIN))
    if not issue.fix:
        issue = copy_with(issue, fix=(fix_option(repair_action([issue])),))
    fix = fix_option(repair_action([issue]), AGAIN)
    return NotHealthyError((heading, issue), fix, issues=[issue], heading=heading)
