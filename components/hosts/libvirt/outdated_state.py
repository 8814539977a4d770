"""Refuses to create a VM that already exists, because the state is older than that VM.

Pulumi records a data volume before it creates the domain. So a domain without a recorded volume is
not the leftover of a killed run, which `conflicts.py` may power off. It may be a voter.
"""

from contextlib import suppress

import pulumi

from etcd_cluster.advice.actions import UP, Command, Local, Pulumi, RemoveMembers
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.libvirt.recorded_vm import recorded_prefix
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.hypervisors.domains import domain_name, is_defined, is_running
from etcd_cluster.hypervisors.virsh import HypervisorError, virsh_line
from etcd_cluster.stack.vms import DOMAIN, data_volumes

IMPORT_NEWER = fix_option(
    Pulumi(arguments=("stack", "import", "--file", "COPY")),
    UP,
    when="you have a newer copy of the state",
)


async def refuse_unrecorded_vms(spec: ClusterSpec, state: RecordedState) -> None:
    """Raise RunError if a member that is new to the state already has a VM of this stack."""
    prefix, recorded = recorded_prefix(state), data_volumes(state.resources, state.cluster)
    deletions = {}
    for name, member in spec.vm_members.items():
        if prefix and name not in recorded and not state.recorded(DOMAIN, f"-{name}-domain").urn:
            uri = spec.hypervisors[member.hypervisor].uri
            with suppress(HypervisorError):  # without virsh, no domain is powered off either
                deletions[name] = await _deletion_steps(uri, domain_name(prefix, name))
    if names := tuple(name for name, steps in deletions.items() if steps):
        listed = ", ".join(names)
        problem = f"the VM of {listed} exists, but the state does not have it, and may be outdated"
        # Without the probe, `pulumi up` finds nothing to do, and the member would stay a voter.
        converge = Command(arguments=("converge",), stack=pulumi.get_stack())
        recreate = fix_option(
            RemoveMembers(members=names),
            *([UP] if spec.configuration.probe else [UP, converge]),
            *(step for name in names for step in deletions[name]),
            note=f"This deletes all disks of {listed}. Then add {listed} again.",
        )
        raise messages.RefusedRunError(problem_with_fix(problem, (IMPORT_NEWER, recreate)))


async def _deletion_steps(uri: str, domain: str) -> list[Local]:
    """Return the commands that delete the domain with its disks, or none if it does not exist."""
    if not await is_defined(uri, domain):
        return []
    stop = [("destroy", domain)] if await is_running(uri, domain) else []
    commands = [*stop, ("undefine", domain, "--nvram", "--remove-all-storage")]
    return [Local(command=virsh_line(uri, command)) for command in commands]
