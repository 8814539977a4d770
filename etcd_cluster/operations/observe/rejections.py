"""Reads from the journals which clients cannot connect because of a certificate."""

import asyncio
from collections.abc import Iterable
from contextlib import suppress

from etcd_cluster.operations.errors import ScriptError, UnreachableError
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.rejections import Rejection, parse_rejections


async def rejected_clients(names: Iterable[str], desired: Desired, hosts: Hosts) -> tuple[str, ...]:
    """The address of each such client and the reason, from the journals of these members.

    Clients without a certificate are left out, because probes of load balancers and of monitoring
    have none.
    """
    reads = [read_rejections(name, desired, hosts) for name in names]
    rejections = set[Rejection]().union(*await asyncio.gather(*reads))
    clients = {
        f"{rejection.address}: {rejection.reason}"
        for rejection in rejections
        if not (rejection.is_anonymous or rejection.is_own_test)
    }
    return tuple(sorted(clients))


async def read_rejections(name: str, desired: Desired, hosts: Hosts) -> set[Rejection]:
    """What one member has rejected in the last minutes; nothing if its journal cannot be read."""
    with suppress(UnreachableError, ScriptError):
        return parse_rejections(await hosts.run(name, Script("rejected"), desired.limits.observe))
    return set()
