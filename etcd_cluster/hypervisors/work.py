"""What a run creates on hypervisors. The preflight checks only this. Pure."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.config.hosts import HypervisorSpec, LibvirtMember
from etcd_cluster.config.namespace import Place, key_path
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.hypervisors.facts import DhcpHost, HypervisorFacts, VirtualNetwork
from etcd_cluster.hypervisors.reservations import own_reservation
from etcd_cluster.hypervisors.virsh import virsh_line


@dataclass(frozen=True, kw_only=True)
class VmWork:
    """Which parts of a member's VM this run creates. By default all, as for a new stack."""

    domain: bool = True
    image: bool = True  # on its hypervisor
    root_volume: bool = True
    data_volume: bool = True
    reservation: bool = True
    freed_memory: int = 0  # MiB of the domain that this one replaces
    is_established: bool = False  # already a member, at this address on this hypervisor


@dataclass(frozen=True, kw_only=True)
class HypervisorWork:
    """One hypervisor, with its facts and the parts of VMs that this run creates on it."""

    name: str
    cluster: ClusterSpec
    facts: HypervisorFacts
    vms: Mapping[str, VmWork]
    prefix: str  # the stack's name prefix; empty before its first run

    @property
    def spec(self) -> HypervisorSpec:
        """The hypervisor's configuration."""
        return self.cluster.hypervisors[self.name]

    def key(self, *below: str | int) -> Place:
        """Return a configuration key of this hypervisor."""
        return ("hypervisors", self.name, *below)

    @property
    def network(self) -> VirtualNetwork | None:
        """The libvirt network of the VMs; None if it does not exist or they use a bridge."""
        return self.facts.networks.get(self.spec.network or "")

    @property
    def created(self) -> dict[str, LibvirtMember]:
        """The members whose VMs this run creates or replaces on the hypervisor."""
        return {name: self.cluster.vm_members[name] for name, vm in self.vms.items() if vm.domain}

    @property
    def is_established(self) -> bool:
        """Whether a member already has a VM on this hypervisor, so its network works."""
        return any(vm.is_established for vm in self.vms.values())

    @property
    def is_image_proven(self) -> bool:
        """Whether a member of the cluster already runs from the configured image here."""
        return any(vm.is_established and not vm.image for vm in self.vms.values())

    def reservation(self, member: str) -> DhcpHost:
        """Return the DHCP reservation for this member's VM."""
        declared = self.cluster.vm_members[member]
        return own_reservation(self.prefix, member, declared.address, declared.mac_address)

    def start_advice(self, kind: str, name: str) -> str:
        """Return advice to start and autostart a libvirt object. `kind` is "pool" or "net"."""
        start = virsh_line(self.spec.uri, (f"{kind}-start", name))
        autostart = virsh_line(self.spec.uri, (f"{kind}-autostart", name))
        return with_commands("on this machine, run", start, autostart)

    def choice_advice(self, key: str, names: Collection[str]) -> str:
        """Return advice to set the hypervisor's `key` to one of `names`, or "" if it is empty."""
        path = key_path(self.key(key))
        return f"Or set {path} to {' or '.join(sorted(names))}" if names else ""
