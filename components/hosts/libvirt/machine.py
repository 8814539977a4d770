"""A VM: its disks, its first-boot seed and its domain."""

import pulumi
import pulumi_libvirt as libvirt
import pulumi_tls as tls

from etcd_cluster.components.component import Component, in_turn
from etcd_cluster.components.hosts.libvirt import cloud_init, conflicts, seed
from etcd_cluster.components.hosts.libvirt.hypervisor import Hypervisor
from etcd_cluster.components.hosts.libvirt.volumes import private_mode_xml
from etcd_cluster.config.spec import ClusterSpec, LibvirtMember
from etcd_cluster.remote.host import SshTarget

GIB = 1 << 30
DATA_DEVICE = "/dev/vdb"  # the second virtio disk, in the order of `disks`
CPU_MODE = {"kvm": "host-passthrough", "qemu": "maximum"}


class Machine(Component):
    """One VM on one hypervisor. The UUID of its domain is its identity."""

    host: SshTarget
    volumes: list[pulumi.Output[str]]  # the files of its disks on the hypervisor
    former_seed: pulumi.Output[
        str
    ]  # the member, if the VM still reads the seed of an earlier release

    def __init__(
        self,
        member: str,
        declared: LibvirtMember,
        spec: ClusterSpec,
        hypervisor: Hypervisor,
        *,
        operator: tls.PrivateKey,
        after: list[pulumi.Resource],
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        name = f"{spec.name}-{member}"
        super().__init__("etcd:hosts:Machine", name, opts)
        self.name, self.member, self.declared = name, member, declared
        self.spec, self.hypervisor, self.operator = spec, hypervisor, operator
        host_key = tls.PrivateKey(f"{name}-host-key", algorithm="ED25519", opts=self.child())
        # The volumes of a pool are created one at a time: for each new volume, libvirt reads all files again, and a
        # file that is still being written looks shorter than it is ("corrupted-image: EOF", seen with three seeds at
        # once). The first volume waits for the machines before it, and the others wait for the first.
        data = self._data(hypervisor.last_stored, turn=after)
        root = self._root([data])
        documents = self._documents(host_key)
        first = self._seed(documents, [root])
        hypervisor.last_stored = [first]
        domain = self._domain(root, data, first)
        self.volumes = [volume.id for volume in (data, root, first)]
        self.former_seed = self._former_seed(domain, first, documents)
        self.host = SshTarget(
            name=member,
            address=str(declared.address),
            user=spec.machine.user,
            host_key=host_key.public_key_openssh.apply(str.strip),
            private_key=operator.private_key_openssh,
            identity=domain.id,
            data_identity=self._data_identity(root, data),
            data_device=DATA_DEVICE,
            patience=int(spec.limits.boot),
            resources=(domain,),
        )
        self.register_outputs({"identity": domain.id})

    def _data_identity(self, root: libvirt.Volume, data: libvirt.Volume) -> pulumi.Output[str]:
        """The IDs of the data volume and of the root volume, which has the identity of the member.

        A replaced root volume keeps its ID. So the values that replace it are added.
        """
        assert self.spec.image is not None  # noqa: S101  configuration refuses VMs without an image
        generation = (
            f"{self.spec.image.checksum[:8]}-{self.spec.machine.root_disk}-{self.declared.rebuild}"
        )
        return pulumi.Output.concat(data.id, " ", root.id, " ", generation)

    def _owned(self, **options: object) -> pulumi.ResourceOptions:
        return self.child(provider=self.hypervisor.provider, delete_before_replace=True, **options)

    def _volume_name(self, what: str) -> pulumi.Output[str]:
        return pulumi.Output.concat(self.hypervisor.prefix, f"-{self.member}-{what}")

    def _data(self, after: list[pulumi.Resource], *, turn: list[pulumi.Resource]) -> libvirt.Volume:
        # CRITICAL: never rename this resource or its volume. The member would start without its data.
        return libvirt.Volume(
            f"{self.name}-data",
            name=in_turn(self._volume_name("data"), turn),
            pool=self.hypervisor.spec.pool,
            size=self.spec.machine.data_disk * GIB,
            format="qcow2",
            opts=self._owned(
                protect=self.spec.machine.protect_data,
                depends_on=after,
                ignore_changes=["xml"],
                hooks=conflicts.data_volume_hooks(
                    self.hypervisor.spec.uri, self.member, self._network, self.declared.mac
                ),
            ),
            xml=private_mode_xml(),
        )

    def _root(self, after: list[pulumi.Resource]) -> libvirt.Volume:
        again = f"-{self.declared.rebuild}" if self.declared.rebuild else ""
        return libvirt.Volume(
            f"{self.name}-root",
            name=self._volume_name(f"root{again}"),
            pool=self.hypervisor.spec.pool,
            base_volume_id=self.hypervisor.base.image,
            size=self.spec.machine.root_disk * GIB,
            format="qcow2",
            xml=private_mode_xml(),
            opts=self._owned(depends_on=after, ignore_changes=["xml"]),
        )

    def _documents(self, host_key: tls.PrivateKey) -> seed.SeedDocuments:
        login = self.operator.public_key_openssh.apply(
            lambda key: cloud_init.Login(user=self.spec.machine.user, authorized_key=key.strip())
        )
        keys = pulumi.Output.all(host_key.private_key_openssh, host_key.public_key_openssh).apply(
            lambda pair: cloud_init.HostKey(private=pair[0], public=pair[1].strip())
        )
        user_data: pulumi.Output[str] = pulumi.Output.all(login, keys).apply(
            lambda b: cloud_init.user_data(b[0], b[1])
        )
        public = pulumi.Output.all(host_key.public_key_openssh, self.operator.public_key_openssh)
        return seed.SeedDocuments(
            digest=public.apply(lambda known: seed.digest(self._instance, known)),
            meta_data=cloud_init.meta_data(self._instance, self.member),
            network_config=cloud_init.network_config(self._interface),
            user_data=pulumi.Output.secret(user_data),
        )

    def _seed(self, documents: seed.SeedDocuments, after: list[pulumi.Resource]) -> libvirt.Volume:
        there, pool = self._volume_name("seed"), self.hypervisor.spec.pool
        return seed.create_volume(
            self.name, there, pool, documents, opts=self._owned(depends_on=after)
        )

    def _former_seed(
        self, domain: libvirt.Domain, first: libvirt.Volume, documents: seed.SeedDocuments
    ) -> pulumi.Output[str]:
        def kept(cloudinit: str, volume_id: str) -> str:
            if seed.is_attached(cloudinit, volume_id):
                return ""
            return seed.keep_former_seed(
                self.name, self.member, self.hypervisor.spec.pool, documents, self._owned()
            )

        return pulumi.Output.all(domain.cloudinit, first.id).apply(lambda known: kept(*known))

    @property
    def _interface(self) -> cloud_init.Interface:
        network = self.hypervisor.spec
        return cloud_init.Interface(
            mac=self.declared.mac,
            address=f"{self.declared.address}/{network.subnet.prefixlen}",
            gateway=str(network.gateway) if network.gateway else None,
            nameservers=[str(server) for server in network.nameservers],
        )

    @property
    def _network(self) -> str:
        return str(self.hypervisor.spec.network or self.hypervisor.spec.bridge)

    @property
    def _instance(self) -> str:
        return cloud_init.instance_id(
            f"{self.spec.name}-{self.member}", self.spec.machine.user, self._interface
        )

    def _domain(
        self, root: libvirt.Volume, data: libvirt.Volume, first: libvirt.Volume
    ) -> libvirt.Domain:
        network, base = self.hypervisor.spec, self.hypervisor.base
        return libvirt.Domain(
            f"{self.name}-domain",
            name=self._volume_name("vm"),
            # The provider does not apply another network or bridge, and a VM reads its seed only when it boots. So
            # these are in the description: another description replaces the domain.
            description=pulumi.Output.concat(
                f"etcd-cluster {self.member} of ",
                self.hypervisor.prefix,
                f" on {self._network}, told as {self._instance}",
            ),
            type=network.domain_type,
            cpu=libvirt.DomainCpuArgs(mode=CPU_MODE[network.domain_type]),
            vcpu=self.declared.vcpus or self.spec.machine.vcpus,
            memory=self.declared.memory or self.spec.machine.memory,
            autostart=True,
            disks=[
                libvirt.DomainDiskArgs(volume_id=root.id),
                libvirt.DomainDiskArgs(volume_id=data.id),
            ],
            cloudinit=first.id.apply(seed.cloudinit_input),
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
            # SPICE, the default of the provider, is not in the QEMU of every distribution. Every account of the
            # hypervisor could connect to a port, even on 127.0.0.1. The socket is in a directory of QEMU's own user.
            graphics=libvirt.DomainGraphicsArgs(type="vnc", listen_type="socket"),
            consoles=[libvirt.DomainConsoleArgs(type="pty", target_type="serial", target_port="0")],
            opts=self._owned(
                # None of these replaces a running VM. A VM that is replaced gets the new values.
                ignore_changes=["cloudinit", "graphics"],
                replace_with=[first],
                hooks=conflicts.domain_hooks(network.uri, self.member, self.declared.mac),
                replace_on_changes=["kernel", "initrd", "networkInterfaces[*].mac"],
            ),
        )
