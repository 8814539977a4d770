"""Promotes a learner to a voter when it has received the data of the cluster."""

from etcd_cluster.operations.errors import NotHealthyError, ScriptError
from etcd_cluster.operations.observe.cluster import observe, received_mebibytes
from etcd_cluster.operations.observe.wait import wait_until
from etcd_cluster.operations.ssh import etcdctl
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, way
from etcd_cluster.operations.state.health import HealthIssue, health_issues, is_down, repair_action
from etcd_cluster.operations.state.member_list import with_joined_members
from etcd_cluster.operations.state.observed import Entry, ObservedHost

MIB = 1024**2
BEHIND = "in sync with leader"  # etcd refuses to promote a learner that has not received all data


async def promote_learner(
    entry: Entry, name: str, through: ObservedHost, desired: Desired, hosts: Hosts
) -> None:
    """Returns when the member is a voter. limits.step starts again whenever the member has received more data."""
    endpoint = desired.member(through.name).loopback_client_url
    size = through.status.db_size // MIB if through.status else 0
    reason = "not tried yet"

    async def look() -> tuple[HealthIssue, ...]:
        nonlocal reason
        if not reason:  # the member was promoted a moment ago
            return ()
        try:
            await etcdctl.promote_learner(through.name, endpoint, entry.id, hosts, 0)
        except ScriptError as error:
            if not any(words in error.stderr for words in etcdctl.NOT_NOW):
                raise
            reason = f"{await received_mebibytes(name, hosts)} of {size} MiB received"
            if BEHIND not in error.stderr:
                # Only the last line: the others have the time, which would look like progress.
                reason += f"; {error.stderr.splitlines()[-1].removeprefix('Error: ')}"
            return (
                HealthIssue(
                    member=name, words=reason, restarts=await _restarts(name, desired, hosts)
                ),
            )
        reason = ""
        return ()

    try:
        await wait_until(look, hosts, desired.limits, "step", 0, limit_per_issue=True)
    except NotHealthyError:
        raise await _explained(name, reason, desired, hosts) from None


async def _restarts(name: str, desired: Desired, hosts: Hosts) -> int:
    """How often systemd has restarted the learner. To wait for one that crashes would not help."""
    seen = await observe(desired, hosts)
    return seen[name].unit.restarts if name in seen.reached else 0


async def _explained(name: str, reason: str, desired: Desired, hosts: Hosts) -> NotHealthyError:
    """etcd reports only that the learner is not in sync. The reason is on the learner's host."""
    now = await observe(desired, hosts)
    why = [
        issue
        for issue in health_issues(now, with_joined_members(now, desired, name))
        if issue.member == name
    ]
    why = [
        issue.model_copy(update={"fix": issue.fix or (way(repair_action([issue])),)})
        for issue in why
    ]
    crashes = name in now.reached and is_down(now[name])
    since = (
        "etcd does not run"
        if crashes
        else f"This did not change within {desired.limits.described('step')}"
    )
    heading = f"{name} cannot be promoted to a voter: {reason}. {since}"
    problem = "".join(f"{line}\n" for line in (f"{heading}.", *why))
    return NotHealthyError(
        problem, way(repair_action(why), AGAIN) if why else way(AGAIN), issues=why
    )
