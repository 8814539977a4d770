"""The files on every host that depend on the members: firewall, /etc/hosts, endpoints. Pure.

They are not part of a member's settings: if a member is added or removed, these files change on all
hosts, but no member restarts.
"""

import hashlib
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property, lru_cache
from ipaddress import IPv4Network, IPv6Network, ip_network
from itertools import product
from pathlib import Path

from etcd_cluster.etcd.members import LOOPBACK, Member

Network = IPv4Network | IPv6Network
TABLE = "inet etcd"
EVERY_ADDRESS = ("0.0.0.0/0", "::/0")
HEADER = (
    "# Put here by etcd-cluster; what is edited by hand is overwritten. "
    "Loaded by etcd-firewall.service."
)
SERVICE = Path(__file__).parent / "etcd-firewall.service"
# The lines around the block in /etc/hosts.
BEGIN = "# BEGIN etcd-cluster"
END = "# END etcd-cluster"


@dataclass(frozen=True, kw_only=True)
class Networks:
    """The networks that can reach the ports, in addition to the members, as CIDRs."""

    client: tuple[str, ...] = ()  # empty: every address, because etcd requires a client certificate
    metrics: tuple[str, ...] = ()  # empty: no address, because this port requires no certificate
    # Only 127.0.0.1 reaches the client port.
    # An API server on the host of a member uses the address of the host.
    closed: bool = False
    opens_host: bool = False  # firewalld and ufw get rules for the members and these networks


def firewall_table(members: Iterable[Member], networks: Networks) -> str:
    """The input of `nft -f`. It replaces the previous table in one transaction, and no other table.

    The rules apply to every packet, so an open connection is cut off when its peer is no longer
    allowed.
    """
    members = sorted(members)
    return "\n".join(
        [
            HEADER,
            *(_openings(members, networks) if networks.opens_host else ()),
            f"table {TABLE}",
            f"delete table {TABLE}",
            f"table {TABLE} {{",
            "\tchain input {",
            "\t\ttype filter hook input priority filter; policy accept;",
            *(f"\t\t{rule}" for rule in _rules(members, networks)),
            "\t}",
            "}",
        ]
    )


def _openings(members: list[Member], networks: Networks) -> Iterator[str]:
    """Comments that shell/host_firewall.sh reads. A restore closes only the table."""
    ports = members[0].ports
    addresses = [member.address for member in members]
    # etcd listens on no other IP version, and ufw can have IPv6 turned off.
    versions = sorted({ip_network(address).version for address in addresses})
    sources = {
        ports.client: [*addresses, *(networks.client or EVERY_ADDRESS)],
        ports.peer: addresses,
        ports.metrics: list(networks.metrics),
    }
    for port, version in product(sources, versions):
        yield from (f"# open {port} {source}" for source in _widest(sources[port], version))


def _rules(members: list[Member], networks: Networks) -> Iterator[str]:
    ports = members[0].ports
    addresses = [member.address for member in members]
    if networks.closed:
        yield f'iif "lo" tcp dport != {ports.client} accept'
        yield f'iif "lo" ip daddr {LOOPBACK} accept'
        yield from _accept_rules(addresses, str(ports.peer))
    else:
        yield 'iif "lo" accept'
        yield from _accept_rules(addresses, f"{{ {ports.client}, {ports.peer} }}")
        if networks.client:
            yield from _accept_rules(networks.client, str(ports.client))
        else:
            yield f"tcp dport {ports.client} accept"
    yield from _accept_rules(networks.metrics, str(ports.metrics))
    yield f"tcp dport {{ {ports.client}, {ports.peer}, {ports.metrics} }} counter drop"


def _accept_rules(sources: Sequence[str], ports: str) -> Iterator[str]:
    """One rule for IPv4 and one for IPv6, if there are such addresses or CIDRs."""
    for family, version in (("ip", 4), ("ip6", 6)):
        if addresses := ", ".join(_widest(sources, version)):
            yield f"{family} saddr {{ {addresses} }} tcp dport {ports} accept"


def _widest(sources: Iterable[str], version: int) -> list[str]:
    """Those of this IP version that are not inside another: nft refuses ranges that overlap."""
    ranges = [one for one in dict.fromkeys(map(ip_network, sources)) if one.version == version]
    widest: list[Network] = []
    for network in sorted(ranges):  # each one comes before those inside of it
        if not widest or network.network_address not in widest[-1]:
            widest.append(network)
    kept = set(widest)
    # Another order would change the rules on all hosts.
    return [_format_network(one) for one in ranges if one in kept]


def _format_network(network: Network) -> str:
    return str(network.network_address if network.num_addresses == 1 else network)


@dataclass(frozen=True, kw_only=True)
class ClusterFiles:
    """The texts, which are the same on every host. They do not end in a newline."""

    hosts: str  # the block in /etc/hosts and in /opt/etcd/members
    endpoints: str  # the client URLs, comma separated
    firewall: str
    service: str

    @cached_property
    def digest(self) -> str:
        """The result of `files_digest` for a host that has exactly these texts."""
        return files_digest("\n".join([self.hosts, self.endpoints, self.firewall, self.service]))


def cluster_files(members: Iterable[Member], networks: Networks) -> ClusterFiles:
    """The texts for a cluster of these members, with a firewall for them and for the networks."""
    return _cached_files(tuple(sorted(members)), networks)


@lru_cache
def _cached_files(members: tuple[Member, ...], networks: Networks) -> ClusterFiles:
    named = [member for member in members if member.name]
    host_lines = [f"{member.address} {member.name}" for member in named]
    return ClusterFiles(
        hosts="\n".join([BEGIN, *host_lines, END]),
        endpoints=",".join(member.client_url for member in named),
        firewall=firewall_table(members, networks),
        service=SERVICE.read_text().rstrip("\n"),
    )


def members_in(text: str) -> tuple[str, ...]:
    """The names of the members in the block that this text has."""
    block = text.partition(f"{BEGIN}\n")[2].partition(END)[0]
    rows = map(str.split, block.splitlines())
    return tuple(row[1] for row in rows if len(row) > 1)


def files_digest(text: str) -> str:
    """The digest of the texts that a host reports.

    Empty if the host has none, or if its table is not loaded.
    """
    text = text.strip()
    return hashlib.sha256(text.encode()).hexdigest()[:16] if text else ""
