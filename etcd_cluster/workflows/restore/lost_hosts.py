"""Fences the lost hosts that still answer, before a restore gives the others new data."""

from collections.abc import Collection
from functools import partial

from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.plan.questions import with_only
from etcd_cluster.plan.restore.lost_hosts import plan_fence
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.client_hosts.hosts import without_client_hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


async def fence_lost_hosts(
    lost: Collection[str], token: str, observation: Observation, roster: Desired, hosts: Hosts
) -> None:
    """Keep etcd from starting on the `lost` hosts in the observation. `token` is the restore's."""
    answering = without_client_hosts(with_only(roster, observation.reached.keys() & lost))
    if answering.members:
        await follow_plan(partial(plan_fence, token=token), answering, hosts)
