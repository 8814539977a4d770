"""Renders the host files that depend on the member list: firewall, /etc/hosts, endpoints. Pure.

They are not part of a member's settings. When a member is added or removed, these files change on
all hosts, but no member restarts.
"""

import hashlib
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property, lru_cache
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network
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
    """The networks (CIDRs) that may reach etcd's ports, in addition to the members."""

    client: tuple[str, ...] = ()  # empty: every address, because etcd requires a client certificate
    metrics: tuple[str, ...] = ()  # empty: no address, because this port requires no certificate
    # If set, the client port is reachable only at 127.0.0.1. This also blocks an API server
    # on a member's host, because it connects to the address of the host.
    closed: bool = False
    opens_host: bool = False  # firewalld and ufw get rules for the members and these networks


def firewall_table(members: Iterable[Member], networks: Networks) -> str:
    """Return an `nft -f` script that atomically replaces the etcd table and no other.

    The rules apply to every packet, so an established connection is cut off when its peer is no
    longer allowed.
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
    """Yield the `# open PORT SOURCE` comments that shell/host_firewall.sh reads.

    They ignore `networks.closed`: a restore blocks clients only in the nftables table.
    """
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
    """Yield one accept rule for the IPv4 sources and one for the IPv6 sources, if any."""
    for family, version in (("ip", 4), ("ip6", 6)):
        if addresses := ", ".join(_widest(sources, version)):
            yield f"{family} saddr {{ {addresses} }} tcp dport {ports} accept"


def client_sources(table: str, port: int) -> list[str]:
    """Return the networks from which a `firewall_table` accepts this port, or [] for all."""
    rules = re.findall(rf"(?:saddr {{ (.*?) }} )?tcp dport (?:{{ )?{port}\b.*accept", table)
    return [] if "" in rules else [source for rule in rules for source in rule.split(", ")]


def excludes(networks: Iterable[str], address: str) -> bool:
    """Return whether `address` is in none of the networks. False if either is unknown or empty."""
    try:
        matches = [ip_address(address) in ip_network(network) for network in networks]
    except ValueError:
        return False
    return bool(matches) and not any(matches)


def _widest(sources: Iterable[str], version: int) -> list[str]:
    """Return this IP version's networks in `sources` that no other contains, as nft requires."""
    ranges = [one for one in dict.fromkeys(map(ip_network, sources)) if one.version == version]
    widest: list[Network] = []
    for network in sorted(ranges):  # a network sorts before its subnets
        if not widest or network.network_address not in widest[-1]:
            widest.append(network)
    kept = set(widest)
    # Keep the input order: a different one would change the rules on all hosts.
    return [_format_network(one) for one in ranges if one in kept]


def _format_network(network: Network) -> str:
    return str(network.network_address if network.num_addresses == 1 else network)


@dataclass(frozen=True, kw_only=True)
class ClusterFiles:
    """The file contents that are identical on every host, without trailing newlines."""

    hosts: str  # the block in /etc/hosts and in /opt/etcd/members
    endpoints: str  # the client URLs, comma separated
    firewall: str
    service: str

    @cached_property
    def digest(self) -> str:
        """The digest of all four contents, to compare with `files_digest` of a host's files."""
        return files_digest("\n".join([self.hosts, self.endpoints, self.firewall, self.service]))


def cluster_files(members: Iterable[Member], networks: Networks) -> ClusterFiles:
    """Return the hosts entries, endpoints, firewall table and firewall unit for member hosts."""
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
    """Return the member names from the etcd-cluster block of a hosts file."""
    return tuple(row[1] for row in _block_rows(text))


def addresses_in(text: str) -> tuple[str, ...]:
    """Return the members' addresses from the etcd-cluster block of a hosts file."""
    return tuple(row[0] for row in _block_rows(text))


def _block_rows(text: str) -> list[list[str]]:
    block = text.partition(f"{BEGIN}\n")[2].partition(END)[0]
    return [row for row in map(str.split, block.splitlines()) if len(row) > 1]


def files_digest(text: str) -> str:
    """Return the digest of a host's concatenated hosts block, endpoints and firewall files.

    Return "" for blank text, which a host reports if it has no files or its table is not loaded.
    """
    text = text.strip()
    return hashlib.sha256(text.encode()).hexdigest()[:16] if text else ""
