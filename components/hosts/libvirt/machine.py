"""Creates a VM: its disks, its cloud-init seed and its libvirt domain.

Names on the hypervisor contain a stamp derived from the stack's operator key. The provider adopts
an existing volume with the same name, so without the stamp two stacks could share a volume.

Our plugin is based on the Terraform provider 0.8.3, and the official one on 0.8.1. Use only what
both support: 0.8.1 has no interface of the kind `private`, ignores the port of a `qemu+ssh` URI,
rejects a qcow2 file for a volume of another format, and needs range requests for a URL.
"""

from functools import partial

import pulumi
import pulumi_libvirt as libvirt
import pulumi_tls as tls

from etcd_cluster.common.units import GIB
from etcd_cluster.components.bridge.local_commands import local_command, subcommand_line
from etcd_cluster.components.common.base_component import Component, in_turn
from etcd_cluster.components.hosts.libvirt import cloud_init, conflicts, disks, seed
from etcd_cluster.components.hosts.libvirt.boot_report import boot_hooks, emulation_fix
from etcd_cluster.components.hosts.libvirt.hypervisor import Hypervisor
from etcd_cluster.components.hosts.libvirt.keys import LoginKeys
from etcd_cluster.components.hosts.libvirt.recorded_vm import ADDRESS, DATA_DEVICE, RecordedVm
from etcd_cluster.components.hosts.libvirt.running_members import require_spare_member
from etcd_cluster.components.hosts.libvirt.volumes import private_mode_xml
from etcd_cluster.components.hosts.permanent_keys import permanent_key
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.hosts import LibvirtMember
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.hypervisors.console import console_file
from etcd_cluster.hypervisors.domains import domain_name, owner_text

CPU_MODE = {"kvm": "host-passthrough", "qemu": "maximum"}


def _ignored_inputs(*, is_new: bool) -> list[str]:
    """Return the `ignore_changes` of a volume.

    They include the size unless the volume is new, because it may have been enlarged by hand.
    """
    return ["xml"] if is_new else ["xml", "size"]


