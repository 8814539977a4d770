"""Parses what libvirt reports about a hypervisor. Pure."""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from ipaddress import IPv4Interface, IPv6Interface, ip_address, ip_interface
from typing import NamedTuple
from xml.etree import ElementTree

from etcd_cluster.common.decoding import MALFORMED
from etcd_cluster.common.units import KIB
from etcd_cluster.config.addresses import Address
from etcd_cluster.hypervisors.virsh import HypervisorError

ARCHITECTURE = "x86_64"  # the only one for which the provider writes a working domain
CLOSED_MODES = {"nat": "NAT network", "": "isolated network"}
PLAIN_BRIDGE = ("name", "uuid", "title", "description", "metadata", "forward", "bridge")
LEASE = re.compile(r"^ *\S+ \S+ +(\S+) +ipv[46] +(\S+)/\d+ +(\S+)", re.MULTILINE)
GUEST_INTERFACE = re.compile(r"^ *\S+ +(\S+) +(.+?) +\S+ +(\S{17}) *$", re.MULTILINE)


class StoragePool(NamedTuple):
    """A storage pool."""

    is_active: bool
    free: int  # bytes
    starts_at_boot: bool = True


class DhcpHost(NamedTuple):
    """A DHCP lease or reservation. It can lack the MAC address or the name."""

    address: Address
    mac: str
    name: str


class NetworkAddress(NamedTuple):
    """The hypervisor's address in a libvirt network, with its DHCP ranges and reservations."""

    interface: IPv4Interface | IPv6Interface
    ranges: Sequence[tuple[Address, Address]] = ()
    reservations: Sequence[DhcpHost] = ()


@dataclass(frozen=True, kw_only=True)
class VirtualNetwork:
    """A libvirt network."""

    name: str
    is_active: bool
    is_persistent: bool = True
    starts_at_boot: bool = True
    mode: str  # the forward mode; empty if there is none
    bridge: str = ""
    has_dns: bool = True
    isolates_ports: bool = False  # its guests cannot reach each other
    has_port_settings: bool = False  # it adds a VLAN, limits or the like to each interface
    addresses: Sequence[NetworkAddress] = ()
    leases: Sequence[DhcpHost] = ()

    @property
    def is_closed(self) -> bool:
        """Whether VMs in this network are reachable only from the hypervisor and each other."""
        return self.mode in CLOSED_MODES

    @property
    def is_direct(self) -> bool:
        """Whether VMs in this network use a physical interface directly, without a bridge."""
        modes = ("bridge", "private", "vepa", "passthrough", "hostdev")
        return self.mode in modes and not self.bridge

    @property
    def title(self) -> str:
        """The network's kind and name, for messages."""
        return f"the {CLOSED_MODES.get(self.mode, 'network')} {self.name}"

    @property
    def reservations(self) -> list[DhcpHost]:
        """The DHCP reservations of all subnets of this network."""
        return [host for own in self.addresses for host in own.reservations]

    def dhcp_index(self, address: Address) -> int | None:
        """Return the index of the entry in `addresses` whose DHCP serves `address`, or None."""
        for index, own in enumerate(self.addresses):
            if address in own.interface.network and (own.ranges or own.reservations):
                return index
        return None


class GuestInterface(NamedTuple):
    """A network interface of a guest."""

    kind: str  # "network", "bridge", ...
    source: str
    mac: str


@dataclass(frozen=True, kw_only=True)
class HypervisorFacts:
    """Everything that `init` and the preflight need to know about one hypervisor."""

    architecture: str
    accelerators: frozenset[str]
    version: tuple[int, ...] = ()  # of libvirt; empty if it is unknown
    memory: int  # bytes
    available_memory: int
    pools: Mapping[str, StoragePool]
    networks: Mapping[str, VirtualNetwork]
    guest_interfaces: Sequence[GuestInterface] = ()
    # Whether each requested bridge exists. A bridge is omitted if libvirt cannot tell.
    bridges: Mapping[str, bool] = field(default_factory=dict)


