"""`vm-address`: reserves the address of a VM before it is created, and frees it after deletion."""

import asyncio
import sys
from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.local.terminal import is_terminal
from etcd_cluster.workflows.members.vm_address import (
    free_address,
    parse_vm_address,
    reserve_address,
)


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
    vm = parse_vm_address("" if is_terminal() else sys.stdin.read())
    if vm is None:
        raise InvalidInputError(
            f"only Pulumi has the input of this command. Run {quoted_pulumi('up')}"
        )
    asyncio.run(reserve_address(vm) if options.verb == "reserve" else free_address(vm))
    return Answer(vm.as_json())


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
