"""Reads from the journals which clients cannot connect because of a certificate."""

import asyncio
from collections.abc import Iterable

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.rejections import Rejection, parse_rejections


async def rejected_clients(
    names: Iterable[str], desired: Desired, hosts: Hosts
) -> tuple[tuple[str, ...], dict[str, str]]:
    """Return "address: reason" for each rejected client, and the read errors by member.

    Clients without a certificate are skipped, because load balancer and monitoring probes send
    none.
    """
    rejections: set[Rejection] = set()
    unread: dict[str, str] = {}

    async def read(name: str) -> None:
        try:
            rejections.update(await read_rejections(name, desired, hosts))
        except (UnreachableError, ScriptError) as error:
            unread[name] = error.reason

    await asyncio.gather(*map(read, names))
    clients = {
        f"{rejection.address}: {rejection.reason}"
        for rejection in rejections
        if not (rejection.is_anonymous or rejection.is_own_test)
    }
    return tuple(sorted(clients)), unread


async def read_rejections(name: str, desired: Desired, hosts: Hosts) -> set[Rejection]:
    """Return the connections that a member rejected recently, or raise OperationError."""
    return parse_rejections(await hosts.run(name, Script("rejected"), desired.limits.observe))
