"""Runs etcdctl on the host of a member: member list changes, leader, downgrade, alarms, health."""

import json
import re

from etcd_cluster.etcd.members import Member
from etcd_cluster.operations.errors import ScriptError, UnreachableError
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Record

PATIENCE = 15.0  # seconds; etcd rejects changes of the member list until its peers have been connected for 5 seconds
PAUSE = 1.0
TEST_KEY = "/etcd-cluster/test"
NOT_NOW = ("unhealthy cluster", "not enough started members", "in sync with leader")


FULL = re.compile(
    r"Active Alarm\(s\):( NOSPACE)+ *"
)  # a member with a full database still reads, votes and leads


class EndpointHealth(Record):
    """Whether a member answers a linearizable read at its client URL; its database may be full."""

    client_url: str
    healthy: bool
    error: str = ""


def _script(endpoint: str, arguments: str) -> Script:
    return Script("etcdctl", {"ENDPOINT": endpoint, "ARGUMENTS": arguments})


async def move_leader(through: str, endpoint: str, new_leader_id: str, hosts: Hosts) -> None:
    """Moves leadership to another voter. `endpoint` must be the leader; `through` can be any member's host."""
    await hosts.run(through, _script(endpoint, f"move-leader {new_leader_id}"))


async def remove_member(through: str, endpoint: str, member_id: str, hosts: Hosts) -> None:
    """Removes a member from the cluster."""
    await _retry(through, _script(endpoint, f"member remove {member_id}"), hosts, PATIENCE)


async def add_learner(through: str, endpoint: str, member: Member, hosts: Hosts) -> None:
    """Adds a member as a learner. It may be in the member list even after an error: check the list before a retry."""
    await _retry(
        through,
        _script(endpoint, f"member add {member.name} --learner --peer-urls={member.peer_url}"),
        hosts,
        PATIENCE,
    )


async def promote_learner(
    through: str, endpoint: str, member_id: str, hosts: Hosts, seconds: float
) -> None:
    """Promotes a learner to a voter. Retries until the learner is in sync with the leader, which only etcd can tell."""
    await _retry(through, _script(endpoint, f"member promote {member_id}"), hosts, seconds)


async def run_downgrade(through: str, endpoint: str, words: str, hosts: Hosts) -> None:
    """Has etcd `validate` or `enable` a downgrade to a minor version, or `cancel` it."""
    await hosts.run(through, _script(endpoint, f"downgrade {words}"))


async def disarm_alarms(through: str, endpoint: str, hosts: Hosts) -> None:
    """Disarms all alarms."""
    await hosts.run(through, _script(endpoint, "alarm disarm"))


async def try_write(through: str, endpoint: str, hosts: Hosts) -> None:
    """Writes a key of this program, and deletes it."""
    for words in (f"put {TEST_KEY} test", f"del {TEST_KEY}"):
        await hosts.run(through, _script(endpoint, words))


async def _retry(through: str, script: Script, hosts: Hosts, seconds: float) -> None:
    """Runs the script again while etcd reports one of the errors in NOT_NOW."""
    until = hosts.clock() + seconds
    while True:
        try:
            await hosts.run(through, script)
        except ScriptError as error:
            if not any(words in error.stderr for words in NOT_NOW) or hosts.clock() > until:
                raise
        else:
            return
        await hosts.sleep(PAUSE)


async def read_health(
    name: str, endpoint: str, hosts: Hosts, seconds: int = 10
) -> tuple[EndpointHealth, ...]:
    """The health of every member in the member list, checked from this host; empty if there is no member list."""
    try:
        printed = await hosts.run(
            name, Script("health", {"ENDPOINT": endpoint, "SECONDS_EACH": str(seconds)})
        )
        healths = json.loads(printed or "[]")
    except (ScriptError, UnreachableError, ValueError):
        return ()
    return tuple(_health(one["endpoint"], one["health"], one.get("error", "")) for one in healths)


def _health(client_url: str, healthy: bool, error: str) -> EndpointHealth:
    return EndpointHealth(
        client_url=client_url, healthy=healthy or FULL.fullmatch(error) is not None, error=error
    )
