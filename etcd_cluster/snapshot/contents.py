"""Reads the version, the users, the alarms and the leases of a snapshot on a host.

etcdutl cannot do this job (3.5.37, 3.6.18, 3.7.5):
- None of its commands prints users, roles, alarms, or whether authentication is on, and none turns
  authentication off. `snapshot status` prints hash, revision, number of keys and size.
- It prints the version only since 3.6. But a host with 3.5 must recognise later data too, and the
  version decides which release, and so which etcdutl, restores the snapshot.
- `snapshot status` reads every key and value. All that is needed here is on a few pages, so the
  time does not depend on the size of the snapshot.

etcdctl prints users and alarms, but only those of a running etcd, and users only to its root.
The restore itself is done by `etcdutl snapshot restore`.
"""

import base64
import struct
from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import NamedTuple

from etcd_cluster.advice.actions import ByHand
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.protobuf import parse_varint
from etcd_cluster.etcd.versions import minor_version
from etcd_cluster.snapshot.bbolt import (
    BRANCH,
    BRANCH_KIND,
    BUCKET,
    LEAF,
    LEAF_KIND,
    MAGIC,
    META,
    PAGE,
    Meta,
    current_meta,
    element_offsets,
)
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.accounts import Accounts, Permission

AsyncRead = Callable[[int, int], Awaitable[bytes]]  # the bytes at this offset, with this length

LARGEST_PAGE = 1 << 16
MOST_BYTES = 16 << 20  # of one page including its overflow pages
BLOCK = 128 << 10  # bytes that are read from a host at once
CORRUPT = 2  # the number of this alarm
DAMAGED = "the snapshot is damaged: it has no database of etcd."

# The numbers of fields in etcd's protobuf messages AlarmMember, Lease, User, Role and Permission.
ALARM_TYPE = 2
LEASE_ID = 1
LEASE_SECONDS = 2
USER_ROLES = 3
ROLE_PERMISSIONS = 2
PERMISSION_TYPE = 1
PERMISSION_KEY = 2


@dataclass(frozen=True, kw_only=True)
class SnapshotContents:
    """What a restore needs to know about a snapshot."""

    minor: str = ""  # the etcd minor version that the data needs; empty for 3.5
    accounts: Accounts | None = None  # None: authentication is off
    auth_switch: int = 0  # the offset of the byte that is 1 if authentication is on; otherwise 0
    corrupt: bool = False  # the cluster had the alarm CORRUPT
    size: int = 0  # bytes of the database with its free pages, which etcd compares with the quota


class _StoredValue(NamedTuple):
    offset: int  # in the file
    data: bytes


async def read_on_host(name: str, file: str, hosts: Hosts) -> SnapshotContents:
    """Return the version, users, alarm state and size of the snapshot `file` on the host `name`."""
    return await read_contents(file_reader(name, file, hosts))


def file_reader(name: str, file: str, hosts: Hosts) -> AsyncRead:
    """Return a function that reads byte ranges of an unchanging file on the member's host.

    Each read on the host runs a script, and 30,000 leases fill hundreds of pages. So the function
    reads and keeps whole blocks.
    """
    blocks: dict[int, bytes] = {}

    async def read_range(offset: int, length: int) -> bytes:
        script = Script("read_bytes", {"FILE": file, "OFFSET": str(offset), "LENGTH": str(length)})
        return base64.b64decode(await hosts.run(name, script))

    async def read(offset: int, length: int) -> bytes:
        block, start = divmod(offset, BLOCK)
        if start + length > BLOCK:
            return await read_range(offset, length)
        if block not in blocks:
            blocks[block] = await read_range(block * BLOCK, BLOCK)
        return blocks[block][start : start + length]

    return read


async def read_contents(read: AsyncRead) -> SnapshotContents:
    """Return a snapshot's version, users, alarm state and size. Raise OperationError if damaged."""
    with _damage_as_error():
        return await _Database(read).read_contents()


async def read_leases(read: AsyncRead) -> dict[int, int]:
    """Return the granted TTL in seconds of each lease in the snapshot, by lease ID."""
    with _damage_as_error():
        return await _Database(read).read_leases()


@contextmanager
def _damage_as_error() -> Iterator[None]:
    try:
        yield
    except struct.error, ValueError, IndexError, KeyError:
        fix = fix_option(ByHand(task="choose_source", text="choose another backup"))
        raise OperationError(DAMAGED, fix) from None


