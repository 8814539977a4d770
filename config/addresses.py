"""Parsers for IP addresses, subnets and MAC addresses."""

import hashlib
import ipaddress
import re
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network

from etcd_cluster.common.config_model import Malformed

Address = IPv4Address | IPv6Address
Subnet = IPv4Network | IPv6Network

# The notations of Linux, Windows, Cisco and device labels.
MAC_FORMS = r"(..)(:..){5}|(..)(-..){5}|(....)(\.....){2}|[^.:-]{12}"


def parse_address(text: object) -> Address:
    """Parse an IP address that other hosts can reach, or raise Malformed.

    A prefix length is accepted and dropped.
    """
    address = _parse_any_address(text)
    if address.is_loopback or not _is_of_one_host(address):
        raise Malformed(
            "is an address that other members cannot reach",
            "write the address of the host in its network",
        )
    return address


def parse_login_address(text: object) -> Address:
    """Parse an IP address for SSH, or raise Malformed.

    Loopback addresses are allowed, for tunnels and forwarded ports.
    """
    address = _parse_any_address(text)
    if not _is_of_one_host(address):
        raise Malformed(
            "cannot be used for an SSH connection",
            "write the address of the host in its network, or 127.0.0.1 for a forwarded port",
        )
    return address


def _is_of_one_host(address: Address) -> bool:
    return not (address.is_link_local or address.is_multicast or address.is_unspecified)


def _parse_any_address(text: object) -> Address:
    written = text if isinstance(text, str) else ""
    try:
        address = ipaddress.ip_address(written.partition("/")[0])
        subnet = ipaddress.ip_interface(written).network
    except ValueError:
        raise Malformed(
            "is not an IP address", "write an IP address such as 192.0.2.11, not a host name"
        ) from None
    if subnet.num_addresses > 2 and address == subnet.network_address:
        raise Malformed("is a subnet", "write the address of the host in this subnet")
    return address


def parse_subnet(text: object) -> Subnet:
    """Parse a subnet in CIDR notation without host bits, or raise Malformed."""
    written = text if isinstance(text, str) else ""
    try:
        interface = ipaddress.ip_interface(written)
    except ValueError:
        raise Malformed("is not a subnet", "write a subnet such as 192.0.2.0/24") from None
    if "/" not in written:
        alone = f"write {interface} for this address alone"
        raise Malformed(
            "is an address without a prefix length", f"{alone}, or a subnet such as 192.0.2.0/24"
        )
    if interface.ip != interface.network.network_address:
        alone = f"{interface.ip}/{interface.max_prefixlen} for this address alone"
        raise Malformed(
            "is an address inside a subnet",
            f"write the subnet itself: {interface.network}, or {alone}",
        )
    return interface.network


def parse_mac(text: str) -> str:
    """Return a unicast MAC address in lower case with colons, or raise Malformed."""
    digits = re.sub("[.:-]", "", text.lower())
    if re.fullmatch(MAC_FORMS, text) is None or re.fullmatch("[0-9a-f]{12}", digits) is None:
        raise Malformed(
            "is not a MAC address",
            'write six bytes in hexadecimal, in quotes, such as "52:54:00:77:00:11"',
        )
    if int(digits[:2], 16) & 1:
        raise Malformed(
            "is a multicast MAC address", "use an even first byte, for example 52:54:00:77:00:11"
        )
    return ":".join(digits[start : start + 2] for start in range(0, 12, 2))


def default_mac(address: Address) -> str:
    """Derive a MAC address from the IP address, for a VM that has no `mac` configured.

    CRITICAL: changing the result replaces existing VMs.
    """
    is_short = isinstance(address, IPv4Address)
    own = address.packed if is_short else hashlib.sha256(address.packed).digest()[:4]
    return f"52:54:{own.hex(':')}"
