"""Refuses edits that would move the volumes of a VM, without contacting a hypervisor.

With a new hypervisor, Pulumi would delete the VM and then fail, because the data volume stays
behind. With a new pool, it would delete all VMs of the hypervisor at once, with their base volume.
"""

from etcd_cluster.advice.actions import UNPROTECT, UP, SetKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.text_layout import paragraphs
from etcd_cluster.components.engine import messages
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack.vms import VOLUME, hypervisor_of
from etcd_cluster.state.recorded import HYPERVISOR

HOW_TO_MOVE = (
    "Then replace the member with one that has another name, another address and "
    f"another entry of `hypervisors` ({manual_page('vms')})."
)


def refuse_moved_volumes(spec: ClusterSpec, state: RecordedState) -> None:
    """Raise RunError if the configuration moves an existing VM to another hypervisor or pool."""
    if edits := dict(filter(None, (_problem(name, spec, state) for name in spec.vm_members))):
        set_back = edits.values()
        fix = (
            fix_option(*set_back, UP),
            fix_option(*set_back, UNPROTECT, UP, when="you want to move it", note=HOW_TO_MOVE),
        )
        raise messages.RefusedRunError(problem_with_fix(paragraphs(edits), fix))


def _problem(member: str, spec: ClusterSpec, state: RecordedState) -> tuple[str, SetKey] | None:
    """Return (problem, fix) if the configuration moves this member's volumes, or else None."""
    pool = state.recorded(VOLUME, f"-{member}-data").outputs.get("pool")
    if not pool:
        return None
    name = spec.vm_members[member].hypervisor
    wanted = spec.hypervisors[name]
    previous = hypervisor_of(member, state.resources, state.cluster) or name
    uri = state.recorded(HYPERVISOR, f"-{previous}").outputs.get("uri")
    if previous != name and uri != wanted.uri:
        return (
            f"{member} cannot move to {name}, because its data volume stays on {previous}.",
            SetKey(key=("members", member, "hypervisor"), value=previous),
        )
    if previous == name and pool != wanted.pool and state.is_bootstrapped:
        return (
            f"another pool deletes all VMs on {name} at once, with their data.",
            SetKey(key=("hypervisors", name, "pool"), value=pool),
        )
    return None
