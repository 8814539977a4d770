"""Classifies a member's VM by comparing the state with the domains of its hypervisor. Pure."""

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum, auto

from etcd_cluster.hypervisors.live import DomainList


class Placement(Enum):
    """Where the VM of a member is, compared with the state and the configuration."""

    EXPECTED = auto()  # where the state says, or this run creates it
    UNCHECKED = auto()  # virsh cannot read the configured hypervisor
    ELSEWHERE = auto()  # on the hypervisor of the previous `uri`
    LOST = auto()  # recorded, but neither at the new `uri` nor, as far as we know, at the previous
    MISSING = auto()  # deleted, although the member has joined
    RETURNED = auto()  # defined, but a refresh has removed it and its volumes from the state
    UNRECORDED = auto()  # defined, but the state is older than the member


@dataclass(frozen=True, kw_only=True)
class VmRecord:
    """What the configuration and the state say about the VM of a member."""

    domain: str  # its name in libvirt
    uri: str
    recorded_uri: str
    uuid: str  # empty if the state has no domain
    has_data_volume: bool
    has_joined: bool  # the member, on a VM or at the address of this VM

    @property
    def uris_to_read(self) -> set[str]:
        """The hypervisors that `classify` needs. There are none for an unchanged VM."""
        if not self.has_joined:
            # Pulumi records the data volume first. So a domain next to a recorded volume is the
            # leftover of a killed run, which the domain's hook removes.
            return set() if self.uuid or self.has_data_volume else {self.uri}
        is_unchanged = self.uuid and self.uri == self.recorded_uri
        return set() if is_unchanged else {self.uri, self.recorded_uri}


def classify(vm: VmRecord, domain_lists: Mapping[str, DomainList]) -> Placement:
    """Return the placement of a VM, given the hypervisors that could be read, by URI."""
    if not vm.uris_to_read:
        return Placement.EXPECTED
    if vm.uri not in domain_lists:
        return Placement.UNCHECKED
    if not _has_vm(domain_lists[vm.uri], vm):
        return _classify_absent(vm, domain_lists.get(vm.recorded_uri))
    if vm.uuid or vm.has_data_volume:
        return Placement.EXPECTED
    return Placement.RETURNED if vm.has_joined else Placement.UNRECORDED


def _classify_absent(vm: VmRecord, previous: DomainList | None) -> Placement:
    if not vm.has_joined:
        return Placement.EXPECTED
    if previous and _has_vm(previous, vm):
        return Placement.ELSEWHERE
    is_recorded = vm.uuid or vm.has_data_volume
    return Placement.LOST if is_recorded and vm.uri != vm.recorded_uri else Placement.MISSING


def _has_vm(domain_list: DomainList, vm: VmRecord) -> bool:
    """Prefer the UUID, because a repaired hypervisor can have an earlier VM of the same name."""
    return vm.uuid in domain_list.uuids if vm.uuid else vm.domain in domain_list.names
