"""Tiny stand-ins for the files that are uploaded as volumes: qcow2 images and ISO files."""

import json
import struct
from collections.abc import Mapping

from tests.simulated_libvirt.objects import GIB

QCOW2 = b"QFI\xfb"
ISO = b"CD001"  # followed by JSON, because a real ISO file has at least 300 KiB


def qcow2_image(label: str) -> bytes:
    """Return the header of a qcow2 image of 2 GiB. The label follows it, and gives the file its own checksum."""
    return struct.pack(">4sIQIIQ", QCOW2, 3, 0, 0, 16, 2 * GIB).ljust(104, b"\0") + label.encode()


def iso_image(files: Mapping[str, str]) -> bytes:
    return ISO + json.dumps(files).encode()


def iso_files(content: bytes) -> dict[str, str]:
    """Return the texts in the content of a seed volume, by file name."""
    return json.loads(content.removeprefix(ISO))


def probe(content: bytes) -> tuple[str, int]:
    """Return the format and the capacity that libvirt finds in a file."""
    if content.startswith(QCOW2):
        return "qcow2", int.from_bytes(content[24:32])
    return "iso" if content.startswith(ISO) else "raw", len(content)
