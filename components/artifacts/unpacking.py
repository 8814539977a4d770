"""Removes the packings for which a host would need a further program. gzip and tar need none."""

import bz2
import lzma
from pathlib import Path

DEBIAN = b"!<arch>\n"
DEBIAN_HEADER = 60  # bytes before each part of a package
DEBIAN_DATA = (b"data.tar", b"data.tar.gz", b"data.tar.xz", b"data.tar.bz2")
BZIP2 = b"BZh"
XZ = b"\xfd7zXZ\0"


def unpacked_content(file: Path) -> bytes | None:
    """The program or tar archive in this file; None if hosts get the file as it is.

    ValueError if it is damaged. The result is an input of uploads, so it is not compressed again:
    another machine could get other bytes.
    """
    with file.open("rb") as stream:
        start = stream.read(len(DEBIAN))
    if start == DEBIAN:
        data = _data_of_package(file.read_bytes())
        return data and _decompress(data)
    return _decompress(file.read_bytes()) if start.startswith((BZIP2, XZ)) else None


def _decompress(packed: bytes) -> bytes:
    try:
        if packed.startswith(BZIP2):
            return bz2.decompress(packed)
        return lzma.decompress(packed) if packed.startswith(XZ) else packed
    except (OSError, lzma.LZMAError) as error:
        raise ValueError(str(error)) from None


def _data_of_package(package: bytes) -> bytes | None:
    """None if Python cannot read its compression, such as zstd."""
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
