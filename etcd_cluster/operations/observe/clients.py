"""Reads which clients are connected to a member."""

from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.rejections import client_name
from etcd_cluster.operations.state.sockets import parse_sockets

# A connection that the member refuses ends sooner, and so does that of a single command.
LASTING_SECONDS = 2.0
# etcd also connects to itself, and timers run etcdctl. Both use the files of the member.
OWN_PROGRAMS = {"etcd", "etcdctl"}


async def read_connections(name: str, desired: Desired, hosts: Hosts) -> set[str]:
    """The address and the port of each connection to the client port of this member."""
    script = Script("connections", {"PORT": str(desired.client_port)})
    printed = await hosts.run(name, script, desired.limits.observe)
    return client_sources(printed, desired.client_port)


def client_sources(printed: str, port: int) -> set[str]:
    """The address and the port of each client in the output of connections.sh."""
    sockets = parse_sockets(printed)
    sources = {socket.peer for socket in sockets if socket.is_at(port)}
    for socket in sockets:
        if socket.leads_to(port) and socket.program in OWN_PROGRAMS:
            sources.discard(socket.local)
    return sources


async def lasting_clients(name: str, desired: Desired, hosts: Hosts) -> set[str]:
    """The clients that keep a connection to this member."""
    earlier = await read_connections(name, desired, hosts)
    if not earlier:
        return set()
    await hosts.sleep(LASTING_SECONDS)
    later = await read_connections(name, desired, hosts)
    return {client_name(source, name) for source in earlier & later}
