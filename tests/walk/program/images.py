"""The hypervisors and images that the VMs of a walk can have."""

from hashlib import sha256
from pathlib import Path
from typing import Any

from tests.simulated_libvirt.files import qcow2_image
from tests.simulated_libvirt.hypervisor import Hypervisor
from tests.simulated_libvirt.objects import Network
from tests.walk.configuration import Hardware

MEMORY_UNIT = 8192  # MiB
GATEWAY = "192.0.2.254"


def uri_of(hypervisor: int) -> str:
    return f"qemu+ssh://root@hv{hypervisor}.example.org/system"


def new_hypervisors() -> dict[str, Hypervisor]:
    """Return the hypervisors 1 and 2. Any other number is a typing error."""
    networks = [Network(f"{GATEWAY}/24", ("192.0.2.1", "192.0.2.199")) for _ in range(2)]
    return {uri_of(number): Hypervisor(networks={"default": one}) for number, one in enumerate(networks, 1)}


def vm_keys(hardware: Hardware, *, protect_data: bool) -> dict[str, Any]:
    network = {"network": "default", "subnet": "192.0.2.0/24", "gateway": GATEWAY, "nameservers": [GATEWAY]}
    return {
        "hypervisors": {"h": {"uri": uri_of(hardware.hypervisor), **network}},
        "image": {"source": str(_file(hardware)), "sha256": sha256(qcow2_image(str(hardware.image))).hexdigest()},
        "machine": {
            "memory": f"{hardware.memory * MEMORY_UNIT}MiB",
            "data_disk": "50GiB",
            "protect_data": protect_data,
        },
    }


def write_image(hardware: Hardware) -> None:
    if not _file(hardware).exists():
        _file(hardware).write_bytes(qcow2_image(str(hardware.image)))


def _file(hardware: Hardware) -> Path:
    return Path(f"image-{hardware.image}.qcow2")
