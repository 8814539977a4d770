"""Reserves and frees the address of a VM in the DHCP of its network.

A failure is only a warning: the VM works without a reservation, and its hypervisor may be lost.
"""

import json
from ipaddress import ip_address

from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.hypervisors import domains, reservations
from etcd_cluster.hypervisors.read import read_network
from etcd_cluster.hypervisors.virsh import HypervisorError, virsh, virsh_line
from etcd_cluster.hypervisors.vm_address import VmAddress
from etcd_cluster.stack.diagnostics import warn
from etcd_cluster.stack.previous_output import previous_output


def parse_vm_address(text: str) -> VmAddress | None:
    """Return the VM that the JSON `text` describes, or None if it describes none."""
    try:
        return VmAddress(**json.loads(text))
    except ValueError, TypeError:
        return None


async def reserve_address(vm: VmAddress) -> None:
    """Reserve the VM's IP address, and free the previous one if the network has changed."""
    previous = parse_vm_address(previous_output())
    if previous and (previous.uri, previous.network) != (vm.uri, vm.network):
        await _update_network(previous, keeps=False)
    await _update_network(vm, keeps=True)


async def free_address(vm: VmAddress) -> None:
    """Free the VM's IP address, and remove its libvirt domain if one is left and not running."""
    domain = domains.domain_name(vm.prefix, vm.member)

    async def keep_running() -> None:  # the user may have kept it on purpose
        stop, remove = (virsh_line(vm.uri, (verb, domain)) for verb in ("destroy", "undefine"))
        lead = f"the VM {domain} is still running. If a killed run left it, run on this machine"
        raise HypervisorError(with_commands(lead, stop, remove).rstrip())

    try:
        owner = domains.owner_text(vm.prefix, vm.member)
        await domains.remove_own_domain(vm.uri, domain, owner, keep_running)
    except HypervisorError as error:
        warn(str(error))
    await _update_network(vm, keeps=False)


async def _update_network(vm: VmAddress, *, keeps: bool) -> None:
    if not vm.network:
        return
    own = reservations.own_reservation(vm.prefix, vm.member, ip_address(vm.address), vm.mac)
    by_hand: tuple[str, ...] = ("net-edit", vm.network)
    try:
        network = await read_network(vm.uri, vm.network)
        for by_hand in reservations.update_commands(network, own, keeps=keeps) if network else ():
            failed, _, reason = await virsh(vm.uri, *by_hand)
            if failed:
                raise HypervisorError(reason)
    except HypervisorError as error:
        warn(
            f"{vm.address}, the address of {vm.member}, was not {'reserved' if keeps else 'freed'} "
            f"in the network {vm.network}: {error}\n"
            f"To do this by hand, run on this machine:\n  {virsh_line(vm.uri, by_hand)}"
        )
