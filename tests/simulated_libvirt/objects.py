"""The objects that libvirt manages: pools, volumes, networks and domains."""

from dataclasses import dataclass, field
from pathlib import PurePosixPath
from typing import Any, Literal, NamedTuple

GIB = 2**30
State = Literal["running", "shut off", "paused", "crashed"]


class LibvirtError(Exception):
    """libvirt refuses a request."""


@dataclass
class Pool:
    """A directory of volumes."""

    path: str = "/var/lib/libvirt/images"
    is_active: bool = True
    autostart: bool = True
    is_persistent: bool = True
    free: int = 1000 * GIB  # volumes do not reduce it


@dataclass(kw_only=True)
class Volume:
    """A file in a pool. Its path is also its key."""

    path: str
    pool: str
    capacity: int
    format: str = "qcow2"
    backing: str = ""  # the path of its backing file
    mode: str = "644"
    content: Any = None  # the bytes of an uploaded file, or whatever a guest stores

    @property
    def name(self) -> str:
        return PurePosixPath(self.path).name


class Reservation(NamedTuple):
    """A static DHCP host."""

    ip: str
    mac: str = ""
    name: str = ""


@dataclass
class Network:
    """A NAT network."""

    address: str = "192.0.2.1/24"  # of the hypervisor
    dhcp_range: tuple[str, str] | None = ("192.0.2.2", "192.0.2.254")
    reservations: list[Reservation] = field(default_factory=list)
    is_active: bool = True
    autostart: bool = True


@dataclass(kw_only=True)
class Domain:
    """A VM with one interface. A change applies both to the running VM and to its next start."""

    uuid: str
    name: str
    description: str = ""
    type: str = "kvm"
    memory: int = 512  # MiB
    vcpu: int = 1
    disks: dict[str, str] = field(default_factory=dict)  # the path that receives the writes, by target
    seed: str = ""  # the path of its cloud-init CD-ROM
    kernel: str = ""
    initrd: str = ""
    mac: str = ""
    network: str = ""
    bridge: str = ""
    autostart: bool = False
    state: State = "shut off"
    reason: str = "unknown"
    is_persistent: bool = True
    is_connected: bool = True  # False from a stop of its network until its own next start
    has_saved_memory: bool = False
    snapshots: list[str] = field(default_factory=list)
    console_log: str = ""  # its path on the hypervisor
    console: str = ""  # what the guest has printed

    @property
    def is_active(self) -> bool:
        return self.state != "shut off"
