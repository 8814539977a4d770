"""Does the steps of `defrag`, `free-space` and `reboot`."""

import asyncio
from contextlib import suppress

from etcd_cluster.operations.apply.downgrade import PART, keep_snapshot
from etcd_cluster.operations.errors import ChangedError, UnreachableError
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.observe.wait import wait_healthy, wait_until
from etcd_cluster.operations.plan.maintenance_steps import (
    Compact,
    Defragment,
    Reboot,
    SaveSnapshot,
    TryWrite,
)
from etcd_cluster.operations.ssh import etcdctl
from etcd_cluster.operations.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.alarms import without_quota
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import HealthIssue
from etcd_cluster.operations.state.member_list import without_members
from etcd_cluster.operations.state.observed import Observation

MaintenanceStep = SaveSnapshot | Compact | Defragment | TryWrite | Reboot
BOOT_POLL = 2.0  # seconds between two looks at a host that reboots


async def act(
    step: MaintenanceStep, seen: Observation, desired: Desired, hosts: Hosts
) -> Observation | None:
    """The observation after the step, if one was made."""
    name = step.members[0]
    endpoint = desired.member(name).loopback_client_url  # the same on every host
    values = {"ENDPOINT": endpoint, "SECONDS_EACH": str(int(PART * desired.limits.step))}
    statuses = [host.status for host in seen.hosts if host.status]
    match step:
        case SaveSnapshot():
            await keep_snapshot("before-compaction", seen, desired, hosts)
        case Compact():
            compact = Script(
                "compact", values | {"REVISION": str(max(status.revision for status in statuses))}
            )
            await run_on_hosts(hosts, step.members, lambda _: compact)
        case Defragment():
            await _after_backups(name, seen, without_quota(desired), hosts)
            used = str(max(status.db_used for status in statuses))
            await hosts.run(name, Script("defrag", values | {"USED": used}, parts=("defragment",)))
            return await wait_healthy(without_quota(desired), hosts, "step")
        case TryWrite():
            await etcdctl.try_write(name, endpoint, hosts)
        case Reboot():
            await _after_backups(name, seen, desired, hosts)
            await _reboot(name, seen, desired, hosts)
            return await wait_healthy(desired, hosts, "step")
    return None


async def _after_backups(name: str, seen: Observation, desired: Desired, hosts: Hosts) -> None:
    """Returns when no host makes a backup or a drill, and the cluster can still work without this member."""

    async def busy() -> tuple[HealthIssue, ...]:
        printed = await asyncio.gather(*(hosts.run(one, Script("is_busy")) for one in seen.reached))
        words = "a backup, a drill or a defragmentation runs on its host"
        return tuple(
            HealthIssue(member=one, words=words)
            for one, text in zip(seen.reached, printed, strict=True)
            if text
        )

    if not await busy():
        return
    await wait_until(busy, hosts, desired.limits, "whole", 0)
    others = await wait_healthy(without_members(seen, desired, frozenset({name})), hosts, "step")
    if others.hosts and not any(host.is_leader for host in others.hosts):
        raise ChangedError(f"{name} has become the leader")


async def _reboot(name: str, seen: Observation, desired: Desired, hosts: Hosts) -> None:
    """Returns when the host has booted. A server can need much longer for this than limits.step."""
    alone = without_members(seen, desired, frozenset(seen.reached) - {name})

    async def booting() -> tuple[HealthIssue, ...]:
        await hosts.sleep(BOOT_POLL)
        now = await observe(alone, hosts)
        if name not in now.reached:  # a host also refuses logins while it boots
            why = f" ({now.unreachable[0].reason})" if now.unreachable[0].refused else ""
            return (
                HealthIssue(member=name, words=f"its host is not back from the reboot yet{why}"),
            )
        if now[name].boot != seen[name].boot:
            return ()
        if now[name].unit.started:
            return (
                HealthIssue(
                    member=name, words="its host did not reboot, and etcd runs", final=True
                ),
            )
        return (HealthIssue(member=name, words="etcd has stopped, and its host shuts down"),)

    with suppress(UnreachableError):  # the shutdown can close the connection before the script ends
        await hosts.run(name, Script("reboot"))
    await wait_until(booting, hosts, desired.limits, "whole", 0)
