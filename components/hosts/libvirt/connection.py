"""Checks the SSH connections to hypervisors before a run changes anything.

The provider fails only at its first resource, while other hypervisors are changed already, and
prints no fix.
"""

import asyncio

import pulumi

from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.invocation import manual_page
from etcd_cluster.operations.virsh import connection_errors, connection_problem, is_over_ssh


async def refuse_unreachable_hypervisors(spec: ClusterSpec) -> None:
    """RunError with the cause and the fix for each hypervisor to which SSH fails."""
    if not spec.probe:
        return
    checks = (_check(name, spec.hypervisors[name].uri) for name in spec.used_hypervisors)
    if refusals := list(filter(None, await asyncio.gather(*checks))):
        end = "Then run the command again. Nothing was changed."
        raise pulumi.RunError("\n".join([*refusals, end]))


async def _check(name: str, uri: str) -> str:
    """The refusal; empty if the provider may be able to connect."""
    if not is_over_ssh(uri):
        return ""
    errors = await connection_errors(uri)
    if not errors:
        return ""
    if problem := connection_problem(name, uri, errors):
        return problem
    pulumi.log.warn(
        f"virsh cannot connect to the hypervisor {name}, so this run cannot find VMs there "
        f"that conflict with new ones ({manual_page('create')}): {errors}"
    )
    return ""
