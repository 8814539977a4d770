"""Finds out which keys fill the database.

Reads few keys at a time, because etcd keeps a whole answer in memory.
"""

from base64 import b64decode
from collections import defaultdict
from dataclasses import dataclass

from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.keys import key_prefix, printable_key

PAGE = 250  # keys of one request
ENOUGH = 5000  # keys of one prefix that are read. The others are only counted
SECONDS = 60.0


@dataclass
class Share:
    """The number and size of the etcd keys that share one prefix."""

    read: int = 0
    read_bytes: int = 0  # of keys and current values
    skipped: int = 0

    @property
    def keys(self) -> int:
        """The number of etcd keys with this prefix, including those that were only counted."""
        return self.read + self.skipped

    @property
    def size(self) -> int:
        """The bytes of this prefix's keys and values, extrapolated if not all keys were read."""
        return self.read_bytes * self.keys // self.read


@dataclass(frozen=True)
class Usage:
    """The space that keys use in a database."""

    shares: dict[str, Share]  # by prefix, the largest first
    unread: int  # keys that belong to no share


async def read_usage(name: str, endpoint: str, hosts: Hosts) -> Usage:
    """Measure the member's keys by prefix. May raise UnreachableError or ScriptError."""
    shares: defaultdict[bytes, Share] = defaultdict(Share)
    deadline = hosts.clock() + SECONDS
    page, unread = await _read_page(b"", name, endpoint, hosts)
    while page:
        for key, value_length in page.items():
            share = shares[key_prefix(key)]
            share.read += 1
            share.read_bytes += len(key) + value_length
        if not unread or hosts.clock() > deadline:
            break
        last_key = max(page)
        prefix = key_prefix(last_key)
        if prefix and shares[prefix].read >= ENOUGH:
            unread_before = unread
            after_prefix = prefix[:-1] + b"0"  # "0" is the next character after "/"
            page, unread = await _read_page(after_prefix, name, endpoint, hosts)
            shares[prefix].skipped += max(0, unread_before - unread - len(page))
        else:
            page, unread = await _read_page(last_key + b"\0", name, endpoint, hosts)
    largest_first = sorted(shares.items(), key=lambda item: -item[1].size)
    return Usage({printable_key(prefix): share for prefix, share in largest_first}, unread)


async def _read_page(
    first_key: bytes, name: str, endpoint: str, hosts: Hosts
) -> tuple[dict[bytes, int], int]:
    """Return a page of keys from `first_key` with their value lengths, and how many keys follow."""
    start = first_key.partition(b"\0")[0]  # an argument cannot have a zero byte
    escaped = "".join(f"\\x{byte:02x}" for byte in start)
    script = Script("key_sizes", {"ENDPOINT": endpoint, "FROM": escaped, "LIMIT": str(PAGE)})
    *lines, count = (await hosts.run(name, script)).splitlines()
    lengths = {b64decode(key): int(length) for key, length in map(str.split, lines)}
    page = {key: length for key, length in lengths.items() if key >= first_key}
    return page, int(count) - len(lines)
