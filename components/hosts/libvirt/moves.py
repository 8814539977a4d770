"""Refuses edits that would move the volumes of a VM, without contacting a hypervisor.

With a new hypervisor, Pulumi would delete the VM and then fail, because the data volume stays
behind. With a new pool, it would delete all VMs of the hypervisor at once, with their base volume.
"""

from etcd_cluster.components.engine import messages
from etcd_cluster.components.stack.memory import Memory
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.invocation import manual_page
from etcd_cluster.operations.stack.recorded import HYPERVISOR
from etcd_cluster.operations.stack.vms import VOLUME, hypervisor_of

OTHER_WAY = (
    "Nothing was changed. To move a member, first set machine.protect_data to false and run "
    "'pulumi up'. Then replace it with a member that has another name, another address and "
    f"another entry of `hypervisors` ({manual_page('members')})"
)


def refuse_moved_volumes(spec: ClusterSpec, memory: Memory) -> None:
    """Raise RunError if a member's data volume is not on its configured hypervisor and pool."""
    problems = {_problem(member, spec, memory) for member in spec.vm_members} - {""}
    if problems:
        raise messages.RefusedRunError("\n".join([*sorted(problems), OTHER_WAY]))


def _problem(member: str, spec: ClusterSpec, memory: Memory) -> str:
    pool = memory.recorded(VOLUME, f"-{member}-data").outputs.get("pool")
    if not pool:
        return ""
    name = spec.vm_members[member].hypervisor
    wanted = spec.hypervisors[name]
    previous = hypervisor_of(member, memory.resources, memory.cluster) or name
    uri = memory.recorded(HYPERVISOR, f"-{previous}").outputs.get("uri")
    if previous != name and uri != wanted.uri:
        return (
            f"{member} cannot move to {name}, because its data volume stays on {previous}. "
            f'Set members.{member}.hypervisor to "{previous}".'
        )
    if previous == name and pool != wanted.pool and memory.is_bootstrapped:
        return (
            f"another pool deletes all VMs on {name} at once, with their data. "
            f'Set hypervisors.{name}.pool to "{pool}".'
        )
    return ""
