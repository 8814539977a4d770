"""Reads which clients are connected to a member."""

from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.rejections import client_name
from etcd_cluster.state.sockets import parse_sockets

# Rejected connections and those of one-off commands close sooner than this.
LASTING_SECONDS = 2.0
# etcd also connects to itself, and timers run etcdctl. Both use the files of the member.
OWN_PROGRAMS = {"etcd", "etcdctl"}


async def read_connections(name: str, desired: Desired, hosts: Hosts) -> set[str]:
    """Return ADDRESS:PORT of each client of this member, except its own etcd and etcdctl."""
    script = Script("connections", {"PORT": str(desired.client_port)})
    printed = await hosts.run(name, script, desired.limits.observe)
    return client_sources(printed, desired.client_port)


def client_sources(printed: str, port: int) -> set[str]:
    """Return ADDRESS:PORT of each connection to `port`, except from the local etcd and etcdctl."""
    sockets = parse_sockets(printed)
    sources = {socket.peer for socket in sockets if socket.is_at(port)}
    for socket in sockets:
        if socket.leads_to(port) and socket.program in OWN_PROGRAMS:
            sources.discard(socket.local)
    return sources


async def lasting_clients(name: str, desired: Desired, hosts: Hosts) -> set[str]:
    """Return the addresses of clients that stay connected to this member for LASTING_SECONDS."""
    earlier = await read_connections(name, desired, hosts)
    if not earlier:
        return set()
    await hosts.sleep(LASTING_SECONDS)
    later = await read_connections(name, desired, hosts)
    return {client_name(source, name) for source in earlier & later}
