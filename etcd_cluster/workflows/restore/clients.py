"""Finds the clients that are connected to the members."""

import asyncio
import re

from etcd_cluster.advice.actions import AGAIN, ByHand
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import fix_option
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
        task="stop_clients", words="stop this process, or close its SSH tunnel", members=members
    )
    note = "For an API server, use the address of the member in --etcd-servers."
    return RefusalError(
        f"{', '.join(places)} uses etcd at 127.0.0.1, so a restore cannot block it.",
        fix_option(stop, AGAIN, note=note),
    )
