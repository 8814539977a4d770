"""A VM: its disks, its first-boot seed and its domain.

Names have a stamp from the operator key of the stack. The provider adopts an existing volume with
the name of a new one, so without it two stacks could share a volume.

Our plugin builds on the Terraform provider 0.8.3, and the official one on 0.8.1. Use only what both
have: 0.8.1 has no interface of the kind `private`, takes no port from a `qemu+ssh` URI, refuses a
qcow2 file for a volume of another format, and needs range requests for a URL.
"""

from dataclasses import replace

import pulumi
import pulumi_libvirt as libvirt
import pulumi_tls as tls

from etcd_cluster.components.component import Component, in_turn
from etcd_cluster.components.hosts.libvirt import cloud_init, conflicts, disks, seed
from etcd_cluster.components.hosts.libvirt.hypervisor import SHORT, Hypervisor
from etcd_cluster.components.hosts.libvirt.keys import LoginKeys, create_ecdsa_key
from etcd_cluster.components.hosts.libvirt.volumes import private_mode_xml
from etcd_cluster.components.stack.memory import Memory
from etcd_cluster.config.spec import ClusterSpec, LibvirtMember
from etcd_cluster.remote.host import SshTarget

DOMAIN = "libvirt:index/domain:Domain"
VOLUME = "libvirt:index/volume:Volume"
GIB = 1 << 30
DATA_DEVICE = "/dev/vdb"  # the second virtio disk, in the order of `disks`
CPU_MODE = {"kvm": "host-passthrough", "qemu": "maximum"}


