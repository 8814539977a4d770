"""The state of a stack whose VMs and cluster exist."""

import json

from etcd_cluster.common.units import GIB
from etcd_cluster.components.hosts.libvirt.recorded_vm import RecordedVm
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack.vms import DOMAIN, VOLUME
from etcd_cluster.state.recorded import HYPERVISOR, LOCAL_COMMAND
from tests.components.stacks import recorded_state


def recorded_resources(spec: ClusterSpec) -> dict:
    members = [{"name": name, "address": str(one.address)} for name, one in spec.members.items()]
    rollout = {"stdin": json.dumps({"members": members}), "stdout": '{"cluster_id": "c1"}'}
    state = {"rollout": (LOCAL_COMMAND, rollout)}
    disk = {"pool": "default", "size": 10 * GIB}
    for name, member in spec.vm_members.items():
        vm = RecordedVm(name, spec, recorded_state())
        base = f"/pool/c-stamp-c-{member.hypervisor}-cdcdcdcdcdcd"
        state |= {
            member.hypervisor: (HYPERVISOR, {}),
            f"{member.hypervisor}-image-cdcdcdcdcdcd": (VOLUME, disk),
            f"{name}-data": (VOLUME, disk),
            f"{name}-root": (VOLUME, disk | {"name": f"c-stamp-{name}-root", "baseVolumeId": base}),
            f"{name}-domain": (DOMAIN, {"type": "kvm", "vcpu": 2, "memory": 4096, "description": vm.description_end}),
            f"{name}-address": (LOCAL_COMMAND, {"stdin": vm.address_input("")}),
        }
    return {f"urn::c-{name}": {"type": kind, "outputs": outputs} for name, (kind, outputs) in state.items()}
