"""Locates and reads the VM image on this machine."""

import mmap
from contextlib import suppress
from pathlib import Path

from etcd_cluster.config.spec import ImageSpec
from etcd_cluster.hypervisors.image_checks import HEADER_SIZE, ImageFacts, parse_header

DOWNLOADS = Path(".cache/downloads")
DEBIAN = "https://cloud.debian.org/images/cloud/"
NFTABLES = b"libnftables.so"


def is_url(source: str) -> bool:
    """Return whether the image source is a URL rather than a local path."""
    return source.startswith(("https://", "http://"))


def local_path(source: str, sha256: str) -> Path:
    """Return the VM image's path on this machine: `source`, or for a URL its download path."""
    return DOWNLOADS / sha256 if is_url(source) else Path(source)


def read_image(image: ImageSpec, *, searches: bool) -> ImageFacts:
    """Return the VM image's facts, or defaults if unreadable. `searches` scans it for nftables."""
    is_from_debian = image.source.startswith(DEBIAN)
    with (
        suppress(OSError, ValueError),
        local_path(image.source, image.checksum).open("rb") as file,
        mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as content,
    ):
        shows_nftables = searches and not is_from_debian and content.find(NFTABLES) >= 0
        facts = parse_header(content[:HEADER_SIZE], len(content))
        return facts._replace(is_from_debian=is_from_debian, shows_nftables=shows_nftables)
    return ImageFacts(is_from_debian=is_from_debian)
