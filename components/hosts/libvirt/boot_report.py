"""Reports the state and the console of a VM whose preflight fails."""

import asyncio

import pulumi

from etcd_cluster.components.engine import messages
from etcd_cluster.hypervisors.console import describe_vm


def boot_hooks(
    name: str, uri: str, domain: pulumi.Output[str], turn: asyncio.Lock
) -> pulumi.ResourceHookBinding:
    """Return a hook that prints the VM's state and console if the hooked resource fails.

    All VMs of a hypervisor share the lock `turn`.
    """

    async def report(_: pulumi.ErrorHookArgs) -> bool:
        async with turn:
            messages.warn(await describe_vm(uri, str(await domain.future())))
        return False  # do not try again

    return pulumi.ResourceHookBinding(on_error=[pulumi.ErrorHook(f"{name}-boot", report)])
