"""Detects libvirt domains that conflict with a new VM.

Either a killed run created the domain without recording it, or another member or stack uses the
same MAC address.
"""

from xml.etree import ElementTree

import pulumi

from etcd_cluster.advice.actions import UP, ByHand, Local, RevertKeys
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.components.engine import messages
from etcd_cluster.hypervisors.domains import Check, description_of, list_domains, remove_own_domain
from etcd_cluster.hypervisors.facts import parsing_virsh
from etcd_cluster.hypervisors.virsh import HypervisorError, virsh, virsh_line


async def remove_unrecorded(uri: str, domain: str, description: str, before_stop: Check) -> None:
    """Remove a libvirt domain that a failed run of this stack left behind, and keep its disks.

    Call this only just before Pulumi creates the domain: at that point, an existing domain with
    this name cannot be in the Pulumi state. Raise HypervisorError if the domain belongs to another
    member or cluster than `description` names. `before_stop` may refuse to stop it.
    """
    if await remove_own_domain(uri, domain, description, before_stop):
        messages.warn(
            f"a killed or failed run left the domain {domain} on {uri}: "
            "it is created again, and its disks are kept"
        )


@parsing_virsh()
def macs_of(domain_xml: str) -> frozenset[str]:
    """Return the MAC addresses in a domain's XML, in lower case."""
    domain = ElementTree.fromstring(domain_xml)  # noqa: S314  written by the hypervisor
    return frozenset(
        mac.get("address", "").lower() for mac in domain.iterfind("devices/interface/mac")
    )


async def refuse_shared_mac(uri: str, prefix: str, member: str, mac: str) -> None:
    """Raise HypervisorError if another member has this MAC address, as after a rename."""
    for name in await list_domains(uri, "--all"):
        is_of_this_stack = name.startswith(f"{prefix}-") and name.endswith("-vm")
        if not is_of_this_stack or name == f"{prefix}-{member}-vm":
            continue
        gone, xml, _ = await virsh(uri, "dumpxml", name)
        if not gone and mac.lower() in macs_of(xml):
            other = name.removeprefix(f"{prefix}-").removesuffix("-vm")
            problem = f"{other} has the MAC address {mac} on {uri}, so {member} gets no VM"
            note = f"A member cannot be renamed. To replace {other}, remove it in a run of its own."
            fix = fix_option(RevertKeys(keys=(("members",),)), UP, note=note)
            raise HypervisorError(problem_with_fix(problem, [fix]))


async def refuse_other_stack(uri: str, prefix: str, member: str, network: str, mac: str) -> None:
    """Raise HypervisorError if a running VM of another stack has this MAC address on this network.

    That stack may have lost its state. A second VM with the same addresses would disrupt its
    running cluster.
    """
    for name in await list_domains(uri):
        if name.startswith(f"{prefix}-") or not name.endswith("-vm"):
            continue
        gone, xml, _ = await virsh(uri, "dumpxml", name)
        if not gone and mac.lower() in macs_of(xml) and f" on {network}, " in description_of(xml):
            problem = (
                f"the VM {name} of another stack runs on {uri} with the MAC address {mac}, "
                f"so {member} gets no VM"
            )
            text = f"write another `address` for {member}, and another `mac` if it has one"
            shut_down = Local(command=virsh_line(uri, ("shutdown", name)))
            when = "the other cluster is not needed any more, and you have a snapshot of it"
            fix = (
                fix_option(ByHand(task="change_address", text=text, members=(member,)), UP),
                fix_option(shut_down, UP, when=when),
            )
            raise HypervisorError(problem_with_fix(problem, fix))


def domain_hooks(uri: str, member: str, mac: str, before_stop: Check) -> pulumi.ResourceHookBinding:
    """Return a hook that removes a leftover VM and checks the MAC before a VM is created."""

    async def hook(arguments: pulumi.ResourceHookArgs) -> None:
        inputs = arguments.new_inputs or {}
        name = str(inputs["name"])
        await remove_unrecorded(uri, name, str(inputs["description"]), before_stop)
        await refuse_shared_mac(uri, name.removesuffix(f"-{member}-vm"), member, mac)

    return pulumi.ResourceHookBinding(before_create=[hook])


def data_volume_hooks(uri: str, member: str, network: str, mac: str) -> pulumi.ResourceHookBinding:
    """Return the hook that checks for MAC address conflicts before a data volume is created.

    If only the domain failed later, the protected volume would be left behind.
    """

    async def hook(arguments: pulumi.ResourceHookArgs) -> None:
        name = str((arguments.new_inputs or {})["name"])
        prefix = name.removesuffix(f"-{member}-data")
        await refuse_shared_mac(uri, prefix, member, mac)
        await refuse_other_stack(uri, prefix, member, network, mac)

    return pulumi.ResourceHookBinding(before_create=[hook])
