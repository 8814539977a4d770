"""Runs etcdctl on a member's host: membership, leadership, downgrades, alarms and health.

`through` is the member on whose host etcdctl runs, and `endpoint` is the client URL that it uses.
"""

import json
import re
from typing import Any

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.common.record import Record
from etcd_cluster.etcd.members import Member
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script

# Seconds. etcd rejects changes of the member list until its peers were connected for 5 seconds.
PATIENCE = 15.0
PAUSE = 1.0
TEST_KEY = "/etcd-cluster/test"
# Transient etcd errors.
NOT_NOW = ("unhealthy cluster", "not enough started members", "in sync with leader")
# A member with a full database still reads, votes and leads.
ONLY_NOSPACE = re.compile(r"Active Alarm\(s\):( NOSPACE)+ *")


class EndpointHealth(Record):
    """The result of a linearizable read at a client URL. A full database counts as healthy."""

    client_url: str
    healthy: bool
    error: str = ""


def _script(endpoint: str, arguments: str) -> Script:
    return Script("etcdctl", {"ENDPOINT": endpoint, "ARGUMENTS": arguments})


async def move_leader(through: str, endpoint: str, new_leader_id: str, hosts: Hosts) -> None:
    """Transfer leadership with etcdctl on the host `through`. `endpoint` is the leader's URL."""
    await hosts.run(through, _script(endpoint, f"move-leader {new_leader_id}"))


async def remove_member(through: str, endpoint: str, member_id: str, hosts: Hosts) -> None:
    """Remove a member with etcdctl on the host `through`, retrying transient errors."""
    script = _script(endpoint, f"member remove {member_id}")
    await _run_with_retries(through, script, hosts, PATIENCE)


async def add_learner(through: str, endpoint: str, member: Member, hosts: Hosts) -> None:
    """Add a member as a learner, with etcdctl on the host `through`.

    The member may have been added even after an error, so check the member list before retrying.
    """
    script = _script(endpoint, f"member add {member.name} --learner --peer-urls={member.peer_url}")
    await _run_with_retries(through, script, hosts, PATIENCE)


async def update_member(
    through: str, endpoint: str, member_id: str, member: Member, hosts: Hosts
) -> None:
    """Give the entry `member_id` the peer URL of `member`, with etcdctl on the host `through`."""
    script = _script(endpoint, f"member update {member_id} --peer-urls={member.peer_url}")
    await hosts.run(through, script)


async def promote_learner(
    through: str, endpoint: str, member_id: str, hosts: Hosts, seconds: float
) -> None:
    """Promote a learner to a voter, with etcdctl on the host `through`.

    Retry for up to `seconds` until the learner is in sync with the leader.
    """
    script = _script(endpoint, f"member promote {member_id}")
    await _run_with_retries(through, script, hosts, seconds)


async def run_downgrade(through: str, endpoint: str, arguments: str, hosts: Hosts) -> None:
    """Run `etcdctl downgrade` with `validate VERSION`, `enable VERSION` or `cancel`."""
    await hosts.run(through, _script(endpoint, f"downgrade {arguments}"))


async def disarm_alarms(through: str, endpoint: str, hosts: Hosts) -> None:
    """Clear all etcd alarms, with etcdctl on the host `through`."""
    await hosts.run(through, _script(endpoint, "alarm disarm"))


async def try_write(through: str, endpoint: str, hosts: Hosts) -> None:
    """Write and delete a test key with etcdctl on the host `through`. Raise on failure."""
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
    """Return the health of every member as seen from this host, or () if the check fails."""
    script = Script("health", {"ENDPOINT": endpoint, "SECONDS_EACH": str(seconds)})
    try:
        printed = await hosts.run(name, script)
        reports = json.loads(printed or "[]")
    except ScriptError, UnreachableError, ValueError:
        return ()
    return tuple(map(_parse_health, reports))


def _parse_health(report: dict[str, Any]) -> EndpointHealth:
    error = report.get("error", "")
    healthy = report["health"] or ONLY_NOSPACE.fullmatch(error) is not None
    return EndpointHealth(client_url=report["endpoint"], healthy=healthy, error=error)
