"""Compares a configured VM with its recorded state, without contacting a hypervisor."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from etcd_cluster.common.units import GIB
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine.placeholders import UNKNOWN
from etcd_cluster.components.hosts.libvirt import cloud_init
from etcd_cluster.components.hosts.libvirt.keys import is_from_earlier_release
from etcd_cluster.components.hosts.logins import vm_jump_login
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.components.stack.applied import plain_changes
from etcd_cluster.components.stack.recorded_keys import KEY
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.hosts import HypervisorSpec, LibvirtMember
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.hypervisors.domains import domain_name
from etcd_cluster.hypervisors.placement import VmRecord
from etcd_cluster.hypervisors.vm_address import VmAddress
from etcd_cluster.hypervisors.work import VmWork
from etcd_cluster.stack.renamed import token_prefix
from etcd_cluster.stack.vms import DOMAIN, SHORT, VOLUME, hypervisor_of
from etcd_cluster.state.recorded import HYPERVISOR, MEMBERSHIP, ROLLOUT, VACATE

ADDRESS = "-address"  # name suffix of the command that reserves a VM's address
DATA_DEVICE = "/dev/vdb"  # the second virtio disk of the domain


def recorded_prefix(state: RecordedState) -> str:
    """Return the name prefix of the cluster's VMs and volumes, or "" before the first run."""
    fingerprint = state.recorded(KEY, "-operator-key").outputs.get("publicKeyFingerprintSha256")
    return token_prefix(state.cluster, fingerprint) if fingerprint else ""


