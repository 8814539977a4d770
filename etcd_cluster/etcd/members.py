"""A member: one etcd process, identified by its declared name and address."""

from collections.abc import Iterable
from dataclasses import dataclass, field

LOOPBACK = "127.0.0.1"
# Recommended by etcd: more members make every write slower, and five already survive two failures.
MOST_MEMBERS = 7


@dataclass(frozen=True, kw_only=True, order=True)
class Ports:
    """The ports of every member of a cluster."""

    client: int = 2379
    peer: int = 2380
    metrics: int = 2381


def url(scheme: str, address: str, port: int) -> str:
    """Build a URL, putting an IPv6 address in brackets."""
    return f"{scheme}://{url_host(address)}:{port}"


def url_host(address: str) -> str:
    """Return the address as it is written before a port: in brackets, if it is IPv6."""
    return f"[{address}]" if ":" in address else address


@dataclass(frozen=True, kw_only=True, order=True)
class Member:
    """One etcd process: its name, address and ports."""

    name: str
    address: str
    ports: Ports = Ports()
    endpoint_name: str = field(default="", compare=False)  # etcd itself never uses it

    @property
    def endpoint(self) -> str:
        """The client URL that is published in stack outputs and on client hosts."""
        return url("https", self.endpoint_name or self.address, self.ports.client)

    @property
    def client_url(self) -> str:
        """The URL on which etcd listens for clients."""
        return url("https", self.address, self.ports.client)

    @property
    def peer_url(self) -> str:
        """The URL for the other members. It identifies a member that has not started yet."""
        return url("https", self.address, self.ports.peer)

    @property
    def loopback_client_url(self) -> str:
        """The client URL for tools that run on the member's own host."""
        return url("https", LOOPBACK, self.ports.client)


def initial_cluster(members: Iterable[Member]) -> str:
    """Return etcd's `initial-cluster` value: comma-separated NAME=PEER_URL, sorted by name."""
    return ",".join(f"{member.name}={member.peer_url}" for member in sorted(members))
