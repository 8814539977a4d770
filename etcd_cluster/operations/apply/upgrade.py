"""Checks and a snapshot before the first member runs a later minor version."""

import asyncio

from etcd_cluster.operations.apply.downgrade import complete, keep_snapshot, request
from etcd_cluster.operations.errors import RefusalError, ScriptError
from etcd_cluster.operations.observe.wait import wait_healthy, wait_until
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, UP, ByHand, RevertKeys, way
from etcd_cluster.operations.state.health import HealthIssue
from etcd_cluster.operations.state.observed import Observation

REFUSED = 67  # exit code of check_v2store.sh if it finds v2 data
REMOVE_V2 = "remove the v2 data as etcd's guide 'Upgrade etcd from v3.5 to v3.6' describes"


async def check_before_upgrade(
    minor: str, seen: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Returns when the new minor version can read the data of all members, and the leader's host has a snapshot."""
    if minor == "3.6":
        await _without_v2_data(desired, hosts)
    await keep_snapshot(f"before-etcd-{minor}", seen, desired, hosts)
    if minor == "3.7":
        await _without_old_entries(seen, desired, hosts)


async def _without_v2_data(desired: Desired, hosts: Hosts) -> None:
    try:
        await run_on_hosts(
            hosts, [target.name for target in desired.members], lambda _: Script("check_v2store")
        )
    except ScriptError as error:
        if error.code != REFUSED:
            raise
        raise RefusalError(
            f"{error.name}: etcd 3.6 cannot read the data of this member: {error.stderr}\nNo member was upgraded.",
            way(ByHand(task="remove_v2_data", words=REMOVE_V2, members=(error.name,)), AGAIN),
            way(RevertKeys(keys=("release",)), UP, when="you still need these data"),
        ) from None


async def _without_old_entries(seen: Observation, desired: Desired, hosts: Hosts) -> None:
    """etcd 3.7 panics on raft log entries of 3.5 after the newest raft snapshot (3.7.3, wal and apply of entries).

    The only request that makes etcd 3.6 write a raft snapshot on every member is a downgrade (ClusterVersionSet). So
    this step enables a downgrade to 3.5 and cancels it. No member restarts.
    """
    names = [target.name for target in desired.members]
    if not any(old for old, _ in await _logs(names, hosts)):
        return
    due = max((host.status.index for host in seen.hosts if host.status), default=0)
    print_progress(
        f"the raft logs have entries of etcd 3.5: every member writes a raft snapshot of entry {due} or later"
    )

    async def look() -> tuple[HealthIssue, ...]:
        newest = {
            name: index for name, (_, index) in zip(names, await _logs(names, hosts), strict=True)
        }
        return tuple(
            HealthIssue(
                member=name,
                words=f"its newest raft snapshot is of entry {index}, but entry {due} or later is needed",
            )
            for name, index in newest.items()
            if index < due
        )

    await request("enable 3.5", seen, desired, hosts)
    try:
        await wait_until(look, hosts, desired.limits, "step")
    finally:
        await request("cancel", seen, desired, hosts)
    await wait_healthy(desired, hosts, "step", complete("3.6"))


async def _logs(names: list[str], hosts: Hosts) -> list[tuple[bool, int]]:
    """For each member, whether its raft log may have entries of 3.5, and the entry of its newest raft snapshot."""
    printed = await asyncio.gather(*(hosts.run(name, Script("raft_log")) for name in names))
    return [(old == "old", int(index, 16)) for old, index in map(str.split, printed)]
