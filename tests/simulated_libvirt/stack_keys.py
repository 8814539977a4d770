"""The configuration keys of a stack that fit the default `Hypervisor`."""

from hashlib import sha256
from pathlib import Path
from typing import Any

from tests.simulated_libvirt.files import qcow2_image

URI = "qemu:///system"


def image_key(folder: Path, label: str = "first") -> dict[str, str]:
    """Write an image into the folder, and return the key `image` for it. Each label gives another image."""
    path, content = folder / f"{label}.qcow2", qcow2_image(label)
    path.write_bytes(content)
    return {"source": str(path), "sha256": sha256(content).hexdigest()}


def stack_keys(folder: Path, uri: str = URI) -> dict[str, Any]:
    """Return the keys `hypervisors`, with the entry `hv`, and `image`, whose file is written into the folder."""
    network = {"network": "default", "subnet": "192.0.2.0/24", "gateway": "192.0.2.1", "nameservers": ["192.0.2.1"]}
    return {"hypervisors": {"hv": {"uri": uri, **network}}, "image": image_key(folder)}
