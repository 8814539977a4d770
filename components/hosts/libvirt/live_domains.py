"""Compares the domains that a run replaces or deletes with the state, before anything changes.

It also runs with `probe: false`. A run that keeps all domains asks no hypervisor.
"""

from dataclasses import replace

from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.libvirt.recorded_vm import RecordedVm
from etcd_cluster.components.stack.memory import Memory
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.hypervisors import drift
from etcd_cluster.operations.hypervisors.live import LiveVm, read_vms
from etcd_cluster.operations.stack.recorded import MEMBERSHIP
from etcd_cluster.operations.stack.vms import recorded_domains


async def check_live_domains(spec: ClusterSpec, memory: Memory) -> list[str]:
    """Check the VMs that this run replaces or deletes, and return warnings about them.

    Raise RunError if a replacement would lose data that must survive.
    """
    if drift.CHECK in spec.preflight.skip:
        return []
    changed, with_data = [], set()
    for name, domain in recorded_domains(memory.resources, memory.cluster).items():
        work = RecordedVm(name, spec, memory).work if name in spec.vm_members else None
        if work and not work.domain:
            continue
        configured = spec.hypervisors.get(domain.hypervisor)
        changed.append(replace(domain, uri=configured.uri) if configured else domain)
        keeps_volumes = work and not (work.root_volume or work.data_volume)
        if keeps_volumes and memory.command(f"-{name}{MEMBERSHIP}").urn:
            with_data.add(name)
    vms = dict(sorted((await read_vms(changed)).items()))
    results = (drift.refuse_replacement(name, vms[name]) for name in sorted(with_data))
    if refusals := [refusal for refusal in results if refusal]:
        refusals[0].note_no_change()  # once, before the first fix
        raise messages.RefusedRunError(*refusals)
    cautions = []
    for name, vm in vms.items():
        if not isinstance(vm, LiveVm):
            cautions.append(f"the VM of {name} was not checked for snapshots and other disks: {vm}")
            continue
        cautions.append(drift.discarded_changes(vm) if name in spec.vm_members else "")
        cautions.append("" if name in with_data else drift.leftovers(vm))
    return list(filter(None, cautions))