@dataclass(frozen=True)
class RecordedVm:
    """The configuration and the recorded state of one member's VM."""

    member: str
    spec: ClusterSpec
    state: RecordedState

    @property
    def declared(self) -> LibvirtMember:
        """The configuration of the member."""
        return self.spec.vm_members[self.member]

    @property
    def hypervisor(self) -> HypervisorSpec:
        """The configuration of the VM's hypervisor."""
        return self.spec.hypervisors[self.declared.hypervisor]

    @property
    def network(self) -> str:
        """The name of the VM's libvirt network or bridge."""
        return str(self.hypervisor.network or self.hypervisor.bridge)

    @property
    def root_kind(self) -> str:
        """The suffix of the root volume's name."""
        return f"root-{self.declared.rebuild}" if self.declared.rebuild else "root"

    @property
    def generation(self) -> str:
        """The values whose change replaces the root volume. The member then joins again."""
        image = self.spec.vm_image.checksum[:8]
        return f"{image}-{self.spec.machine.root_disk}-{self.declared.rebuild}"

    @property
    def joins_again(self) -> bool:
        """Whether this run or an unfinished one replaces a volume with which the member joined."""
        has_joined = any(one.endswith(self.generation) for one in self._membership_triggers)
        return self.work.root_volume or self.work.data_volume or not has_joined

    @cached_property
    def interface(self) -> cloud_init.Interface:
        """The VM's network interface, as cloud-init configures it.

        A VM created by release 0.4.0 keeps the way its interface is named until it is rebuilt,
        because a change of its cloud-init data would make Pulumi replace the VM.
        """
        network = self.hypervisor
        interface = cloud_init.Interface(
            mac=self.declared.mac_address,
            address=f"{self.declared.address}/{network.subnet.prefixlen}",
            gateway=str(network.gateway) if network.gateway else None,
            nameservers=tuple(map(str, network.nameservers)),
        )
        if is_from_earlier_release(self.member, self.state):
            return replace(interface, naming=cloud_init.Naming.NONE)
        renamed = replace(interface, naming=cloud_init.Naming.RENAME)
        is_renamed = self._description.endswith(self._instance_id_with(renamed))
        return renamed if is_renamed and self._keeps_root_volume else interface

    @property
    def instance_id(self) -> str:
        """The cloud-init instance ID."""
        return self._instance_id_with(self.interface)

    @property
    def description_end(self) -> str:
        """The end of the libvirt domain's description, with its network and instance ID."""
        return f" on {self.network}, told as {self.instance_id}"

    def address_input(self, prefix: str) -> str:
        """Return the JSON input of the command that reserves the VM's address."""
        return VmAddress(
            uri=self.hypervisor.uri,
            network=self.hypervisor.network,
            prefix=prefix,
            member=self.member,
            address=str(self.declared.address),
            mac=self.declared.mac_address,
        ).as_json()

    @property
    def data_size(self) -> int:
        """The recorded size of the data volume in bytes, or 0 if there is none."""
        return int(self._outputs(VOLUME, "data").get("size", 0))

    @cached_property
    def work(self) -> VmWork:
        """Which parts of the VM (domain, volumes, address reservation) this run must create."""
        stays = not self._has_moved
        keeps_root = stays and self._keeps_root_volume
        keeps_data = stays and self.keeps_data_volume
        reserved = self.state.command(f"-{self.member}{ADDRESS}").stdin
        is_reserved = reserved == self.address_input(recorded_prefix(self.state))
        image = f"-{self.declared.hypervisor}-image-{self.spec.vm_image.checksum[:SHORT]}"
        return VmWork(
            domain=not (keeps_root and keeps_data and self._keeps_domain),
            image=not self.state.recorded(VOLUME, image).outputs.get("size"),
            root_volume=not keeps_root,
            data_volume=not keeps_data,
            reservation=bool(self.hypervisor.network) and not is_reserved,
            freed_memory=int(self._outputs(DOMAIN, "domain").get("memory", 0)) if stays else 0,
            is_established=stays and self._is_in_cluster,
        )

    @property
    def recorded_hypervisor(self) -> str:
        """The name of the hypervisor with the VM's volumes, or else of the configured one."""
        recorded = hypervisor_of(self.member, self.state.resources, self.state.cluster)
        return recorded or self.declared.hypervisor

    @property
    def record(self) -> VmRecord:
        """The facts from which `classify` finds the VM's placement."""
        state, uri = self.state, self.hypervisor.uri
        hypervisor = state.recorded(HYPERVISOR, f"-{self.recorded_hypervisor}")
        existing_hosts = state.recorded_input(f"-{self.member}{VACATE}").members
        is_moving = any(host.address != str(self.declared.address) for host in existing_hosts)
        return VmRecord(
            domain=domain_name(recorded_prefix(state), self.member),
            uri=uri,
            recorded_uri=hypervisor.outputs.get("uri", uri),
            uuid=self._outputs(DOMAIN, "domain").get("id", ""),
            has_data_volume=bool(self._outputs(VOLUME, "data")),
            has_joined=bool(state.command(f"-{self.member}{MEMBERSHIP}").urn) and not is_moving,
        )

    def expected_host(self, late: LateSpec) -> SshTarget:
        """Predict the VM's SSH target from the state, with UNKNOWN for values not yet created."""

        def key(suffix: str, output: str) -> str:
            return str(self.state.recorded(KEY, suffix).outputs.get(output, UNKNOWN))

        is_earlier = is_from_earlier_release(self.member, self.state)
        return SshTarget(
            name=self.member,
            address=str(self.declared.address),
            user=self.spec.machine.user,
            host_key=key(f"-{self.member}-host-key", "publicKeyOpenssh").strip(),
            private_key=key("-operator-key" if is_earlier else "-login-key", "privateKeyOpenssh"),
            jump=vm_jump_login(late, self.declared.hypervisor),
            proxy_command=self.hypervisor.proxy_command,
            identity=UNKNOWN if self.work.domain else self._outputs(DOMAIN, "domain").get("id", ""),
            data_identity=UNKNOWN,
            data_device=DATA_DEVICE,
        )

    def _outputs(self, kind: str, part: str) -> Mapping[str, Any]:
        return self.state.recorded(kind, f"-{self.member}-{part}").outputs

    def _instance_id_with(self, interface: cloud_init.Interface) -> str:
        name = f"{self.spec.name}-{self.member}"
        return cloud_init.instance_id(name, self.spec.machine.user, interface)

    @property
    def _membership_triggers(self) -> list[str]:
        return self.state.command(f"-{self.member}{MEMBERSHIP}").outputs.get("triggers") or []

    @property
    def _description(self) -> str:
        return str(self._outputs(DOMAIN, "domain").get("description", ""))

    @property
    def _has_moved(self) -> bool:
        """Whether the VM's configured hypervisor is new, or is not the one with its volumes."""
        name = self.declared.hypervisor
        base = self._outputs(VOLUME, "root").get("baseVolumeId")
        if base and f"-{name}-" not in base:
            return True
        return not self.state.recorded(HYPERVISOR, f"-{name}").urn

    @property
    def _keeps_root_volume(self) -> bool:
        root = self._outputs(VOLUME, "root")
        return bool(
            root.get("name", "").endswith(f"-{self.member}-{self.root_kind}")
            and self.spec.vm_image.checksum[:SHORT] in root.get("baseVolumeId", "")
            and self._keeps_root_size(root.get("size", 0))
        )

    def _keeps_root_size(self, size: int) -> bool:
        """Return whether a root volume of `size` bytes is as configured, or grown by hand."""
        wanted = self.spec.machine.root_disk
        ending = f"-{wanted}-{self.declared.rebuild}"
        is_unedited = any(one.endswith(ending) for one in self._membership_triggers)
        return size == wanted * GIB or (size > wanted * GIB and is_unedited)

    @property
    def keeps_data_volume(self) -> bool:
        """Whether the recorded data volume has the configured pool and an acceptable size."""
        if self._outputs(VOLUME, "data").get("pool") != self.hypervisor.pool:
            return False
        if self.data_size == self.spec.machine.data_disk * GIB:
            return True
        return plain_changes(self.spec, self.state).keeps_data_size(self.member)

    @property
    def _keeps_domain(self) -> bool:
        wanted = {
            "type": self.hypervisor.domain_type,
            "vcpu": self.declared.vcpus or self.spec.machine.vcpus,
            "memory": self.spec.memory_of(self.declared),
        }
        has_same_size = wanted.items() <= self._outputs(DOMAIN, "domain").items()
        has_same_seed = self._description.endswith(self.description_end)
        return has_same_size and has_same_seed and self._keeps_kernel and not self._has_drifted

    @property
    def _has_drifted(self) -> bool:
        """Whether `pulumi refresh` recorded a manual change that makes Pulumi replace the VM."""
        domain = self._outputs(DOMAIN, "domain")
        volumes = [self._outputs(VOLUME, kind).get("id") for kind in ("root", "data")]
        name = domain_name(recorded_prefix(self.state), self.member)
        disks = [disk.get("volumeId") for disk in domain.get("disks", ())]
        macs = [one.get("mac", "").lower() for one in domain.get("networkInterfaces", ())]
        return bool(
            domain.get("name", name) != name
            or (disks and all(volumes) and disks != volumes)
            or (macs and macs != [self.declared.mac_address])
            or domain.get("filesystems")
        )

    @property
    def is_stopped(self) -> bool:
        """Whether `pulumi refresh` has found the VM shut off or paused."""
        return self._outputs(DOMAIN, "domain").get("running") is False

    @property
    def _keeps_kernel(self) -> bool:
        domain, image = self._outputs(DOMAIN, "domain"), self.spec.vm_image
        files = {"kernel": image.kernel_checksum, "initrd": image.initrd_checksum}
        has_same_files = all(
            str(domain.get(kind) or "")[-SHORT:] == checksum[:SHORT]
            for kind, checksum in files.items()
        )
        return has_same_files and (domain.get("cmdlines") or []) == (image.cmdlines or [])

    @property
    def _is_in_cluster(self) -> bool:
        if self._description and f" on {self.network}, " not in self._description:
            return False
        inputs = map(self.state.recorded_input, (ROLLOUT, f"-{self.member}{MEMBERSHIP}"))
        places = {(one.name, one.address) for desired in inputs for one in desired.members}
        return self.state.is_bootstrapped and (self.member, str(self.declared.address)) in places
