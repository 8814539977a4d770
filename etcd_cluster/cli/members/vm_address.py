"""`vm-address`: reserves the address of a VM before it is created, and frees it after deletion.

A failure is only a warning: the VM works without a reservation, and its hypervisor may be lost.
"""

import asyncio
import json
import sys
from argparse import ArgumentParser
from dataclasses import dataclass
from ipaddress import ip_address

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.cli.shared.diagnostics import warn
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.hypervisors import domains, reservations
from etcd_cluster.hypervisors.read import read_network
from etcd_cluster.hypervisors.virsh import HypervisorError, virsh, virsh_line
from etcd_cluster.hypervisors.vm_address import VmAddress
from etcd_cluster.local.terminal import is_terminal
from etcd_cluster.stack.previous_output import previous_output


@dataclass(frozen=True, kw_only=True)
class VmAddressOptions(CommandOptions):
    """The options of `vm-address`."""

    verb: str

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the argument that selects `reserve` or `free`."""
        parser.add_argument("verb", choices=("reserve", "free"), help="what to do")


def change_address(options: VmAddressOptions, _stdin: str) -> Answer:
    """Reserve or free the VM IP address that the JSON on stdin describes, and return that JSON."""
    vm = _parse("" if is_terminal() else sys.stdin.read())
    if vm is None:
        raise InvalidInputError(
            f"only Pulumi has the input of this command. Run {quoted_pulumi('up')}"
        )
    asyncio.run(_reserve(vm) if options.verb == "reserve" else _free(vm))
    return Answer(vm.as_json())


def _parse(text: str) -> VmAddress | None:
    try:
        return VmAddress(**json.loads(text))
    except (ValueError, TypeError):
        return None


async def _reserve(vm: VmAddress) -> None:
    previous = _parse(previous_output())
    if previous and (previous.uri, previous.network) != (vm.uri, vm.network):
        await _update_network(previous, keeps=False)
    await _update_network(vm, keeps=True)


async def _free(vm: VmAddress) -> None:
    """Free the VM's IP address, and remove its libvirt domain if one is left and not running."""
    domain = domains.domain_name(vm.prefix, vm.member)
    try:
        if await domains.is_running(vm.uri, domain):  # the user may have kept it on purpose
            stop, remove = (virsh_line(vm.uri, (verb, domain)) for verb in ("destroy", "undefine"))
            lead = f"the VM {domain} is still running. If a killed run left it, run on this machine"
            warn(with_commands(lead, stop, remove).rstrip())
        else:
            owner = domains.owner_text(vm.prefix, vm.member)
            await domains.remove_own_domain(vm.uri, domain, owner)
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


COMMAND = Subcommand(
    name="vm-address",
    group=CommandGroup.PULUMI,
    summary="reserve or free the address of a VM in the DHCP of its network",
    example="reserve",
    changes=Scope.UNUSED_RESOURCES,
    options=VmAddressOptions,
    action=change_address,
    stack_option=None,
)
