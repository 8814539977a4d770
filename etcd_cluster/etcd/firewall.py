"""The files on every host that depend on the list of members: firewall, /etc/hosts, endpoints. Pure.

They are not part of a member's settings: if a member is added or removed, these files change on all hosts, but no
member restarts.
"""

import hashlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property, lru_cache
from ipaddress import IPv4Network, IPv6Network, ip_network
from pathlib import Path

from etcd_cluster.etcd.members import LOOPBACK, Member

Network = IPv4Network | IPv6Network
TABLE = "inet etcd"


@dataclass(frozen=True, kw_only=True)
class Networks:
    """The networks that can reach the ports, in addition to the members, as CIDRs."""

    client: tuple[str, ...] = ()  # empty: every address, because etcd requires a client certificate
    metrics: tuple[str, ...] = ()  # empty: no address, because this port requires no certificate
    # Only 127.0.0.1 reaches the client port. An API server on the host of a member uses the address of the host.
    closed: bool = False


def firewall_table(members: Iterable[Member], networks: Networks) -> str:
    """The input of `nft -f`. It replaces the former table in one transaction, and changes no other table.

    The rules apply to every packet, so an open connection is cut off when its peer is no longer allowed.
    """
    allowed = sorted(members)
    ports = allowed[0].ports
    own = [ip_network(member.address) for member in allowed]
    client = [ip_network(text) for text in networks.client]
    metrics = [ip_network(text) for text in networks.metrics]
    closed = [
        f'iif "lo" tcp dport != {ports.client} accept',
        f'iif "lo" ip daddr {LOOPBACK} accept',
        *_from(own, str(ports.peer)),
    ]
    opened = [
        'iif "lo" accept',
        *_from(own, f"{{ {ports.client}, {ports.peer} }}"),
        *(_from(client, str(ports.client)) if client else [f"tcp dport {ports.client} accept"]),
    ]
    rules = [
        *(closed if networks.closed else opened),
        *_from(metrics, str(ports.metrics)),
        f"tcp dport {{ {ports.client}, {ports.peer}, {ports.metrics} }} counter drop",
    ]
    return "\n".join(
        [
            "# Put here by etcd-cluster; what is edited by hand is overwritten. Loaded by etcd-firewall.service.",
            f"table {TABLE}",
            f"delete table {TABLE}",
            f"table {TABLE} {{",
            "\tchain input {",
            "\t\ttype filter hook input priority filter; policy accept;",
            *(f"\t\t{rule}" for rule in rules),
            "\t}",
            "}",
        ]
    )


def _from(networks: Iterable[Network], ports: str) -> Iterator[str]:
    """One rule for IPv4 and one for IPv6, if there are such networks."""
    known = list(networks)
    for family, kind in (("ip", IPv4Network), ("ip6", IPv6Network)):
        ranges = [network for network in known if isinstance(network, kind)]
        # nft refuses ranges that overlap.
        distinct = [
            one
            for one in ranges
            if not any(one != other and one.subnet_of(other) for other in ranges)  # type: ignore[arg-type]
        ]
        if distinct:
            written = [
                str(one.network_address if one.num_addresses == 1 else one)
                for one in dict.fromkeys(distinct)
            ]
            yield f"{family} saddr {{ {', '.join(written)} }} tcp dport {ports} accept"


BEGIN, END = "# BEGIN etcd-cluster", "# END etcd-cluster"
SERVICE = Path(__file__).parent / "etcd-firewall.service"


@dataclass(frozen=True, kw_only=True)
class ClusterFiles:
    """The texts, which are the same on every host. They do not end in a newline."""

    hosts: str  # the block in /etc/hosts
    endpoints: str  # the client URLs, comma separated
    firewall: str
    service: str

    @cached_property
    def digest(self) -> str:
        """The result of `in_place` for a host that has exactly these texts."""
        return files_digest("\n".join([self.hosts, self.endpoints, self.firewall, self.service]))


def cluster_files(members: Iterable[Member], networks: Networks) -> ClusterFiles:
    """The texts for a cluster of these members, with a firewall for them and for the networks."""
    return _texts(tuple(sorted(members)), networks)


@lru_cache
def _texts(members: tuple[Member, ...], networks: Networks) -> ClusterFiles:
    named = [member for member in members if member.name]
    return ClusterFiles(
        hosts="\n".join([BEGIN, *(f"{member.address} {member.name}" for member in named), END]),
        endpoints=",".join(member.client_url for member in named),
        firewall=firewall_table(members, networks),
        service=SERVICE.read_text().rstrip("\n"),
    )


def members_in(text: str) -> tuple[str, ...]:
    """The names of the members in these texts, from the block in /etc/hosts."""
    block = text.partition(f"{BEGIN}\n")[2].partition(END)[0]
    return tuple(line.split()[1] for line in block.splitlines() if len(line.split()) > 1)


def files_digest(text: str) -> str:
    """The digest of the texts that a host reports; empty if it has none, or if its table is not loaded."""
    return hashlib.sha256(text.strip().encode()).hexdigest()[:16] if text.strip() else ""
