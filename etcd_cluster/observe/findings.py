"""Reads the facts that findings need beyond a health check, over the existing SSH connections."""

import asyncio

from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.accounts import read_accounts
from etcd_cluster.observe.inspection import inspect_hosts
from etcd_cluster.observe.links import with_client_ports
from etcd_cluster.observe.rejections import rejected_clients
from etcd_cluster.observe.vms import without_stopped_vms
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


async def with_inspections(
    observation: Observation,
    desired: Desired,
    hosts: Hosts,
    *,
    whole: bool = False,
    rejected: bool = True,
    writes: bool = False,
) -> Observation:
    """Add host inspections, client port tests, rejected clients and etcd users to the observation.

    Unreachable hosts are skipped. With `whole`, hosts verify their etcd binaries by checksum
    instead of by change time. If `rejected` is false, rejected clients are not read. With `writes`,
    one member with quorum tries a write, which changes no key.
    """
    names = [host.name for host in observation.hosts if host.name in desired.names and host.current]
    running = [name for name in names if observation[name].running and rejected]
    writer = next((name for name in names if writes and observation[name].has_quorum), "")
    inspections, observation, (clients, unread) = await asyncio.gather(
        inspect_hosts(names, desired, hosts, whole=whole, writer=writer),
        with_client_ports(observation, desired, hosts),
        rejected_clients(running, desired, hosts),
    )
    observation = copy_with(observation, inspections=inspections, rejected=clients)
    observation = observation.with_failures("rejections", unread)
    observation = await without_stopped_vms(observation, desired)
    is_on = any(inspection.has_authentication for inspection in inspections.values())
    if observation.authentication or (desired.authentication is None and not is_on):
        return observation
    return copy_with(observation, authentication=await read_accounts(observation, desired, hosts))