class Machine(Component):
    """One VM on one hypervisor. The UUID of its domain is its identity."""

    host: SshTarget
    volumes: list[pulumi.Output[str]]  # the files of its disks on the hypervisor
    previous_seed: pulumi.Output[
        str
    ]  # the member, if the VM still reads the seed of an earlier release

    def __init__(
        self,
        member: str,
        declared: LibvirtMember,
        spec: ClusterSpec,
        hypervisor: Hypervisor,
        *,
        logins: LoginKeys,
        memory: Memory,
        after: list[pulumi.Resource],
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        name = f"{spec.name}-{member}"
        super().__init__("etcd:hosts:Machine", name, opts)
        self.name = name
        self.member = member
        self.declared = declared
        self.spec = spec
        self.hypervisor = hypervisor
        self.logins = logins
        self.is_from_earlier_release = logins.ecdsa is None
        self._interface = self._choose_interface(memory)
        self._instance_id = self._instance_id_with(self._interface)
        host_key = self._create_host_key()
        # The volumes of a pool are created one at a time: for each new volume, libvirt reads all
        # files again, and a file that is still being written looks shorter than it is
        # ("corrupted-image: EOF", seen with three seeds at once). The first volume waits for the
        # machines before it, and the others wait for the first.
        data = self._create_data_volume(hypervisor.last_stored, turn=after)
        root = self._create_root_volume([data])
        documents = self._seed_documents(host_key)
        seed_volume = self._create_seed_volume(documents, [root])
        hypervisor.last_stored = [seed_volume]
        domain = self._create_domain(root, data, seed_volume)
        self.volumes = [data.id, root.id, seed_volume.id]
        self.previous_seed = self._keep_previous_seed(domain, seed_volume, documents)
        self.host = SshTarget(
            name=member,
            address=str(declared.address),
            user=spec.machine.user,
            host_key=host_key.public_key_openssh.apply(str.strip),
            private_key=logins.used.private_key_openssh,
            identity=domain.id,
            data_identity=self._data_identity(root, data),
            data_device=DATA_DEVICE,
            patience=int(spec.limits.boot),
            resources=(domain,),
        )
        self.register_outputs({"identity": domain.id})

    def _create_host_key(self) -> tls.PrivateKey:
        name = f"{self.name}-host-key"
        if self.is_from_earlier_release:
            return tls.PrivateKey(name, algorithm="ED25519", opts=self.child())
        return create_ecdsa_key(name, self.child())

    def _data_identity(self, root: libvirt.Volume, data: libvirt.Volume) -> pulumi.Output[str]:
        """The IDs of the data volume and of the root volume, which has the identity of the member.

        A replaced root volume keeps its ID. So the values that replace it are added.
        """
        assert self.spec.image is not None  # noqa: S101  VMs without an image are refused
        image = self.spec.image.checksum[:8]
        generation = f"{image}-{self.spec.machine.root_disk}-{self.declared.rebuild}"
        return pulumi.Output.concat(data.id, " ", root.id, " ", generation)

    def _options(self, **options: object) -> pulumi.ResourceOptions:
        return self.child(provider=self.hypervisor.provider, delete_before_replace=True, **options)

    def _name_on_hypervisor(self, kind: str) -> pulumi.Output[str]:
        return pulumi.Output.concat(self.hypervisor.prefix, f"-{self.member}-{kind}")

    def _create_data_volume(
        self, after: list[pulumi.Resource], *, turn: list[pulumi.Resource]
    ) -> libvirt.Volume:
        # CRITICAL: never rename this resource or its volume. The member would lose its data.
        return libvirt.Volume(
            f"{self.name}-data",
            name=in_turn(self._name_on_hypervisor("data"), turn),
            pool=self.hypervisor.spec.pool,
            size=self.spec.machine.data_disk * GIB,
            format="qcow2",
            opts=self._options(
                protect=self.spec.machine.protect_data,
                depends_on=after,
                ignore_changes=["xml"],
                hooks=conflicts.data_volume_hooks(
                    self.hypervisor.spec.uri, self.member, self._network, self.declared.mac
                ),
            ),
            xml=private_mode_xml(),
        )

    @property
    def _root_kind(self) -> str:
        return f"root-{self.declared.rebuild}" if self.declared.rebuild else "root"

    def _create_root_volume(self, after: list[pulumi.Resource]) -> libvirt.Volume:
        return libvirt.Volume(
            f"{self.name}-root",
            name=self._name_on_hypervisor(self._root_kind),
            pool=self.hypervisor.spec.pool,
            base_volume_id=self.hypervisor.base.image,
            size=self.spec.machine.root_disk * GIB,
            format="qcow2",
            xml=private_mode_xml(),
            opts=self._options(depends_on=after, ignore_changes=["xml"]),
        )

    def _seed_documents(self, host_key: tls.PrivateKey) -> seed.SeedDocuments:
        def user_data(keys: list[str]) -> str:
            host_private, host_public, *authorized = keys
            kind = "ed25519" if self.is_from_earlier_release else "ecdsa"
            return cloud_init.user_data(
                cloud_init.Login(
                    user=self.spec.machine.user, authorized_keys=[key.strip() for key in authorized]
                ),
                cloud_init.HostKey(private=host_private, public=host_public.strip(), kind=kind),
            )

        public_keys = pulumi.Output.all(host_key.public_key_openssh, *self.logins.authorized)
        all_keys = pulumi.Output.all(
            host_key.private_key_openssh, host_key.public_key_openssh, *self.logins.authorized
        )
        return seed.SeedDocuments(
            digest=public_keys.apply(lambda keys: seed.digest(self._instance_id, keys)),
            meta_data=cloud_init.meta_data(self._instance_id, self.member),
            network_config=cloud_init.network_config(self._interface),
            user_data=pulumi.Output.secret(all_keys.apply(user_data)),
        )

    def _create_seed_volume(
        self, documents: seed.SeedDocuments, after: list[pulumi.Resource]
    ) -> libvirt.Volume:
        return seed.create_volume(
            self.name,
            self._name_on_hypervisor("seed"),
            self.hypervisor.spec.pool,
            documents,
            opts=self._options(depends_on=after),
        )

    def _keep_previous_seed(
        self, domain: libvirt.Domain, seed_volume: libvirt.Volume, documents: seed.SeedDocuments
    ) -> pulumi.Output[str]:
        """Keeps the seed of an earlier release if the VM reads it. Returns the member then."""

        def keep_if_read(values: list[str]) -> str:
            cloudinit, volume_id = values
            if seed.is_attached(cloudinit, volume_id):
                return ""
            seed.keep_previous_seed(
                self.name, self.hypervisor.spec.pool, documents, self._options()
            )
            return self.member

        return pulumi.Output.all(domain.cloudinit, seed_volume.id).apply(keep_if_read)

    def _choose_interface(self, memory: Memory) -> cloud_init.Interface:
        """A VM of 0.4.0 keeps its seed until it is rebuilt, because another seed replaces it."""
        network = self.hypervisor.spec
        gateway = str(network.gateway) if network.gateway else None
        interface = cloud_init.Interface(
            mac=self.declared.mac,
            address=f"{self.declared.address}/{network.subnet.prefixlen}",
            gateway=gateway,
            nameservers=[str(server) for server in network.nameservers],
        )
        if self.is_from_earlier_release:
            return replace(interface, naming=cloud_init.Naming.NONE)
        renamed = replace(interface, naming=cloud_init.Naming.RENAME)
        description = memory.recorded(DOMAIN, f"-{self.member}-domain").outputs.get(
            "description", ""
        )
        is_renamed = description.endswith(self._instance_id_with(renamed))
        return renamed if is_renamed and self._keeps_root_volume(memory) else interface

    def _keeps_root_volume(self, memory: Memory) -> bool:
        assert self.spec.image is not None  # noqa: S101  VMs without an image are refused
        root = memory.recorded(VOLUME, f"-{self.member}-root").outputs
        return bool(
            root.get("name", "").endswith(f"-{self.member}-{self._root_kind}")
            and self.spec.image.checksum[:SHORT] in root.get("baseVolumeId", "")
            and root.get("size") == self.spec.machine.root_disk * GIB
        )

    @property
    def _network(self) -> str:
        return str(self.hypervisor.spec.network or self.hypervisor.spec.bridge)

    def _instance_id_with(self, interface: cloud_init.Interface) -> str:
        return cloud_init.instance_id(
            f"{self.spec.name}-{self.member}", self.spec.machine.user, interface
        )

    def _create_domain(
        self, root: libvirt.Volume, data: libvirt.Volume, seed_volume: libvirt.Volume
    ) -> libvirt.Domain:
        network = self.hypervisor.spec
        base = self.hypervisor.base
        # The provider does not apply another network or bridge, and a VM reads its seed only when
        # it boots. So these are in the description: another one replaces the domain.
        description = pulumi.Output.concat(
            f"etcd-cluster {self.member} of ",
            self.hypervisor.prefix,
            f" on {self._network}, told as {self._instance_id}",
        )
        return libvirt.Domain(
            f"{self.name}-domain",
            name=self._name_on_hypervisor("vm"),
            # CRITICAL: this dependency replaces the domain with its seed. `replace_with` would
            # delete the domain before `shutdown` has stopped the member (Pulumi 3.250).
            description=pulumi.Output.all(description, seed_volume.urn).apply(lambda both: both[0]),
            type=network.domain_type,
            cpu=libvirt.DomainCpuArgs(mode=CPU_MODE[network.domain_type]),
            vcpu=self.declared.vcpus or self.spec.machine.vcpus,
            memory=self.declared.memory or self.spec.machine.memory,
            autostart=True,
            disks=[
                libvirt.DomainDiskArgs(volume_id=root.id),
                libvirt.DomainDiskArgs(volume_id=data.id),
            ],
            xml=disks.disks_xml(root, data),
            cloudinit=seed_volume.id.apply(seed.cloudinit_input),
            kernel=base.kernel,
            initrd=base.initrd,
            cmdlines=base.cmdlines,
            network_interfaces=[
                libvirt.DomainNetworkInterfaceArgs(
                    network_name=network.network,
                    bridge=network.bridge,
                    mac=self.declared.mac.upper(),
                )
            ],
            # SPICE, the default of the provider, is not in the QEMU of every distribution. Every
            # account of the hypervisor could connect to a port, even on 127.0.0.1. The socket is in
            # a directory of QEMU's own user.
            graphics=libvirt.DomainGraphicsArgs(type="vnc", listen_type="socket"),
            consoles=[libvirt.DomainConsoleArgs(type="pty", target_type="serial", target_port="0")],
            opts=self._options(
                # None of these replaces a running VM. A VM that is replaced gets the new values.
                ignore_changes=["cloudinit", "graphics", "xml"],
                hooks=conflicts.domain_hooks(network.uri, self.member, self.declared.mac),
                replace_on_changes=["kernel", "initrd", "networkInterfaces[*].mac"],
            ),
        )
