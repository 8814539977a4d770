"""Runs etcdctl on the host of a member: member list changes, leader, downgrade, alarms, health.

`through` is the member on whose host etcdctl runs, and `endpoint` the client URL that it asks.
"""

import json
import re
from typing import Any

from etcd_cluster.etcd.members import Member
from etcd_cluster.operations.errors import ScriptError, UnreachableError
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Record

# Seconds. etcd rejects changes of the member list until its peers were connected for 5 seconds.
PATIENCE = 15.0
PAUSE = 1.0
TEST_KEY = "/etcd-cluster/test"
# Errors of etcd that pass by themselves.
NOT_NOW = ("unhealthy cluster", "not enough started members", "in sync with leader")
# A member with a full database still reads, votes and leads.
ONLY_NOSPACE = re.compile(r"Active Alarm\(s\):( NOSPACE)+ *")


class EndpointHealth(Record):
    """Whether a member answers a linearizable read at its client URL; its database may be full."""

    client_url: str
    healthy: bool
    error: str = ""


def _script(endpoint: str, arguments: str) -> Script:
    return Script("etcdctl", {"ENDPOINT": endpoint, "ARGUMENTS": arguments})


async def move_leader(through: str, endpoint: str, new_leader_id: str, hosts: Hosts) -> None:
    """Moves leadership to another voter. `endpoint` must be the leader; `through` need not be."""
    await hosts.run(through, _script(endpoint, f"move-leader {new_leader_id}"))


async def remove_member(through: str, endpoint: str, member_id: str, hosts: Hosts) -> None:
    """Removes a member from the cluster."""
    script = _script(endpoint, f"member remove {member_id}")
    await _run_with_retries(through, script, hosts, PATIENCE)


async def add_learner(through: str, endpoint: str, member: Member, hosts: Hosts) -> None:
    """Adds a member as a learner.

    It may be in the member list even after an error: check the list before a retry.
    """
    script = _script(endpoint, f"member add {member.name} --learner --peer-urls={member.peer_url}")
    await _run_with_retries(through, script, hosts, PATIENCE)


async def promote_learner(
    through: str, endpoint: str, member_id: str, hosts: Hosts, seconds: float
) -> None:
    """Promotes a learner to a voter.

    Retries until the learner is in sync with the leader, which only etcd can tell.
    """
    script = _script(endpoint, f"member promote {member_id}")
    await _run_with_retries(through, script, hosts, seconds)


async def run_downgrade(through: str, endpoint: str, arguments: str, hosts: Hosts) -> None:
    """Has etcd `validate` or `enable` a downgrade to a minor version, or `cancel` it."""
    await hosts.run(through, _script(endpoint, f"downgrade {arguments}"))


async def disarm_alarms(through: str, endpoint: str, hosts: Hosts) -> None:
    """Disarms all alarms."""
    await hosts.run(through, _script(endpoint, "alarm disarm"))


async def try_write(through: str, endpoint: str, hosts: Hosts) -> None:
    """Writes a key of this program, and deletes it."""
    await hosts.run(through, _script(endpoint, f"put {TEST_KEY} test"))
    await hosts.run(through, _script(endpoint, f"del {TEST_KEY}"))


async def _run_with_retries(through: str, script: Script, hosts: Hosts, seconds: float) -> None:
    deadline = hosts.clock() + seconds
    while True:
        try:
            await hosts.run(through, script)
        except ScriptError as error:
            is_retryable = any(text in error.stderr for text in NOT_NOW)
            if not is_retryable or hosts.clock() > deadline:
                raise
        else:
            return
        await hosts.sleep(PAUSE)


async def read_health(
    name: str, endpoint: str, hosts: Hosts, seconds: int = 10
) -> tuple[EndpointHealth, ...]:
    """The health of every member, checked from this host; empty if there is no member list."""
    script = Script("health", {"ENDPOINT": endpoint, "SECONDS_EACH": str(seconds)})
    try:
        printed = await hosts.run(name, script)
        reports = json.loads(printed or "[]")
    except (ScriptError, UnreachableError, ValueError):
        return ()
    return tuple(map(_parse_health, reports))


def _parse_health(report: dict[str, Any]) -> EndpointHealth:
    error = report.get("error", "")
    healthy = report["health"] or ONLY_NOSPACE.fullmatch(error) is not None
    return EndpointHealth(client_url=report["endpoint"], healthy=healthy, error=error)
