"""Compares the domains that a run replaces or deletes with the state, before anything changes.

It also runs with `probe: false`.
"""

from collections.abc import Iterator

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.common.quantities import parse_size
from etcd_cluster.common.units import GIB, size_text
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.libvirt.recorded_vm import RecordedVm
from etcd_cluster.components.stack.applied import plain_changes
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.hypervisors import drift
from etcd_cluster.hypervisors.live import LiveVm, Readings
from etcd_cluster.review.changes import DATA_DISK
from etcd_cluster.stack.vms import VOLUME
from etcd_cluster.state.recorded import MEMBERSHIP, of_type


def check_live_domains(readings: Readings, spec: ClusterSpec, state: RecordedState) -> list[str]:
    """Check the VMs that this run replaces or deletes, and return warnings about them.

    Raise RunError if a replacement would lose data that must survive.
    """
    works = {name: RecordedVm(name, spec, state).work for name in spec.vm_members}
    vms = {name: vm for name, vm in readings.items() if name not in works or works[name].domain}
    with_data = {
        name
        for name in vms.keys() & works.keys()
        if not (works[name].root_volume or works[name].data_volume)
        and state.command(f"-{name}{MEMBERSHIP}").urn
    }
    results = [drift.refuse_replacement(name, vms[name]) for name in sorted(with_data)]
    results += _refuse_larger_volume(vms, spec, state)
    if any(work.domain for work in works.values()) and not any(results):
        results += _refuse_deleted_uploads(readings, state)
    if refusals := [refusal for refusal in results if refusal]:
        is_alone = len(spec.members) == 1
        raise messages.RefusedRunError(*map(drift.without_rebuild if is_alone else str, refusals))
    cautions = []
    for name, vm in vms.items():
        if not isinstance(vm, LiveVm):
            cautions.append(f"the VM of {name} was not checked for snapshots and other disks: {vm}")
            continue
        cautions.append(drift.discarded_changes(vm) if name in spec.vm_members else "")
        cautions.append("" if name in with_data else drift.leftovers(vm))
    return list(filter(None, cautions))


def _refuse_deleted_uploads(vms: Readings, state: RecordedState) -> Iterator[RefusalError]:
    """Yield a refusal if image or seed volumes in Pulumi's state were deleted in libvirt."""
    live = (vm for vm in vms.values() if isinstance(vm, LiveVm))
    deleted = {upload for vm in live for upload in vm.deleted_uploads}
    if recorded := deleted & {one.outputs.get("id") for one in of_type(state.resources, VOLUME)}:
        yield drift.refuse_deleted_uploads(sorted(recorded))


def _refuse_larger_volume(
    vms: Readings, spec: ClusterSpec, state: RecordedState
) -> Iterator[RefusalError | None]:
    """Yield a refusal if `machine.data_disk` is larger than the volume of the only member."""
    [name, *others] = spec.members
    if others or name not in spec.vm_members or not state.command(f"-{name}{MEMBERSHIP}").urn:
        return
    vm, size = vms.get(name), spec.machine.data_disk
    is_larger = 0 < RecordedVm(name, spec, state).data_size < size * GIB
    if is_larger and isinstance(vm, LiveVm) and vm.recorded.uuid:
        yield drift.refuse_replacement(name, vm) or drift.refuse_larger_volume(vm, size)


def report_enlarged_volumes(spec: ClusterSpec, state: RecordedState) -> None:
    """Say how to grow the file system of each data volume that was enlarged by hand."""
    previous = parse_size(plain_changes(spec, state).previous_text(*DATA_DISK))
    for name in spec.vm_members:
        vm = RecordedVm(name, spec, state)
        if vm.data_size > previous and not vm.work.data_volume:
            messages.inform(
                f"the data volume of {name} is kept with its size of {size_text(vm.data_size)}. "
                f"If its file system is smaller, {drift.grow_action(name)}"
            )
