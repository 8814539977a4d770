"""Applies the steps of `defrag`, `free-space` and `reboot`."""

import asyncio
from contextlib import suppress

from etcd_cluster.advice.errors import ChangedError, ScriptError, UnreachableError
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.apply.leader import keep_snapshot
from etcd_cluster.apply.rollout.restart import record_restarted
from etcd_cluster.apply.scripts import etcdctl_seconds
from etcd_cluster.observe.cluster import observe
from etcd_cluster.observe.wait import wait_for_reachable, wait_healthy, wait_until
from etcd_cluster.plan.maintenance.no_snapshot import without_snapshot_fix
from etcd_cluster.plan.maintenance.steps import Compact, Defragment, Reboot, SaveSnapshot, TryWrite
from etcd_cluster.ssh import etcdctl
from etcd_cluster.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.alarms import without_quota
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_list import without_members
from etcd_cluster.state.observed import Observation

MaintenanceStep = SaveSnapshot | Compact | Defragment | TryWrite | Reboot
BOOT_POLL = 2.0  # seconds between polls of a rebooting host
BUSY = "a backup, a drill or a defragmentation runs on its host"


async def apply_maintenance_step(
    step: MaintenanceStep, observation: Observation, desired: Desired, hosts: Hosts
) -> Observation | None:
    """Apply a maintenance step. Return the cluster's new state if the step observed it."""
    name = step.members[0]
    match step:
        case SaveSnapshot():
            await _save_snapshot(observation, desired, hosts)
        case Compact():
            revision = max(status.revision for status in observation.statuses.values())
            variables = {**_request_variables(name, desired), "REVISION": str(revision)}
            await run_on_hosts(hosts, step.members, lambda _: Script("compact", variables))
        case Defragment():
            return await _defragment(name, observation, without_quota(desired), hosts)
        case TryWrite():
            await etcdctl.try_write(name, desired.member(name).loopback_client_url, hosts)
        case Reboot():
            await _wait_for_backups(name, observation, desired, hosts)
            await _reboot(name, observation, desired, hosts)
            healthy = await wait_healthy(desired, hosts, "step")
            return await record_restarted(name, healthy, desired, hosts)
    return None


async def _save_snapshot(observation: Observation, desired: Desired, hosts: Hosts) -> None:
    try:
        await keep_snapshot("before-compaction", observation, desired, hosts)
    except ScriptError as error:
        if error.fault and error.fault.kind.startswith("no_space_"):
            error.reword(error.parts, *error.fix, *without_snapshot_fix(observation))
        raise


def _request_variables(name: str, desired: Desired) -> dict[str, str]:
    return {
        "ENDPOINT": desired.member(name).loopback_client_url,
        "SECONDS_EACH": etcdctl_seconds(desired),
    }


async def _defragment(
    name: str, observation: Observation, desired: Desired, hosts: Hosts
) -> Observation:
    await _wait_for_backups(name, observation, desired, hosts)
    used = max(status.db_used for status in observation.statuses.values())
    variables = {**_request_variables(name, desired), "USED": str(used)}
    await hosts.run(name, Script("defrag", variables))
    return await wait_for_reachable(observation, desired, hosts, "step")


async def _wait_for_backups(
    name: str, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Wait until no host runs a backup, restore test or defragmentation.

    If a wait was needed, check again that the members other than `name` are healthy and one leads.
    """

    async def busy_issues() -> tuple[HealthIssue, ...]:
        outputs = await asyncio.gather(
            *(hosts.run(member, Script("is_busy")) for member in observation.reached)
        )
        return tuple(
            HealthIssue(member=member, message=BUSY)
            for member, output in zip(observation.reached, outputs, strict=True)
            if output
        )

    if not await busy_issues():
        return
    await wait_until(busy_issues, hosts, desired.limits, "whole", 0)
    away = frozenset({name, *observation.why_unreachable})
    others = await wait_healthy(without_members(observation, desired, away), hosts, "step")
    if others.hosts and not any(host.is_leader for host in others.hosts):
        raise ChangedError(f"{name} has become the leader")


async def _reboot(name: str, observation: Observation, desired: Desired, hosts: Hosts) -> None:
    """Reboot the member's host and wait for it to return, for up to `limits.whole` seconds."""
    alone = without_members(observation, desired, frozenset(observation.reached) - {name})

    async def boot_issues() -> tuple[HealthIssue, ...]:
        await hosts.sleep(BOOT_POLL)
        now = await observe(alone, hosts)
        if name not in now.reached:  # a booting host also refuses SSH logins
            unreachable = now.unreachable[0]
            detail = f" ({unreachable.reason})" if unreachable.refused else ""
            problem = f"its host is not back from the reboot yet{detail}"
            return (HealthIssue(member=name, message=problem),)
        if now[name].boot != observation[name].boot:
            return ()
        if now[name].unit.is_started:
            problem = "its host did not reboot, and etcd runs"
            return (HealthIssue(member=name, message=problem, final=True),)
        return (HealthIssue(member=name, message="etcd has stopped, and its host shuts down"),)

    with suppress(UnreachableError):  # the shutdown can close the connection before the script ends
        await hosts.run(name, Script("reboot"))
    await wait_until(boot_issues, hosts, desired.limits, "whole", 0)
