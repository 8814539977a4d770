"""Refuses edits that would move the volumes of a VM, without contacting a hypervisor.

With a new hypervisor, Pulumi would delete the VM and then fail, because the data volume stays
behind. With a new pool, it would delete all VMs of the hypervisor at once, with their base volume.
"""

from etcd_cluster.advice.actions import UP, ByHand, SetKey
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.text_layout import paragraphs
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.libvirt.recorded_vm import RecordedVm
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack.vms import VOLUME

MOVE = ByHand(
    task="move_members",
    text="replace one member at a time with one that has another name, another address and "
    f"another entry of `hypervisors` ({manual_page('vms')})",
)


def revert_or_move(*set_back: SetKey) -> Fix:
    """Return the fix for edits that would move VMs, given the edits that undo them."""
    return fix_option(*set_back, UP), fix_option(*set_back, MOVE, when="you want to move the VMs")


def refuse_moved_volumes(spec: ClusterSpec, state: RecordedState) -> None:
    """Raise RunError if the configuration moves an existing VM to another hypervisor or pool."""
    if edits := dict(filter(None, (_problem(name, spec, state) for name in spec.vm_members))):
        fix = revert_or_move(*edits.values())
        raise messages.RefusedRunError(problem_with_fix(paragraphs(edits), fix))


def _problem(member: str, spec: ClusterSpec, state: RecordedState) -> tuple[str, SetKey] | None:
    """Return (problem, fix) if the configuration moves this member's volumes, or else None."""
    pool = state.recorded(VOLUME, f"-{member}-data").outputs.get("pool")
    if not pool:
        return None
    vm = RecordedVm(member, spec, state)
    name, previous = vm.declared.hypervisor, vm.recorded_hypervisor
    if previous != name and vm.record.recorded_uri != vm.record.uri:
        return (
            f"{member} cannot move to {name}, because its data volume stays on {previous}.",
            SetKey(key=("members", member, "hypervisor"), value=previous),
        )
    if previous == name and pool != vm.hypervisor.pool and state.is_bootstrapped:
        return (
            f"another pool deletes all VMs on {name} at once, with their data.",
            SetKey(key=("hypervisors", name, "pool"), value=pool),
        )
    return None
