"""The reservation of a VM's address in the DHCP of a network of libvirt. Pure.

The VM has a static address. The reservation only keeps DHCP from giving it to another guest.
"""

import re
from html import escape

from etcd_cluster.config.addresses import Address
from etcd_cluster.operations.hypervisors.facts import DhcpHost, VirtualNetwork
from etcd_cluster.operations.stack.renamed import STAMP_LENGTH
from etcd_cluster.operations.virsh import VirshCommand

OF_A_STACK = re.compile(rf"etcd-[a-z0-9]{{{STAMP_LENGTH}}}-.+")


def own_reservation(prefix: str, member: str, address: Address, mac: str) -> DhcpHost:
    """The reservation for a VM. Its name has the stamp of the stack, and fits into a DNS label."""
    name = f"etcd-{prefix[-STAMP_LENGTH:]}-{member}"
    return DhcpHost(address, mac if address.version == 4 else "", name)  # DHCPv6 has no MAC


def is_of_same_vm(found: DhcpHost, own: DhcpHost) -> bool:
    """Whether this stack, or a person, has made this reservation for the VM."""
    if OF_A_STACK.fullmatch(found.name):
        return found.name == own.name
    return bool(own.mac) and found.mac == own.mac


def is_missing(network: VirtualNetwork, own: DhcpHost) -> bool:
    """Whether the network has DHCP for this address, but no reservation of it for the VM."""
    holders = [found for found in network.reservations if found.address == own.address]
    has_dhcp = network.dhcp_index(own.address) is not None
    return has_dhcp and not any(is_of_same_vm(found, own) for found in holders)


def update_commands(network: VirtualNetwork, own: DhcpHost, *, keeps: bool) -> list[VirshCommand]:
    """The commands after which the VM has this reservation, or none. Those of people stay."""
    commands = [
        update_command("delete", network, found)
        for found in network.reservations
        if found.name == own.name and not (keeps and found == own)
    ]
    if keeps and (commands or is_missing(network, own)) and own not in network.reservations:
        commands.append(update_command("add", network, own))
    return commands


def update_command(verb: str, network: VirtualNetwork, host: DhcpHost) -> VirshCommand:
    """The command that adds or deletes this reservation, now and for the next start."""
    values = {"mac": host.mac, "name": host.name, "ip": str(host.address)}
    attributes = " ".join(f'{key}="{escape(value)}"' for key, value in values.items() if value)
    command = ["net-update", network.name, verb, "ip-dhcp-host", f"<host {attributes}/>"]
    if len(network.addresses) > 1:
        command.append(f"--parent-index={network.dhcp_index(host.address) or 0}")
    if network.is_active:
        command.append("--live")
    if network.is_persistent:
        command.append("--config")
    return tuple(command)
