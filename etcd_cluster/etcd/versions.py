"""etcd versions: which are supported, and which lack important fixes."""

import re
from dataclasses import dataclass
from typing import Self


@dataclass(frozen=True, order=True)
class Version:
    """An etcd version such as 3.6.16. Versions compare numerically."""

    major: int
    minor_number: int
    patch: int

    @classmethod
    def parse(cls, text: str) -> Self:
        """Parse a version such as `3.6.16`, or raise ValueError."""
        match = re.fullmatch(r"(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)", text)
        if match is None:
            raise ValueError(f"{text!r} is not a release such as 3.6.16")
        return cls(int(match[1]), int(match[2]), int(match[3]))

    @property
    def minor(self) -> str:
        """The minor version, such as `3.6`."""
        return f"{self.major}.{self.minor_number}"

    def __str__(self) -> str:
        """Return the version in the form `3.6.16`."""
        return f"{self.minor}.{self.patch}"


# The first patch of each minor with the fix of GHSA-6vch-q96h-7gc3:
# TLS handshakes without a deadline.
FLOORS = {
    "3.5": Version(3, 5, 33),
    "3.6": Version(3, 6, 14),
    "3.7": Version(3, 7, 1),
}
MINORS = tuple(FLOORS)
# The first patch of each minor that syncs the directory of its database after a
# defragmentation (backend.go).
DURABLE_DEFRAGMENTATION = {
    "3.5": Version(3, 5, 37),
    "3.6": Version(3, 6, 18),
    "3.7": Version(3, 7, 5),
}
# The first patch of each minor that takes an empty range_end as one key (mkGteRange). Earlier ones
# check the permission for one key, then read all keys from there on. 3.7 decodes requests with
# another library, which drops the empty field.
EXACT_RANGES = {
    "3.5": Version(3, 5, 37),
    "3.6": Version(3, 6, 18),
    "3.7": FLOORS["3.7"],
}
# 3.4 has had no fixes since 2026-06-01, older ones for longer.
LAST_END_OF_LIFE = Version(3, 4, 0)


def minor_version(version: str) -> str:
    """Return the minor version, such as 3.6 for 3.6.16. An empty string stays empty."""
    return ".".join(version.split(".")[:2])


def version_numbers(version: str) -> list[int]:
    """Return a sort key for a full or minor version. An empty string sorts first."""
    return [int(number) for number in re.findall(r"\d+", version)]


def is_end_of_life(version: Version) -> bool:
    """Return whether the minor version no longer receives fixes."""
    return Version(version.major, version.minor_number, 0) <= LAST_END_OF_LIFE


def is_known(version: Version) -> bool:
    """Return whether this program supports the minor version."""
    return version.minor in FLOORS


def is_below_floor(version: Version) -> bool:
    """Return whether the version predates its minor's security fix (KeyError if unsupported)."""
    return version < FLOORS[version.minor]


def known_fault(version: Version) -> str:
    """Return a warning if this etcd version has a known data loss bug, or an empty string.

    Raise KeyError for an unsupported minor version.
    """
    repaired = DURABLE_DEFRAGMENTATION[version.minor]
    if version >= repaired:
        return ""
    return (
        f"etcd {version} can lose writes if its host crashes after 'etcdctl defrag'. "
        "The defragmentation of this program is not affected. "
        f"Change release to {repaired} or a later release of {version.minor}"
    )


def authentication_fault(version: Version) -> str:
    """Return a warning if this etcd version lets clients read outside their prefixes, or ""."""
    repaired = EXACT_RANGES[version.minor]
    if version >= repaired:
        return ""
    return (
        f"etcd {version} lets a client read keys outside of its prefixes. "
        f"Change release to {repaired} or a later release of {version.minor}"
    )
