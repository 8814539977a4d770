"""Reports the state and the console of a VM whose preflight fails."""

import asyncio

import pulumi

from etcd_cluster.advice.actions import UP, SetKey
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.components.engine import messages
from etcd_cluster.hypervisors.console import describe_vm


def boot_hooks(
    name: str, uri: str, if_hanging: Fix, domain: pulumi.Output[str], turn: asyncio.Lock
) -> pulumi.ResourceHookBinding:
    """Return a hook that prints the VM's state and console if the hooked resource fails.

    All VMs of a hypervisor share the lock `turn`.
    """

    async def report(_: pulumi.ErrorHookArgs) -> bool:
        async with turn:
            messages.warn(await describe_vm(uri, str(await domain.future()), if_hanging))
        return False  # do not try again

    return pulumi.ResourceHookBinding(on_error=[pulumi.ErrorHook(f"{name}-boot", report)])


def emulation_fix(hypervisor: str, accelerator: str) -> Fix:
    """Return the fix for a KVM in which guests hang, or () if the hypervisor emulates already."""
    if accelerator != "kvm":
        return ()
    emulate = SetKey(key=("hypervisors", hypervisor, "accelerator"), value="qemu")
    when = f"{hypervisor} is itself a VM, in whose KVM guests can hang"
    return (fix_option(emulate, UP, when=when, note="Emulated VMs are much slower."),)
