"""Schema for hypervisors, the VM image, VM settings and members."""

from typing import Annotated, Literal

from pydantic import Field

from etcd_cluster.common.config_model import Strict
from etcd_cluster.common.quantities import Gibibytes, Mebibytes
from etcd_cluster.config.addresses import default_mac
from etcd_cluster.config.logins import (
    EXAMPLE_KEY,
    IDENTITY_HELP,
    KEY_HELP,
    PROXY_HELP,
    USER_HELP,
    Jump,
    LoginAddress,
    LoginUser,
    ProxyCommand,
)
from etcd_cluster.config.served_names import ENDPOINT_HELP, NAMES_HELP, EndpointName, ServedName
from etcd_cluster.config.types import (
    HostAddress,
    HostKey,
    HostSubnet,
    Label,
    Mac,
    Sha256,
    SshHostKey,
    Text,
    Uri,
    User,
)
from etcd_cluster.etcd.effects import Caution, Effect, RefusedIf

MOVES_NO_VM = Caution(
    "changing `uri` does not move any VM. If it points to another machine, "
    'first follow "If a hypervisor is lost" in the manual (vms.md)'
)
OTHER_NETWORK = Caution(
    "the VMs keep their addresses, so the new network must reach the previous one"
)


class HypervisorSpec(Strict):
    """A libvirt host that runs VMs."""

    uri: Annotated[Uri, Effect.RUNS, MOVES_NO_VM] = Field(
        description="The libvirt URI: "
        "qemu:///system for this machine, or qemu+ssh://user@host/system for another machine.",
        examples=["qemu:///system"],
    )
    accelerator: Annotated[Literal["kvm", "qemu"], Effect.NEW_VM] = Field(
        default="kvm",
        description="`kvm`: hardware virtualisation. "
        "`qemu`: emulation, which is many times slower.",
    )
    pool: Annotated[Text, Effect.FIXED] = Field(
        default="default", description="The storage pool for the volumes of the VMs."
    )
    network: Annotated[Text | None, Effect.NEW_VM, OTHER_NETWORK] = Field(
        default=None,
        description="The libvirt network of the VMs. Set either `network` or `bridge`. "
        "If the libvirt network only forwards to a bridge of the host, set `bridge`.",
        examples=["default"],
    )
    bridge: Annotated[Text | None, Effect.NEW_VM, OTHER_NETWORK] = Field(
        default=None,
        description="The bridge on the hypervisor that the VMs attach to. Set either `network` or "
        "`bridge`.",
        examples=["br0"],
    )
    subnet: Annotated[HostSubnet, Effect.NEW_VM] = Field(
        description="The subnet that contains the addresses of the VMs.", examples=["192.0.2.0/24"]
    )
    gateway: Annotated[HostAddress | None, Effect.NEW_VM] = Field(
        default=None,
        description="The default gateway of the VMs. "
        "If not set, the VMs reach only their own subnet.",
        examples=["192.0.2.1"],
    )
    nameservers: Annotated[tuple[HostAddress, ...], Effect.NEW_VM] = Field(
        default=(),
        description="The name servers of the VMs. etcd needs none, but the VMs need them for "
        "downloads, such as the nftables package, and for time servers given by host name.",
    )
    jump: Annotated[Jump | None, Effect.RUNS] = Field(
        default=None,
        description="The jump host for SSH connections to this hypervisor's VMs, for example the "
        "hypervisor itself. It takes the same keys as `ssh.jump`, which does not apply to VMs.",
    )
    proxy_command: Annotated[ProxyCommand | None, Effect.RUNS] = Field(
        default=None,
        description="Like `ssh.proxy_command`, but for SSH connections to this hypervisor's VMs.",
    )

    @property
    def domain_type(self) -> str:
        """The libvirt domain type for the accelerator."""
        return self.accelerator