@contextmanager
def parsing_virsh() -> Iterator[None]:
    """Raise HypervisorError if the block or the decorated function fails to parse an output."""
    try:
        yield
    except (*MALFORMED, ElementTree.ParseError) as error:
        raise HypervisorError(f"the output of virsh is not valid: {error}") from None


def parse_values(printed: str) -> dict[str, str]:
    """Parse `NAME: VALUE` lines into the first word of each value, by lowercase name."""
    lines = re.findall(r"^(\w[\w ]*?) *: +(\S+)", printed, re.MULTILINE)
    return {name.lower(): value for name, value in lines}


def parse_capabilities(xml: str) -> tuple[str, frozenset[str]]:
    """Return the hypervisor's architecture and the accelerators that it offers for x86-64 VMs."""
    root = ElementTree.fromstring(xml)  # noqa: S314  written by the hypervisor
    domains = root.iterfind(f"guest/arch[@name='{ARCHITECTURE}']/domain")
    return root.findtext("host/cpu/arch", ""), frozenset(one.get("type", "") for one in domains)


def parse_version(printed: str) -> tuple[int, ...]:
    """Return the major and minor version of libvirt from `version --daemon`, or () without one."""
    match = re.search(r"^Running against daemon: (\d+)\.(\d+)", printed, re.MULTILINE)
    return tuple(map(int, match.groups())) if match else ()


def parse_memory(printed: str) -> tuple[int, int]:
    """Return the total and the available memory in bytes, from the output of `nodememstats`."""
    sizes = {name: int(value) * KIB for name, value in parse_values(printed).items()}
    return sizes["total"], sum(sizes.get(name, 0) for name in ("free", "buffers", "cached"))


def parse_pool(printed: str) -> StoragePool:
    """Parse the output of `pool-info --bytes`."""
    values = parse_values(printed)
    free = int(values.get("available", 0))
    return StoragePool(values["state"] != "inactive", free, values.get("autostart") != "no")


@parsing_virsh()
def parse_network(info: str, xml: str, leases: str) -> VirtualNetwork:
    """Parse the output of `net-info`, `net-dumpxml` and `net-dhcp-leases`."""
    values = parse_values(info)
    root = ElementTree.fromstring(xml)  # noqa: S314  written by the hypervisor
    forward, bridge = root.find("forward"), root.find("bridge")
    return VirtualNetwork(
        name=root.findtext("name", ""),
        is_active=values["active"] == "yes",
        is_persistent=values["persistent"] == "yes",
        starts_at_boot=values.get("autostart") != "no",
        mode="" if forward is None else forward.get("mode", "nat"),
        bridge="" if bridge is None else bridge.get("name", ""),
        isolates_ports=root.find("port[@isolated='yes']") is not None,
        has_port_settings=any(part.tag not in PLAIN_BRIDGE for part in root),
        has_dns=root.find("dns[@enable='no']") is None,
        addresses=list(map(_parse_address, root.iterfind("ip"))),
        leases=[
            DhcpHost(ip_address(address), mac.lower(), name.strip("-"))
            for mac, address, name in LEASE.findall(leases)
        ],
    )


def _parse_address(element: ElementTree.Element) -> NetworkAddress:
    address = ip_address(element.attrib["address"])
    prefix = element.get("prefix") or element.get("netmask") or _default_prefix(address)
    ranges = [
        (ip_address(one.attrib["start"]), ip_address(one.attrib["end"]))
        for one in element.iterfind("dhcp/range")
    ]
    reservations = [
        DhcpHost(ip_address(one.attrib["ip"]), one.get("mac", "").lower(), one.get("name", ""))
        for one in element.iterfind("dhcp/host")
    ]
    return NetworkAddress(ip_interface(f"{address}/{prefix}"), ranges, reservations)


def _default_prefix(address: Address) -> int:
    """Return the classful prefix length, which libvirt uses if none is configured."""
    if address.version == 6:
        return 64
    return (8, 8, 16, 24)[address.packed[0] >> 6]


def parse_guest_interfaces(printed: str) -> list[GuestInterface]:
    """Parse the output of `domiflist`."""
    return [GuestInterface(*row) for row in GUEST_INTERFACE.findall(printed)]
