"""Manages the DHCP reservation of a VM's address in a libvirt network. Pure.

The VM has a static address. The reservation only keeps DHCP from giving it to another guest.
"""

import re
from html import escape

from etcd_cluster.config.addresses import Address
from etcd_cluster.hypervisors.facts import DhcpHost, VirtualNetwork
from etcd_cluster.hypervisors.virsh import VirshCommand
from etcd_cluster.stack.renamed import STAMP_LENGTH

OF_A_STACK = re.compile(rf"etcd-[a-z0-9]{{{STAMP_LENGTH}}}-.+")


def own_reservation(prefix: str, member: str, address: Address, mac: str) -> DhcpHost:
    """Return a VM's DHCP reservation, with a name that identifies its stack and member."""
    name = f"etcd-{prefix[-STAMP_LENGTH:]}-{member}"
    return DhcpHost(address, mac if address.version == 4 else "", name)  # DHCPv6 has no MAC


def is_of_same_vm(found: DhcpHost, own: DhcpHost) -> bool:
    """Return whether two DHCP reservations are for the same VM, by generated name or by MAC."""
    if OF_A_STACK.fullmatch(found.name):
        return found.name == own.name
    return bool(own.mac) and found.mac == own.mac


def is_missing(network: VirtualNetwork, own: DhcpHost) -> bool:
    """Return whether the network has DHCP for the VM's address but lacks its reservation `own`."""
    holders = [found for found in network.reservations if found.address == own.address]
    has_dhcp = network.dhcp_index(own.address) is not None
    return has_dhcp and not any(is_of_same_vm(found, own) for found in holders)


def update_commands(network: VirtualNetwork, own: DhcpHost, *, keeps: bool) -> list[VirshCommand]:
    """Return the virsh commands that add the DHCP reservation `own` if `keeps`, else delete it.

    Manually created reservations are left alone.
    """
    commands = [
        update_command("delete", network, found)
        for found in network.reservations
        if found.name == own.name and not (keeps and found == own)
    ]
    if keeps and (commands or is_missing(network, own)) and own not in network.reservations:
        commands.append(update_command("add", network, own))
    return commands


def update_command(verb: str, network: VirtualNetwork, host: DhcpHost) -> VirshCommand:
    """Return the virsh command that adds or deletes a reservation, both live and persistently."""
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
