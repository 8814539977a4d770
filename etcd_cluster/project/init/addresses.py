"""Chooses the address of each member. If a host has several, the user decides."""

from collections import Counter
from collections.abc import Collection, Sequence

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.config.addresses import Address
from etcd_cluster.local.terminal import is_terminal
from etcd_cluster.project.init.members import Interface, SurveyedHost, possible_addresses
from etcd_cluster.project.init.request import InitRequest
from etcd_cluster.project.init.terminal import ask, tell


def choose_addresses(
    hosts: Sequence[SurveyedHost], request: InitRequest, of_members: Collection[Address] = ()
) -> list[str]:
    """Return the IP address for etcd on each host, asking the user if several are possible.

    The subnets of earlier hosts and of the existing members' addresses (`of_members`) are
    preferred. If no prompt is allowed, use the SSH address if it fits, or raise RefusalError.
    """
    possible = [possible_addresses(host, request.network) for host in hosts]
    uses = Counter(address.ip for addresses in possible for address in addresses)
    settled = [*of_members]
    chosen = []
    for host, addresses in zip(hosts, possible, strict=True):
        # Vagrant gives all its VMs the same NAT address, in addition to one in a shared network.
        own = [one for one in addresses if uses[one.ip] == 1] or addresses
        near = [one for one in own if any(other in one.network for other in settled)]
        address = _choose_address(host, near or own, yes=request.yes)
        chosen.append(str(address.ip))
        settled.append(address.ip)
    return chosen


def _choose_address(host: SurveyedHost, addresses: Sequence[Interface], *, yes: bool) -> Interface:
    first = addresses[0]
    if len(addresses) == 1:
        return first
    has_login = str(first.ip) == host.login_address
    devices = host.description.devices
    rows = [f"  {number}  {one} on {devices[one]}" for number, one in enumerate(addresses, 1)]
    listing = "\n".join([f"{host.destination.typed} has several addresses:", *rows])
    if is_terminal() and not yes:
        tell(listing)
        return _ask_for_address(addresses)
    if not has_login:
        raise RefusalError(
            f"{listing}\nName the network for etcd, for example with --network {first.network}"
        )
    tell(f"{listing}\netcd uses {first.ip}, as SSH does. --network SUBNET chooses another one.")
    return first


def _ask_for_address(addresses: Sequence[Interface]) -> Interface:
    by_answer = {"": addresses[0]}
    for number, address in enumerate(addresses, 1):
        by_answer |= dict.fromkeys((str(number), str(address), str(address.ip)), address)
    while True:
        answer = ask("At which one do clients and the other members reach etcd? [1]")
        if answer.lower() in by_answer:
            return by_answer[answer.lower()]
        tell(f"Type a number from 1 to {len(addresses)}.")
