"""Unpacks formats that would need an additional tool on the hosts. They only need gzip and tar."""

import bz2
import lzma
from pathlib import Path

from etcd_cluster.local import memory

DEBIAN = b"!<arch>\n"
DEBIAN_HEADER = 60  # bytes before each part of a package
DEBIAN_DATA = (b"data.tar", b"data.tar.gz", b"data.tar.xz", b"data.tar.bz2")
BZIP2 = b"BZh"
XZ = b"\xfd7zXZ\0"


def unpacked_content(file: Path) -> bytes | None:
    """Unpack a bzip2, xz or Debian file. Return None if the file is to be uploaded as it is.

    Raise ValueError if the file is corrupt. The result is an input of the upload resources, so it
    is not compressed again: compression could produce different bytes on another machine.
    """
    with file.open("rb") as stream:
        start = stream.read(len(DEBIAN))
    if start == DEBIAN:
        data = _data_of_package(file.read_bytes())
        return data and _decompress(data)
    return _decompress(file.read_bytes()) if start.startswith((BZIP2, XZ)) else None


def _decompress(packed: bytes) -> bytes:
    try:
        with memory.limited_memory():
            if packed.startswith(BZIP2):
                return bz2.decompress(packed)
            return lzma.decompress(packed) if packed.startswith(XZ) else packed
    except MemoryError:
        raise ValueError(memory.TOO_MUCH) from None
    except (OSError, lzma.LZMAError) as error:
        raise ValueError(str(error)) from None


def _data_of_package(package: bytes) -> bytes | None:
    """Return the data archive of a Debian package, or None if its compression is unsupported."""
    position = len(DEBIAN)
    while header := package[position : position + DEBIAN_HEADER]:
        position += DEBIAN_HEADER
        digits = header[48:58].strip()
        if not digits.isdigit():
            raise ValueError("the Debian package is damaged")
        size = int(digits)
        if header[:16].rstrip(b"/ ") in DEBIAN_DATA:
            return package[position : position + size]
        position += size + size % 2
    return None
