"""Finds the clients that are connected to the members."""

import asyncio

from etcd_cluster.operations.errors import RefusalError
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, ByHand, way


async def connected_clients(desired: Desired, hosts: Hosts) -> tuple[str, ...]:
    """The addresses of connected clients; RefusalError if a restore cannot keep one of them out."""
    printed = await asyncio.gather(
        *(
            hosts.run(target.name, Script("clients", {"PORT": str(desired.client_port)}))
            for target in desired.members
        )
    )
    lines = {
        (kind, who, target.name)
        for target, text in zip(desired.members, printed, strict=True)
        for kind, _, who in (line.partition(" ") for line in text.splitlines())
    }
    if local := sorted(
        f"{who} on the host of {name}" for kind, who, name in lines if kind == "program"
    ):
        members = tuple(sorted({name for kind, _, name in lines if kind == "program"}))
        stop = ByHand(
            task="stop_clients", words="stop this program, or close its SSH tunnel", members=members
        )
        raise RefusalError(
            f"{', '.join(local)} uses etcd at 127.0.0.1, so a restore cannot keep it out.",
            way(
                stop,
                AGAIN,
                note="For an API server, use the address of the member in --etcd-servers.",
            ),
        )
    return tuple(sorted({who for _, who, _ in lines}))
