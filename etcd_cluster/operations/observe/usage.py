"""Finds out which keys fill the database. Reads few keys at a time, because etcd keeps a whole answer in memory."""

from base64 import b64decode
from collections import defaultdict
from dataclasses import dataclass

from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script

PAGE = 250  # keys of one request
ENOUGH = 5000  # keys of one prefix that are read. The others are only counted
SECONDS = 60.0


@dataclass
class Share:
    """The keys with one prefix."""

    read: int = 0
    read_bytes: int = 0  # of keys and current values
    skipped: int = 0

    @property
    def keys(self) -> int:
        """The number of all its keys."""
        return self.read + self.skipped

    @property
    def size(self) -> int:
        """Bytes; an estimate if keys were skipped."""
        return self.read_bytes * self.keys // self.read


@dataclass(frozen=True)
class Usage:
    """The keys of a database."""

    shares: dict[str, Share]  # by prefix, the largest first
    unread: int  # keys that belong to no share


def key_prefix(key: bytes) -> bytes:
    """The first two folders of the key. For custom resources of Kubernetes three: the second one is their group."""
    folders = key.split(b"/")[:-1]
    custom = key.startswith(b"/registry/") and b"." in b"".join(folders[2:3])
    return b"".join(folder + b"/" for folder in folders[: 2 + key.startswith(b"/") + custom])


async def read_usage(name: str, endpoint: str, hosts: Hosts) -> Usage:
    """The keys that this member has; raises UnreachableError or ScriptError."""
    shares: defaultdict[bytes, Share] = defaultdict(Share)
    until = hosts.clock() + SECONDS
    page, left = await _page(b"", name, endpoint, hosts)
    while page:
        for key, value in page.items():
            shares[key_prefix(key)].read += 1
            shares[key_prefix(key)].read_bytes += len(key) + value
        if not left or hosts.clock() > until:
            break
        before, last = left, max(page)
        skip = key_prefix(last) and shares[key_prefix(last)].read >= ENOUGH
        # "0" is the next character after "/".
        page, left = await _page(
            key_prefix(last)[:-1] + b"0" if skip else last + b"\0", name, endpoint, hosts
        )
        shares[key_prefix(last)].skipped += max(0, before - left - len(page)) if skip else 0
    largest = sorted(shares.items(), key=lambda one: -one[1].size)
    return Usage({_printable(start): share for start, share in largest}, left)


async def _page(
    first: bytes, name: str, endpoint: str, hosts: Hosts
) -> tuple[dict[bytes, int], int]:
    """The next keys from `first` on, with the lengths of their values, and how many keys follow them."""
    start = "".join(
        f"\\x{byte:02x}" for byte in first.partition(b"\0")[0]
    )  # an argument cannot have a zero byte
    script = Script("key_sizes", {"ENDPOINT": endpoint, "FROM": start, "LIMIT": str(PAGE)})
    *lines, count = (await hosts.run(name, script)).splitlines()
    found = {b64decode(key): int(length) for key, length in map(str.split, lines)}
    return {key: length for key, length in found.items() if key >= first}, int(count) - len(lines)


def _printable(key: bytes) -> str:
    """Keys can have any bytes, also commands for a terminal."""
    return "".join(
        one if one.isprintable() else repr(one)[1:-1]
        for one in key.decode(errors="backslashreplace")
    )
