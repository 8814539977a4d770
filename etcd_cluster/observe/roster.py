"""Observes the members, and those that have left the configuration but not the stack."""

import asyncio

from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.cluster import observe
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


async def observe_roster(
    desired: Desired, hosts: Hosts, seconds: float | None = None
) -> Observation:
    """Observe the configured members and, separately, those removed from the configuration."""
    if not desired.departed:
        return await observe(desired, hosts, seconds)
    others = copy_with(desired, members=desired.departed)
    observation, departed = await asyncio.gather(
        observe(desired, hosts, seconds), observe(others, hosts, seconds)
    )
    return copy_with(observation, departed=departed)