class Image(Strict):
    """The VM image: any Linux with systemd, cloud-init and sshd."""

    source: Annotated[Text, Effect.REBUILD] = Field(
        description="A qcow2 file or its https URL.",
        examples=["https://example.org/images/debian-12-genericcloud-amd64.qcow2"],
    )
    sha256: Annotated[Sha256 | None, Effect.REBUILD] = Field(
        default=None,
        description="The SHA-256 checksum of `source`.",
    )
    kernel: Annotated[Text | None, Effect.NEW_VM] = Field(
        default=None,
        description="The kernel that libvirt boots, for an image without a boot loader.",
        examples=["vmlinuz"],
    )
    kernel_sha256: Annotated[Sha256 | None, Effect.NEW_VM] = Field(
        default=None, description="The SHA-256 checksum of `kernel`."
    )
    initrd: Annotated[Text | None, Effect.NEW_VM] = Field(
        default=None, description="The initial RAM disk for `kernel`.", examples=["initrd.img"]
    )
    initrd_sha256: Annotated[Sha256 | None, Effect.NEW_VM] = Field(
        default=None, description="The SHA-256 checksum of `initrd`."
    )
    cmdline: Annotated[Text | None, Effect.NEW_VM] = Field(
        default=None,
        description="The command line for `kernel`.",
        examples=["root=/dev/vda rw console=ttyS0"],
    )


class MachineSpec(Strict):
    """The settings of every VM."""

    vcpus: Annotated[int, Effect.NEW_VM] = Field(
        default=2, ge=1, description="The number of virtual CPUs."
    )
    memory: Annotated[Mebibytes, Effect.NEW_VM] = Field(
        default=4096, description="The memory of each VM."
    )
    root_disk: Annotated[Gibibytes, Effect.REBUILD] = Field(
        default=10,
        description="The size of the root volume, which is replaced together with the VM.",
    )
    data_disk: Annotated[Gibibytes, Effect.REBUILD, RefusedIf("the volumes are protected")] = Field(
        default=10,
        description="The size of the data volume, which is kept when the VM is replaced.",
    )
    protect_data: Annotated[bool, Effect.RUNS] = Field(
        default=True,
        description="If `true`, Pulumi refuses to delete data volumes, even in `pulumi destroy`.",
    )
    user: Annotated[User, Effect.NEW_VM] = Field(
        default="etcd-admin",
        description="The user that cloud-init creates for SSH. Pulumi generates the SSH key for "
        "this user.",
    )


class LibvirtMember(Strict):
    """A member on a VM that Pulumi creates."""

    kind: Annotated[Literal["libvirt"], Effect.REBUILD] = Field(description="Pulumi creates a VM.")
    hypervisor: Annotated[Text, Effect.FIXED] = Field(
        description="The hypervisor of the VM: a name from `hypervisors`.", examples=["lab"]
    )
    address: Annotated[HostAddress, Effect.REBUILD, RefusedIf("`rebuild` stays the same")] = Field(
        description="The static address of the VM, in the subnet of the hypervisor.",
        examples=["192.0.2.11"],
    )
    mac: Annotated[Mac | None, Effect.NEW_VM] = Field(
        default=None,
        description="The MAC address of the VM. If not set, it is derived from `address`. "
        "Changing the MAC address replaces the VM.",
        examples=["52:54:00:77:00:11"],
    )
    rebuild: Annotated[int, Effect.REBUILD] = Field(
        default=0,
        ge=0,
        description="A counter that you increment to rebuild the VM: the member leaves the "
        "cluster, Pulumi replaces the VM, and the member rejoins and copies its data from the "
        "other members.",
    )
    vcpus: Annotated[int | None, Effect.NEW_VM] = Field(
        default=None,
        ge=1,
        description="The number of virtual CPUs of this VM. If not set, `machine.vcpus` applies.",
    )
    memory: Annotated[Mebibytes | None, Effect.NEW_VM] = Field(
        default=None,
        description="The memory of this VM. If not set, `machine.memory` applies.",
        examples=["8GiB"],
    )
    names: Annotated[tuple[ServedName, ...], Effect.LIVE] = Field(
        default=(), description=NAMES_HELP
    )
    endpoint_name: Annotated[EndpointName | None, Effect.LIVE] = Field(
        default=None, description=ENDPOINT_HELP, examples=["etcd1.example.org"]
    )

    @property
    def mac_address(self) -> str:
        """The configured MAC address, or the one derived from the IP address."""
        return self.mac or default_mac(self.address)


