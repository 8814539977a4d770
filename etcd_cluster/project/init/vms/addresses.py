"""Chooses the addresses of new VMs. It sends nothing to their network."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from ipaddress import ip_network
from itertools import chain

from etcd_cluster.advice.errors import InvalidInputError, RefusalError
from etcd_cluster.config.addresses import Address, default_mac
from etcd_cluster.project.init.members import Keys
from etcd_cluster.project.init.request import (
    InitRequest,
    parse_addresses,
    parse_network,
    parse_one_address,
)
from etcd_cluster.project.init.vms.hypervisors import NamedHypervisor
from etcd_cluster.project.init.vms.questions import ask_until_valid, can_ask

# libvirt does not know about static addresses, and people usually assign the low ones first.
FIRST_CHOICE = 101


def with_answers(request: InitRequest, places: Sequence[NamedHypervisor]) -> InitRequest:
    """Return `request` plus the VMs' network settings, asking for those that libvirt lacks.

    `places` lists the hypervisor of each VM. Raise InvalidInputError if no prompt is allowed.
    """
    lacks_subnet = any("subnet" not in place.keys for place in places)
    lacks_addresses = not request.addresses and not all(map(_dhcp_ranges, places))
    missing = {
        "--network SUBNET": lacks_subnet and not request.network,
        f"--addresses {','.join(['ADDRESS'] * len(places))}": lacks_addresses,
    }
    if not can_ask(request):
        if options := [option for option in missing if missing[option]]:
            more = " To install packages, VMs also need --gateway and --nameservers."
            raise InvalidInputError(
                "libvirt does not know which addresses are free in the network of the VMs.\n"
                f"Add {' and '.join(options)}.{more if lacks_subnet else ''}"
            )
        return request
    if lacks_subnet:
        request = _with_asked_subnet(request)
    while lacks_addresses and len(request.addresses) != len(places):
        question = f"Free addresses for the VMs ({len(places)} in all):"
        request = replace(request, addresses=ask_until_valid(question, parse_addresses))
    return request


def _with_asked_subnet(request: InitRequest) -> InitRequest:
    def parse_gateway(text: str) -> Address | None:
        return parse_one_address(text) if text else None

    subnet = request.network or ask_until_valid("Subnet of the VMs:", parse_network)
    gateway = request.gateway or ask_until_valid("Gateway (Enter: none):", parse_gateway)
    servers = request.nameservers or ask_until_valid("Name servers (Enter: none):", parse_addresses)
    return replace(request, network=subnet, gateway=gateway, nameservers=servers)


def with_typed_keys(hypervisor: NamedHypervisor, request: InitRequest) -> NamedHypervisor:
    """Return the hypervisor with the command-line network options overriding libvirt's values."""
    typed = {
        "subnet": str(request.network or ""),
        "gateway": str(request.gateway or ""),
        "nameservers": list(map(str, request.nameservers)),
    }
    keys = hypervisor.keys | {key: value for key, value in typed.items() if value}
    return replace(hypervisor, keys=keys)


def declare_vms(
    places: Sequence[NamedHypervisor], typed: Sequence[Address], taken: Mapping[Address, str]
) -> list[Keys]:
    """Return a `members` entry for a VM on each of `places`, with a `typed` or free IP address."""
    if typed and len(typed) != len(places):
        raise InvalidInputError(
            f"--addresses needs one address for each VM: {len(places)}, not {len(typed)}."
        )
    for address in typed:
        if address in taken:
            raise InvalidInputError(
                f"{address} is the address of {taken[address]}. Correct --addresses."
            )
    chosen = list(typed)
    for place in places[len(typed) :]:
        chosen.append(_free_address(place, {*taken, *chosen}))
    return [
        {"kind": "libvirt", "hypervisor": place.name, "address": str(address)}
        for place, address in zip(places, chosen, strict=True)
    ]


def _dhcp_ranges(place: NamedHypervisor) -> list[tuple[Address, Address]]:
    """Return the first and last address of each libvirt DHCP range in the VMs' subnet."""
    if place.network is None or "subnet" not in place.keys:
        return []
    subnet = ip_network(place.keys["subnet"])
    ranges = chain.from_iterable(own.ranges for own in place.network.addresses)
    return [(first, last) for first, last in ranges if first in subnet]


def _free_address(place: NamedHypervisor, taken: set[Address]) -> Address:
    if network := place.network:
        taken |= {host.address for host in (*network.leases, *network.reservations)}
        taken |= {own.interface.ip for own in network.addresses}
    macs = {interface.mac for interface in place.facts.guest_interfaces}
    for address in _candidates(place):
        if address not in taken and default_mac(address) not in macs:
            return address
    raise RefusalError(
        f"the DHCP of {place.name} has too few free addresses in {place.keys['subnet']}.\n"
        "Name free addresses with --addresses, or another network with --vm-network."
    )


def _candidates(place: NamedHypervisor) -> Iterator[Address]:
    preferred = int(ip_network(place.keys["subnet"]).network_address) + FIRST_CHOICE
    for first, last in _dhcp_ranges(place):
        size = int(last) - int(first) + 1
        start = min(max(preferred - int(first), 0), size)
        yield from (first + offset for offset in chain(range(start, size), range(start)))
