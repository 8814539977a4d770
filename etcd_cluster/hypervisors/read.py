"""Reads hypervisors with virsh: two calls for each, however many pools and guests it has."""

import asyncio
from collections.abc import Collection, Mapping
from typing import NamedTuple

from etcd_cluster.hypervisors import facts
from etcd_cluster.hypervisors.facts import HypervisorFacts, VirtualNetwork
from etcd_cluster.hypervisors.virsh import HypervisorError, VirshCommand, VirshReplies, virsh_batch

CAPABILITIES = ("capabilities",)
VERSION = ("version", "--daemon")
MEMORY = ("nodememstats",)
POOLS = ("pool-list", "--all", "--name")
NETWORKS = ("net-list", "--all", "--name")
GUESTS = ("list", "--all", "--uuid")

Reading = HypervisorFacts | HypervisorError


class Interest(NamedTuple):
    """The storage pools and bridges of a hypervisor whose details the caller needs."""

    pools: Collection[str] = ()  # these are refreshed, to update their free space
    bridges: Collection[str] = ()


async def read_hypervisors(interests: Mapping[str, Interest]) -> dict[str, Reading]:
    """Return the facts for each URI, or the error that prevented reading them."""

    async def read(uri: str) -> Reading:
        try:
            with facts.parsing_virsh():
                return await _read_facts(uri, interests[uri])
        except HypervisorError as error:
            return error

    return dict(zip(interests, await asyncio.gather(*map(read, interests)), strict=True))


async def read_network(uri: str, name: str) -> VirtualNetwork | None:
    """Return the network, or None if it does not exist. Raise HypervisorError if reading fails."""
    replies = await virsh_batch(uri, [NETWORKS, *_network_commands(name)])
    return _network(name, replies) if name in replies.lines(NETWORKS) else None


async def _read_facts(uri: str, interest: Interest) -> HypervisorFacts:
    lists = await virsh_batch(uri, [CAPABILITIES, VERSION, MEMORY, POOLS, NETWORKS, GUESTS])
    pools = {name: ("pool-info", "--bytes", "--pool", name) for name in lists.lines(POOLS)}
    guests = [("domiflist", uuid) for uuid in lists.lines(GUESTS)]
    # Not `iface-list`: it can crash libvirtd while an interface goes away (CVE-2024-2496).
    bridges = {name: ("iface-mac", "--interface", name) for name in interest.bridges}
    commands: list[VirshCommand] = [("pool-refresh", "--pool", name) for name in interest.pools]
    commands += [*pools.values(), *guests, *bridges.values()]
    for name in lists.lines(NETWORKS):
        commands += _network_commands(name)
    details = await virsh_batch(uri, commands)
    architecture, accelerators = facts.parse_capabilities(lists.output(CAPABILITIES))
    memory, available_memory = facts.parse_memory(lists.output(MEMORY))
    # A guest or a pool can be deleted between the two calls.
    interfaces = "\n".join(details.outputs[command] for command in guests)
    return HypervisorFacts(
        architecture=architecture,
        accelerators=accelerators,
        version=facts.parse_version(lists.outputs[VERSION]),
        memory=memory,
        available_memory=available_memory,
        pools={
            name: facts.parse_pool(details.output(command))
            for name, command in pools.items()
            if "not found" not in details.errors[command]
        },
        networks={name: _network(name, details) for name in lists.lines(NETWORKS)},
        guest_interfaces=facts.parse_guest_interfaces(interfaces),
        bridges={
            name: not details.errors[command]
            for name, command in bridges.items()
            if not details.errors[command] or "Interface not found" in details.errors[command]
        },
    )


def _network_commands(name: str) -> list[VirshCommand]:
    return [(verb, "--network", name) for verb in ("net-info", "net-dumpxml", "net-dhcp-leases")]


def _network(name: str, replies: VirshReplies) -> VirtualNetwork:
    info, xml, leases = _network_commands(name)
    # libvirt fails to list the leases of some networks without DHCP.
    has_dhcp = "<dhcp>" in replies.output(xml)
    printed_leases = replies.output(leases) if has_dhcp else ""
    return facts.parse_network(replies.output(info), replies.output(xml), printed_leases)