class SshMember(Strict):
    """A member on an existing host that is reached over SSH."""

    kind: Annotated[Literal["ssh"], Effect.REBUILD] = Field(
        description="The member runs on an existing host."
    )
    rebuild: Annotated[int, Effect.REBUILD] = Field(
        default=0,
        ge=0,
        description="A counter that you increment to make the member leave the cluster and rejoin "
        "with an empty data directory. The old data is kept on the host, in a directory with the "
        "date in its name.",
    )
    address: Annotated[HostAddress, Effect.REBUILD, RefusedIf("the host stays the same")] = Field(
        description="The address of the host for clients and for the other members, "
        "and for SSH if `ssh_address` is not set.",
        examples=["192.0.2.22"],
    )
    ssh_address: Annotated[LoginAddress | None, Effect.RUNS] = Field(
        default=None,
        description="The SSH address of the host, if SSH uses a management network. For a "
        "[forwarded port](logins.md#forwarded-ports), use 127.0.0.1. Only this machine or the "
        "jump host connects to this address. If not set, `address` applies.",
        examples=["198.51.100.22"],
    )
    port: Annotated[int, Effect.RUNS] = Field(
        default=22, ge=1, le=65535, description="The SSH port."
    )
    user: Annotated[LoginUser, Effect.RUNS] = Field(default="root", description=USER_HELP)
    host_key: Annotated[SshHostKey, Effect.REBUILD] = Field(
        description="The SSH host key of the host.", examples=[EXAMPLE_KEY]
    )
    former_host_key: Annotated[HostKey | None, Effect.REBUILD] = Field(
        default=None,
        description="The original `host_key` of this machine, if only the key was replaced and "
        "not the machine. If not set, a changed `host_key` is treated as a new machine, on which "
        "the member rejoins without data.",
        examples=[EXAMPLE_KEY],
    )
    names: Annotated[tuple[ServedName, ...], Effect.LIVE] = Field(
        default=(), description=NAMES_HELP
    )
    endpoint_name: Annotated[EndpointName | None, Effect.LIVE] = Field(
        default=None, description=ENDPOINT_HELP, examples=["etcd1.example.org"]
    )
    machine_id: Annotated[Text | None, Effect.REBUILD] = Field(
        default=None,
        description="The ID of the machine, for example of a VM that another resource creates "
        "([component.md](component.md)). If it is set, a changed ID is treated as a new machine, "
        "and a changed `host_key` is not. Adding or removing this key rebuilds the member.",
        examples=["vm-104"],
    )
    key: Annotated[Label | None, Effect.RUNS] = Field(default=None, description=KEY_HELP)
    identity_file: Annotated[Text | None, Effect.RUNS] = Field(
        default=None, description=IDENTITY_HELP
    )
    proxy_command: Annotated[ProxyCommand | None, Effect.RUNS] = Field(
        default=None, description=PROXY_HELP
    )
    jump: Annotated[Jump | None, Effect.RUNS] = Field(
        default=None,
        description="The jump host for this member. It takes the same keys as `ssh.jump`, which "
        "applies if this is not set.",
    )

    @property
    def login_address(self) -> str:
        """The address that SSH connects to."""
        return str(self.ssh_address or self.address)

    @property
    def machine(self) -> str:
        """The machine's identity: `machine_id`, or else `former_host_key`, or else `host_key`."""
        return self.machine_id or self.former_host_key or self.host_key


DeclaredMember = Annotated[LibvirtMember | SshMember, Field(discriminator="kind")]
Hypervisors = dict[Label, HypervisorSpec]
