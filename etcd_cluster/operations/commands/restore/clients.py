"""Finds the clients that are connected to the members."""

import asyncio

from etcd_cluster.operations.errors import RefusalError
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, ByHand, way


async def connected_clients(desired: Desired, hosts: Hosts) -> tuple[str, ...]:
    """The addresses of connected clients; RefusalError if a restore cannot keep one of them out."""
    script = Script("clients", {"PORT": str(desired.client_port)})
    outputs = await asyncio.gather(*(hosts.run(name, script) for name in desired.names))
    addresses = set()
    local_programs = set()
    for name, printed in zip(desired.names, outputs, strict=True):
        for line in printed.splitlines():
            kind, _, client = line.partition(" ")
            if kind == "program":
                local_programs.add((client, name))
            else:
                addresses.add(client)
    if local_programs:
        raise _local_programs_refusal(local_programs)
    return tuple(sorted(addresses))


def _local_programs_refusal(programs: set[tuple[str, str]]) -> RefusalError:
    """Each program comes with the member on whose host it runs."""
    places = sorted(f"{program} on the host of {name}" for program, name in programs)
    members = tuple(sorted({name for _, name in programs}))
    stop = ByHand(
        task="stop_clients", words="stop this program, or close its SSH tunnel", members=members
    )
    note = "For an API server, use the address of the member in --etcd-servers."
    return RefusalError(
        f"{', '.join(places)} uses etcd at 127.0.0.1, so a restore cannot keep it out.",
        way(stop, AGAIN, note=note),
    )
