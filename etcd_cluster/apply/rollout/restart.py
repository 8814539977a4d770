"""Restarts a member without a change, and keeps the hosts' record of the restarts that are due."""

from collections.abc import Collection

from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.wait import wait_for_reachable
from etcd_cluster.plan.rollout.restarts import due_restarts, file_set_for_restart
from etcd_cluster.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


async def restart_member(
    name: str, observation: Observation, desired: Desired, hosts: Hosts
) -> Observation:
    """Restart the member, wait until the reachable members are healthy, and return their state."""
    await hosts.run(name, Script("restart", {"REVISION": file_set_for_restart(observation[name])}))
    healthy = await wait_for_reachable(observation, desired, hosts, "step")
    return await record_restarted(name, healthy, desired, hosts)


async def record_restarted(
    name: str, observation: Observation, desired: Desired, hosts: Hosts
) -> Observation:
    """Remove a member that has just restarted from the record, and return the new observation."""
    due = due_restarts(observation, desired)
    return await record_restarts(due - {name}, observation, hosts) if due else observation


async def record_restarts(
    names: Collection[str], observation: Observation, hosts: Hosts
) -> Observation:
    """Record on all reachable hosts that only `names` must restart. Return the new observation."""
    due = tuple(sorted(names))
    script = Script("record_restarts", {"MEMBERS": " ".join(due)})
    await run_on_hosts(hosts, observation.reached, lambda _: script)
    return observation.with_hosts(
        *(copy_with(host, restarts_due=due) for host in observation.hosts)
    )
