"""Runs checks and takes a snapshot before the first member is upgraded to a new minor version."""

import asyncio
from functools import partial
from typing import NamedTuple

from etcd_cluster.advice.actions import AGAIN, UP, ByHand, RevertKeys, SetKey
from etcd_cluster.advice.errors import OperationError, RefusalError, ScriptError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.apply.leader import keep_snapshot
from etcd_cluster.apply.rollout.downgrade import request_downgrade, wait_for_version
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.wait import wait_until
from etcd_cluster.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

HAS_V2_DATA = 67  # exit code of check_v2store.sh
REMOVE_V2 = "remove the v2 data as etcd's guide 'Upgrade etcd from v3.5 to v3.6' describes"
SHORTEN_RAFT_LOG = fix_option(
    RevertKeys(keys=(("release",),)),
    SetKey(key=("settings", "snapshot_count"), value="10000"),
    UP,
    note="Then the check needs less memory, and you can upgrade again.",
)


class _RaftLog(NamedTuple):
    """The output of raft_log.sh for one member."""

    has_old_entries: bool  # it may have entries of etcd 3.5
    snapshot_index: int  # the entry of its newest raft snapshot


async def check_before_upgrade(
    minor: str, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Save a snapshot and prepare the data for `minor`. Raise RefusalError if 3.6 finds v2 data."""
    names = [target.name for target in desired.members]
    if minor == "3.6":
        await _refuse_v2_data(names, hosts)
    await keep_snapshot(f"before-etcd-{minor}", observation, desired, hosts)
    if minor == "3.7":
        await _force_raft_snapshots(names, observation, desired, hosts)


async def _refuse_v2_data(names: list[str], hosts: Hosts) -> None:
    try:
        await run_on_hosts(hosts, names, lambda _: Script("check_v2store"))
    except ScriptError as error:
        if error.fault and error.fault.kind == "v2_check_killed":
            raise OperationError(error.problem, SHORTEN_RAFT_LOG) from None
        if error.code != HAS_V2_DATA:
            raise
        raise RefusalError(
            f"{error.name}: etcd 3.6 cannot read the data of this member: {error.stderr}\n"
            "No member was upgraded.",
            fix_option(ByHand(task="remove_v2_data", text=REMOVE_V2, members=(error.name,)), AGAIN),
            fix_option(RevertKeys(keys=(("release",),)), UP, when="you still need this data"),
        ) from None


async def _force_raft_snapshots(
    names: list[str], observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Make all members write a raft snapshot if any raft log may contain etcd 3.5 entries.

    etcd 3.7 panics if such entries follow the newest raft snapshot (3.7.3, when it reads the WAL
    and applies entries). The only request that makes etcd 3.6 write a raft snapshot on every member
    is a downgrade (ClusterVersionSet). So this enables a downgrade to 3.5 and cancels it. No member
    restarts.
    """
    logs = await _read_raft_logs(names, hosts)
    if not any(log.has_old_entries for log in logs.values()):
        return
    needed_index = observation.committed_index
    print_progress(
        "the raft logs have entries of etcd 3.5: "
        f"every member writes a raft snapshot of entry {needed_index} or later"
    )
    await request_downgrade("enable 3.5", observation, desired, hosts)
    try:
        look = partial(_raft_snapshot_issues, names, needed_index, hosts)
        await wait_until(look, hosts, desired.limits, "step")
    finally:
        await request_downgrade("cancel", observation, desired, hosts)
    await wait_for_version("3.6", desired, hosts)


async def _raft_snapshot_issues(
    names: list[str], needed_index: int, hosts: Hosts
) -> tuple[HealthIssue, ...]:
    logs = await _read_raft_logs(names, hosts)
    issues = []
    for name, log in logs.items():
        if log.snapshot_index < needed_index:
            problem = (
                f"its newest raft snapshot is of entry {log.snapshot_index}, "
                f"but entry {needed_index} or later is needed"
            )
            issues.append(HealthIssue(member=name, message=problem))
    return tuple(issues)


async def _read_raft_logs(names: list[str], hosts: Hosts) -> dict[str, _RaftLog]:
    outputs = await asyncio.gather(*(hosts.run(name, Script("raft_log")) for name in names))
    logs = {}
    for name, output in zip(names, outputs, strict=True):
        age, index = output.split()
        logs[name] = _RaftLog(has_old_entries=age == "old", snapshot_index=int(index, 16))
    return logs