class _Database:
    def __init__(self, read: AsyncRead) -> None:
        self._read = read
        self._page_size = 0
        self._visited: set[int] = set()
        self._buckets: dict[bytes, _StoredValue] = {}

    async def read_contents(self) -> SnapshotContents:
        meta = await self._read_meta()
        self._buckets = await self._read_tree(meta.top_page)
        version = (await self._read_bucket(b"meta")).get(b"storageVersion")
        switch = (await self._read_bucket(b"auth")).get(b"authEnabled")
        alarms = [_parse_message(alarm) for alarm in await self._read_bucket(b"alarm")]
        corrupt = any(alarm.numbers[ALARM_TYPE] == CORRUPT for alarm in alarms)
        data_minor = minor_version(version.data.decode()) if version else ""
        size = meta.page_count * meta.page_size
        contents = SnapshotContents(minor=data_minor, corrupt=corrupt, size=size)
        if switch is None or switch.data != b"\x01":
            return contents
        accounts = await self._read_accounts()
        return replace(contents, accounts=accounts, auth_switch=switch.offset)

    async def read_leases(self) -> dict[int, int]:
        meta = await self._read_meta()
        self._buckets = await self._read_tree(meta.top_page)
        stored = await self._read_bucket(b"lease")
        leases = [_parse_message(lease.data).numbers for lease in stored.values()]
        return {lease[LEASE_ID]: lease[LEASE_SECONDS] for lease in leases}

    async def _read_accounts(self) -> Accounts:
        stored_users = await self._read_bucket(b"authUsers")
        stored_roles = await self._read_bucket(b"authRoles")
        users = {_text(name): _user_roles(user.data) for name, user in stored_users.items()}
        roles = {_text(name): _role_permissions(role.data) for name, role in stored_roles.items()}
        return Accounts(users=users, roles=roles)

    async def _read_meta(self) -> Meta:
        start = await self._read(0, LARGEST_PAGE + PAGE.size + META.size)
        first = Meta(*META.unpack_from(start, PAGE.size))
        if first.magic != MAGIC:
            raise ValueError(first)
        self._page_size = first.page_size
        second = Meta(*META.unpack_from(start, self._page_size + PAGE.size))
        return current_meta(first, second)

    async def _read_bucket(self, name: bytes) -> dict[bytes, _StoredValue]:
        if name not in self._buckets:
            return {}
        offset, data = self._buckets[name]
        top_page, _ = BUCKET.unpack_from(data)
        if top_page:
            return await self._read_tree(top_page)
        return _leaf_values(data[BUCKET.size :], offset + BUCKET.size)

    async def _read_tree(self, number: int) -> dict[bytes, _StoredValue]:
        page = await self._read_page(number)
        _, kind, count, _ = PAGE.unpack_from(page)
        if kind != BRANCH_KIND:
            return _leaf_values(page, number * self._page_size)
        values: dict[bytes, _StoredValue] = {}
        for element in element_offsets(count, BRANCH):
            _, _, child = BRANCH.unpack_from(page, element)
            values |= await self._read_tree(child)
        return values

    async def _read_page(self, number: int) -> bytes:
        if number in self._visited:  # a damaged tree can contain a cycle
            raise ValueError(number)
        self._visited.add(number)
        offset = number * self._page_size
        page = await self._read(offset, self._page_size)
        own_number, _, _, further = PAGE.unpack_from(page)
        length = (further + 1) * self._page_size
        if own_number != number or length > MOST_BYTES:
            raise ValueError(number)
        if further:
            return await self._read(offset, length)
        return page


def _leaf_values(page: bytes, offset: int) -> dict[bytes, _StoredValue]:
    """Return the keys and values of a leaf page that starts at `offset` in the file."""
    _, kind, count, _ = PAGE.unpack_from(page)
    if kind != LEAF_KIND:
        raise ValueError(kind)
    values = {}
    for element in element_offsets(count, LEAF):
        _, distance, key_size, value_size = LEAF.unpack_from(page, element)
        key_start = element + distance
        value_start = key_start + key_size
        key = page[key_start:value_start]
        value = page[value_start : value_start + value_size]
        values[key] = _StoredValue(offset + value_start, value)
    return values


def _user_roles(user: bytes) -> tuple[str, ...]:
    return tuple(map(_text, _parse_message(user).parts[USER_ROLES]))


def _role_permissions(role: bytes) -> tuple[Permission, ...]:
    return tuple(map(_parse_permission, _parse_message(role).parts[ROLE_PERMISSIONS]))


def _parse_permission(data: bytes) -> Permission:
    message = _parse_message(data)
    key = b"".join(message.parts[PERMISSION_KEY])
    return Permission(kind=message.numbers[PERMISSION_TYPE], key=_text(key))


def _text(data: bytes) -> str:
    return data.decode(errors="replace")


class _Message(NamedTuple):
    """A decoded protobuf message, keyed by field number."""

    numbers: defaultdict[int, int]
    parts: defaultdict[int, list[bytes]]


def _parse_message(data: bytes) -> _Message:
    """Decode a protobuf message that has only varint and length-delimited fields."""
    message = _Message(defaultdict(int), defaultdict(list))
    position = 0
    while position < len(data):
        tag, position = parse_varint(data, position)
        number, position = parse_varint(data, position)
        field, wire_type = divmod(tag, 8)
        if wire_type:  # the number is the length of the part that follows
            message.parts[field].append(data[position : position + number])
            position += number
        else:
            message.numbers[field] = number
    return message
