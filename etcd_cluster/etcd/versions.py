"""Releases of etcd: which are supported, and which lack important fixes."""

import re
from dataclasses import dataclass
from typing import Self


@dataclass(frozen=True, order=True)
class Version:
    """A release such as 3.6.16, ordered as releases are."""

    major: int
    minor_number: int
    patch: int

    @classmethod
    def parse(cls, text: str) -> Self:
        """The version from text such as `3.6.16`; ValueError for other text."""
        match = re.fullmatch(r"(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)", text)
        if match is None:
            raise ValueError(f"{text!r} is not a release such as 3.6.16")
        return cls(int(match[1]), int(match[2]), int(match[3]))

    @property
    def minor(self) -> str:
        """The minor version that it belongs to, such as `3.6`."""
        return f"{self.major}.{self.minor_number}"

    def __str__(self) -> str:
        """The version as it is written."""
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
# check the right for one key, and then read all keys from that one on. 3.7 decodes requests with
# another library, which drops the empty field.
EXACT_RANGES = {
    "3.5": Version(3, 5, 37),
    "3.6": Version(3, 6, 18),
    "3.7": FLOORS["3.7"],
}
# 3.4 has had no fixes since 2026-06-01, older ones for longer.
LAST_END_OF_LIFE = Version(3, 4, 0)


def minor_version(version: str) -> str:
    """The minor version, such as 3.6 for 3.6.16; empty if the version is empty."""
    return ".".join(version.split(".")[:2])


def version_numbers(version: str) -> list[int]:
    """The key by which versions are compared, also minor ones. An empty one comes first."""
    return [int(number) for number in re.findall(r"\d+", version)]


def is_end_of_life(version: Version) -> bool:
    """Whether its minor version gets no more fixes."""
    return Version(version.major, version.minor_number, 0) <= LAST_END_OF_LIFE


def is_known(version: Version) -> bool:
    """Whether this program supports its minor version."""
    return version.minor in FLOORS


def is_below_floor(version: Version) -> bool:
    """Whether it lacks a security fix; KeyError for a minor version that is not supported."""
    return version < FLOORS[version.minor]


def known_fault(version: Version) -> str:
    """A warning if a later patch repairs a loss of data; otherwise empty.

    Raises KeyError for a minor version that is not supported.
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
    """A warning if a later patch closes a way around the rights of users; otherwise empty."""
    repaired = EXACT_RANGES[version.minor]
    if version >= repaired:
        return ""
    return (
        f"etcd {version} lets a client read keys outside of its prefixes, "
        "also with `authentication: true`. "
        f"Change release to {repaired} or a later release of {version.minor}"
    )
