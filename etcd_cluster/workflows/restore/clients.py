"""Finds the clients that are connected to the members, and those that their firewalls allow."""

import asyncio
import re

from etcd_cluster.advice.actions import AGAIN, ByHand
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.firewall import client_sources, excludes
from etcd_cluster.local.progress import print_progress
from etcd_cluster.plan.firewall import restore_firewall
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.sockets import parse_sockets

LOOPBACK = "127.0.0.1"
PROGRAM = re.compile(r"^program (.*)$", re.MULTILINE)
GATEWAY = "etcd"  # its gRPC gateway connects to the client port
NO_CLIENTS = {GATEWAY, "etcdctl", "grep"}  # etcdctl is short-lived; clients.sh runs grep


async def connected_clients(desired: Desired, hosts: Hosts) -> tuple[str, ...]:
    """Return the IP addresses of the clients that are connected to any member.

    Raise RefusalError if one uses 127.0.0.1, which the firewall cannot block during a restore.
    """
    script = Script("clients", {"PORT": str(desired.client_port)})
    outputs = await asyncio.gather(*(hosts.run(name, script) for name in desired.names))
    addresses: set[str] = set()
    local_programs = set()
    for name, printed in zip(desired.names, outputs, strict=True):
        addresses |= client_addresses(printed, desired.client_port)
        for program in loopback_programs(printed, desired.client_port):
            local_programs.add((program, name))
    if local_programs:
        raise _local_programs_refusal(local_programs)
    return tuple(sorted(addresses))


async def with_allowed_client_hosts(desired: Desired, hosts: Hosts) -> Desired:
    """Return `desired` with `client_networks` extended by the client hosts that it would block.

    The stack can have `client_networks` from a run that undid its rules. A restore cannot try them,
    so every client host that the members allow now stays allowed until the next `pulumi up`.
    """
    port = desired.client_port
    after = client_sources(restore_firewall(desired, closed=False).firewall, port)
    addresses = {host.login.address for client in desired.declared for host in client.hosts}
    blocked = sorted(address for address in addresses if excludes(after, address))
    if not blocked:
        return desired
    script = Script("previous_firewall")
    tables = await asyncio.gather(*(hosts.run(name, script) for name in desired.names))
    before = [client_sources(table, port) for table in tables if table]
    kept = [one for one in blocked if not all(excludes(sources, one) for sources in before)]
    if kept:
        print_progress(f"the firewalls keep allowing these client hosts: {', '.join(kept)}")
    return copy_with(desired, client_networks=(*desired.client_networks, *kept))


def client_addresses(printed: str, port: int) -> set[str]:
    """Return the client addresses in the output of clients.sh, except 127.0.0.1."""
    sockets = parse_sockets(printed)
    gateway = {one.local for one in sockets if one.program == GATEWAY and one.leads_to(port)}
    addresses = {one.peer_address for one in sockets if one.is_at(port) and one.peer not in gateway}
    return addresses - {LOOPBACK}


def loopback_programs(printed: str, port: int) -> set[str]:
    """Return the clients that reach etcd's `port` at 127.0.0.1, from the output of clients.sh."""
    programs = set(PROGRAM.findall(printed))
    for socket in parse_sockets(printed):
        if socket.program and socket.leads_to(port) and socket.peer_address == LOOPBACK:
            programs.add(socket.program)
    return programs - NO_CLIENTS


def _local_programs_refusal(programs: set[tuple[str, str]]) -> RefusalError:
    """Return the refusal for clients on 127.0.0.1, given as (program, member) pairs."""
    places = sorted(f"{program} on the host of {name}" for program, name in programs)
    members = tuple(sorted({name for _, name in programs}))
    stop = ByHand(
        task="stop_clients", text="stop this process, or close its SSH tunnel", members=members
    )
    note = "For an API server, use the address of the member in --etcd-servers."
    return RefusalError(
        f"{', '.join(places)} uses etcd at 127.0.0.1, so a restore cannot block it.",
        fix_option(stop, AGAIN, note=note),
    )