class Machine(Component):
    """One VM on one hypervisor. The UUID of its domain is its identity."""

    host: SshTarget
    volumes: list[pulumi.Output[str]]  # the files of its disks on the hypervisor
    previous_seed: pulumi.Output[
        str
    ]  # the member's name, if the VM still uses the seed of an earlier release

    def __init__(
        self,
        member: str,
        declared: LibvirtMember,
        spec: ClusterSpec,
        hypervisor: Hypervisor,
        *,
        logins: LoginKeys,
        state: RecordedState,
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
        self._vm = RecordedVm(member, spec, state)
        self._domain_name = hypervisor.prefix.apply(partial(domain_name, member=member))
        host_key = permanent_key(
            f"{name}-host-key", self, state, is_ed25519=self.is_from_earlier_release
        )
        # The volumes of a pool are created one at a time: for each new volume, libvirt reads all
        # files again, and a file that is still being written looks shorter than it is
        # ("corrupted-image: EOF", seen with three seeds at once). The first volume waits for the
        # machines before it, and the others wait for the first.
        # It also waits for the keys, so that nothing is replaced if a new key is refused.
        turn = [*after, host_key, logins.used]
        data = self._create_data_volume(hypervisor.last_stored, turn=turn)
        root = self._create_root_volume([data])
        documents = self._seed_documents(host_key)
        seed_volume = self._create_seed_volume(documents, [root])
        hypervisor.last_stored = [seed_volume]
        domain = self._create_domain(root, data, seed_volume)
        self.volumes = [data.id, root.id, seed_volume.id]
        self.previous_seed = self._keep_previous_seed(domain, documents)
        self.host = SshTarget(
            name=member,
            address=str(declared.address),
            user=spec.machine.user,
            host_key=host_key.public_key_openssh.apply(str.strip),
            private_key=logins.used.private_key_openssh,
            jump=hypervisor.jump,
            proxy_command=hypervisor.spec.proxy_command,
            identity=domain.id,
            data_identity=self._data_identity(root, data),
            data_device=DATA_DEVICE,
            patience=int(spec.limits.boot),
            resources=(domain,),
            boot_hooks=boot_hooks(
                name,
                hypervisor.spec.uri,
                emulation_fix(spec.vm_members[self.member].hypervisor, hypervisor.spec.accelerator),
                self._domain_name,
                hypervisor.console_turn,
            ),
        )
        self.register_outputs({"identity": domain.id})

    def _data_identity(self, root: libvirt.Volume, data: libvirt.Volume) -> pulumi.Output[str]:
        """Return a string that changes whenever the data volume or the root volume is replaced.

        The root volume matters because it stores the member's identity. A replaced root volume
        keeps its ID, so the string also includes the values that cause a replacement: the image,
        the disk size and the `rebuild` counter.
        """
        return pulumi.Output.concat(data.id, " ", root.id, " ", self._vm.generation)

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
                ignore_changes=_ignored_inputs(is_new=self._vm.work.data_volume),
                hooks=conflicts.data_volume_hooks(
                    self.hypervisor.spec.uri,
                    self.member,
                    self._vm.network,
                    self.declared.mac_address,
                ),
            ),
            xml=private_mode_xml(),
        )

    def _create_root_volume(self, after: list[pulumi.Resource]) -> libvirt.Volume:
        return libvirt.Volume(
            f"{self.name}-root",
            name=self._name_on_hypervisor(self._vm.root_kind),
            pool=self.hypervisor.spec.pool,
            base_volume_id=self.hypervisor.base.image,
            size=self.spec.machine.root_disk * GIB,
            format="qcow2",
            xml=private_mode_xml(),
            opts=self._options(
                depends_on=after, ignore_changes=_ignored_inputs(is_new=self._vm.work.root_volume)
            ),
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
            digest=public_keys.apply(lambda keys: seed.digest(self._vm.instance_id, keys)),
            meta_data=cloud_init.meta_data(self._vm.instance_id, self.member),
            network_config=cloud_init.network_config(self._vm.interface),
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
            recorded=self._vm.state.resources,
            opts=self._options(depends_on=after),
        )

    def _keep_previous_seed(
        self, domain: libvirt.Domain, documents: seed.SeedDocuments
    ) -> pulumi.Output[str]:
        """Keep the VM's old CloudInitDisk resource registered if the VM still uses it.

        Return the member's name in that case, and otherwise "".
        """

        def keep_if_read(cloudinit: str | None) -> str:
            if seed.is_attached(cloudinit or ""):
                return ""
            seed.keep_previous_seed(
                self.name, self.hypervisor.spec.pool, documents, self._options()
            )
            return self.member

        return domain.cloudinit.apply(keep_if_read)

    def _reserve_address(self, after: list[pulumi.Resource]) -> pulumi.Resource:
        """Create the Pulumi command resource that reserves the VM's IP address.

        Deleting the resource frees the address, and also removes a libvirt domain that a failed run
        left behind. The resource has no triggers, because replacing it would run that cleanup while
        Pulumi still manages the domain.
        """
        return local_command(
            f"{self.name}{ADDRESS}",
            stdin=self.hypervisor.prefix.apply(self._vm.address_input),
            create=subcommand_line("vm-address", "reserve"),
            update=subcommand_line("vm-address", "reserve"),
            delete=subcommand_line("vm-address", "free"),
            remembers=True,
            opts=self.child(depends_on=after),
        )

    def _keys_that_start_it(self) -> list[str]:
        """Return the `ignore_changes` for a stopped VM, which any update would otherwise start."""
        return ["running", "autostart", "networkInterfaces"] if self._vm.is_stopped else []

    def _create_domain(
        self, root: libvirt.Volume, data: libvirt.Volume, seed_volume: libvirt.Volume
    ) -> libvirt.Domain:
        network = self.hypervisor.spec
        base = self.hypervisor.base
        # The provider does not apply another network or bridge, and a VM reads its seed only when
        # it boots. Both are therefore in the description, whose change replaces the domain.
        owner = self.hypervisor.prefix.apply(partial(owner_text, member=self.member))
        description = pulumi.Output.concat(owner, self._vm.description_end)
        console = self._domain_name.apply(partial(console_file, network.uri))
        return libvirt.Domain(
            f"{self.name}-domain",
            name=self._domain_name,
            # CRITICAL: this dependency replaces the domain with its seed. `replace_with` would
            # delete the domain before `shutdown` has stopped the member (Pulumi 3.250).
            description=pulumi.Output.all(description, seed_volume.urn).apply(lambda both: both[0]),
            type=network.domain_type,
            cpu=libvirt.DomainCpuArgs(mode=CPU_MODE[network.domain_type]),
            vcpu=self.declared.vcpus or self.spec.machine.vcpus,
            memory=self.spec.memory_of(self.declared),
            autostart=True,
            disks=[
                libvirt.DomainDiskArgs(volume_id=root.id),
                libvirt.DomainDiskArgs(volume_id=data.id),
            ],
            xml=disks.disks_xml(root, data, console),
            cloudinit=seed_volume.id.apply(seed.cloudinit_input),
            kernel=base.kernel,
            initrd=base.initrd,
            cmdlines=base.cmdlines,
            network_interfaces=[
                libvirt.DomainNetworkInterfaceArgs(
                    network_name=network.network,
                    bridge=network.bridge,
                    mac=self.declared.mac_address.upper(),
                )
            ],
            # SPICE, the default of the provider, is not in the QEMU of every distribution. Every
            # account of the hypervisor could connect to a port, even on 127.0.0.1. The socket is in
            # a directory of QEMU's own user.
            graphics=libvirt.DomainGraphicsArgs(type="vnc", listen_type="socket"),
            consoles=[libvirt.DomainConsoleArgs(type="pty", target_type="serial", target_port="0")],
            opts=self._options(
                depends_on=[self._reserve_address([seed_volume])],
                # None of these replaces a running VM. A VM that is replaced gets the new values.
                ignore_changes=["cloudinit", "graphics", "xml", *self._keys_that_start_it()],
                hooks=conflicts.domain_hooks(
                    network.uri,
                    self.member,
                    self.declared.mac_address,
                    partial(require_spare_member, self.member, self.spec, self._vm.state),
                ),
                replace_on_changes=["kernel", "initrd", "networkInterfaces[*].mac"],
            ),
        )
