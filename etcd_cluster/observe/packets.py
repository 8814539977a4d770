"""Tests whether large packets arrive between running members."""

import asyncio
from itertools import chain

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.packets import PacketLoss, parse_losses

SECONDS = 20


async def find_packet_losses(desired: Desired, hosts: Hosts) -> list[PacketLoss]:
    """Return the routes that lose large packets, skipping hosts and ports that do not answer."""
    names = [target.name for target in desired.members if target.name in hosts.names]
    losses = await asyncio.gather(*(_losses_from(name, desired, hosts) for name in names))
    return list(chain.from_iterable(losses))


async def _losses_from(name: str, desired: Desired, hosts: Hosts) -> list[PacketLoss]:
    peers = {
        f"{target.address}/{desired.peer_port}": target.name
        for target in desired.members
        if target.name != name
    }
    script = Script("try_packets", {"TARGETS": " ".join(peers)})
    try:
        return parse_losses(name, peers, await hosts.run(name, script, SECONDS))
    except UnreachableError, ScriptError:
        return []
