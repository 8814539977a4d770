"""Recognizes the kind of an image, and checks that new VMs can start from it. Pure.

The qcow2 header is described in docs/interop/qcow2 of QEMU.
"""

import re
import struct
from collections.abc import Iterator
from typing import NamedTuple

from etcd_cluster.advice.actions import SetKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.text_layout import paragraphs, with_commands, with_period
from etcd_cluster.common.units import GIB
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.preflight.finding import Finding, error, warning

HEADER_SIZE = 0x8006  # up to the signature of an ISO file
QCOW2_HEADER = struct.Struct(">4xIQ8xQI36xQ")
EXTERNAL_DATA = 1 << 2
CONVERT = with_commands("convert it on this machine", "qemu-img convert -O qcow2 IMAGE image.qcow2")
CLOUD_IMAGE = "choose the generic cloud image of your distribution for x86-64"


class ImageKind(NamedTuple):
    """An image file format, and how to convert it to a qcow2 image that VMs can share."""

    description: str
    fix: str = ""


QCOW2 = ImageKind("a qcow2 image")
OTHER_DISK = ImageKind("not a qcow2 image", CONVERT)  # raw, VMDK, VHD
ARCHIVE = ImageKind(
    "an archive or a compressed file", f"unpack it. If the result is not qcow2, {CONVERT}"
)
SIGNATURES = {  # by their offset
    (0, b"\xfd7zXZ\0"): ARCHIVE,
    (0, b"\x1f\x8b"): ARCHIVE,
    (0, b"\x28\xb5\x2f\xfd"): ARCHIVE,
    (0, b"BZh"): ARCHIVE,
    (0, b"PK\x03\x04"): ARCHIVE,
    (257, b"ustar"): ARCHIVE,
    (0x8001, b"CD001"): ImageKind("an ISO file", CLOUD_IMAGE),
}
NAMES = {  # the parts of names by which distributions mark images that cannot work
    "arm64|aarch64|ppc64(el|le)|s390x|riscv64": "is for another architecture",
    "nocloud-amd64": "has no cloud-init",  # Debian's. Alpine's nocloud has it
    "uefi-uki": "boots only with UEFI",
}


class ImageFacts(NamedTuple):
    """What is known locally about the VM image."""

    size: int = 0  # bytes; 0 before its download
    kind: ImageKind = QCOW2
    root_disk: int = 0  # GiB that a root volume needs at least
    is_from_debian: bool = False  # so it has no nftables
    shows_nftables: bool = False  # a compressed image may contain it even if False


def parse_header(header: bytes, size: int) -> ImageFacts:
    """Return the format and required disk size of a VM image, from its header and file size."""
    if not header.startswith(b"QFI\xfb"):
        kinds = (kind for (at, start), kind in SIGNATURES.items() if header.startswith(start, at))
        return ImageFacts(size, next(kinds, OTHER_DISK), -(-size // GIB))
    padded = header.ljust(QCOW2_HEADER.size, b"\0")
    version, backing_file, virtual_size, encryption, features = QCOW2_HEADER.unpack_from(padded)
    kind = QCOW2
    if encryption:
        kind = ImageKind("encrypted", "write a copy without encryption with 'qemu-img convert'")
    elif backing_file or (version > 2 and features & EXTERNAL_DATA):
        kind = ImageKind("an image that needs another file", CONVERT)
    return ImageFacts(size, kind, -(-virtual_size // GIB))


def check_image(spec: ClusterSpec, image: ImageFacts) -> Iterator[Finding]:
    """Yield findings if the VM image has the wrong format, is too large, or may not boot."""
    if image.kind != QCOW2:
        fix = paragraphs([with_period(image.kind.fix), "Then set image.source and image.sha256"])
        yield error("image", f"the image is {image.kind.description}", fix)
    if image.root_disk > spec.machine.root_disk:
        found = f"the image needs a disk of {image.root_disk} GiB, not {spec.machine.root_disk} GiB"
        larger = SetKey(key=("machine", "root_disk"), value=f"{image.root_disk}GiB")
        yield error("image", found, str(fix_option(larger)))
    name = spec.vm_image.source.partition("?")[0].rpartition("/")[2]
    for pattern, problem in NAMES.items():
        if re.search(pattern, name, re.IGNORECASE):
            yield warning("image", f"by its name, the image {problem}", CLOUD_IMAGE)
