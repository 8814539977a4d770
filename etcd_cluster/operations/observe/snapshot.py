"""Reads from a snapshot on a host what etcdutl does not print: its version, its users, and its alarms.

A snapshot is a bbolt database. A few pages of it have all this, so the time does not depend on its size, and no etcd
has to start. The layout is the same from etcd 3.5 to 3.7.
"""

import base64
import struct
from collections import defaultdict
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import NamedTuple

from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.accounts import Accounts, Permission
from etcd_cluster.operations.state.fixes import ByHand, way
from etcd_cluster.operations.state.observed import minor_version

Read = Callable[[int, int], Awaitable[bytes]]  # returns the bytes at this offset, with this length

PAGE = struct.Struct("<QHHI")  # number, kind, elements, further pages
META = struct.Struct(
    "<IIIIQQQQQ"
)  # magic, version, page size, flags, top page, sequence, free list, end, transaction
BRANCH = struct.Struct("<IIQ")  # distance and size of the key, page
LEAF = struct.Struct("<IIII")  # flags, distance and size of the key, size of the value
BUCKET = struct.Struct("<QQ")  # top page, or 0 if the page follows here; sequence
MAGIC = 0xED0CDAED
BRANCH_KIND, LEAF_KIND = 1, 2
LARGEST_PAGE = 1 << 16
MOST_BYTES = 16 << 20  # of one page with those that continue it
CORRUPT = 2  # the number of this alarm
DAMAGED = "the snapshot is damaged: it has no database of etcd."


@dataclass(frozen=True, kw_only=True)
class SnapshotContents:
    """What a restore has to know of a snapshot."""

    minor: str = ""  # the version of etcd that the data need; empty for 3.5
    accounts: Accounts | None = None  # None: authentication is off
    auth_switch: int = (
        0  # the offset of the byte that is 1 if authentication is on, and 0 otherwise
    )
    corrupt: bool = False  # the cluster had the alarm CORRUPT


class Value(NamedTuple):
    """A value in the database."""

    offset: int  # in the file
    data: bytes


async def read_on_host(name: str, file: str, hosts: Hosts) -> SnapshotContents:
    """The contents of this file on the host of the member; OperationError if it is no snapshot."""

    async def read(offset: int, length: int) -> bytes:
        script = Script("read_bytes", {"FILE": file, "OFFSET": str(offset), "LENGTH": str(length)})
        return base64.b64decode(await hosts.run(name, script))

    return await read_contents(read)


async def read_contents(read: Read) -> SnapshotContents:
    """The contents of the snapshot; OperationError if it is none."""
    try:
        return await _Database(read).read_contents()
    except (struct.error, ValueError, IndexError, KeyError):
        raise OperationError(
            DAMAGED, way(ByHand(task="choose_source", words="choose another backup"))
        ) from None


class _Database:
    def __init__(self, read: Read) -> None:
        self._read = read
        self._page_size = 0
        self._visited: set[int] = set()
        self._buckets: dict[bytes, Value] = {}

    async def read_contents(self) -> SnapshotContents:
        self._buckets = await self._read_tree(await self._read_meta())
        version = (await self._read_bucket(b"meta")).get(b"storageVersion")
        switch = (await self._read_bucket(b"auth")).get(b"authEnabled")
        enabled = switch is not None and switch.data == b"\x01"
        alarms = [_fields(alarm) for alarm in await self._read_bucket(b"alarm")]
        return SnapshotContents(
            minor=minor_version(version.data.decode()) if version else "",
            accounts=await self._read_accounts() if enabled else None,
            auth_switch=switch.offset if switch and enabled else 0,
            corrupt=any(alarm.numbers[2] == CORRUPT for alarm in alarms),
        )

    async def _read_accounts(self) -> Accounts:
        users = await self._read_bucket(b"authUsers")
        roles = await self._read_bucket(b"authRoles")
        return Accounts(
            users={_text(name): _roles(user.data) for name, user in users.items()},
            roles={_text(name): _permissions(role.data) for name, role in roles.items()},
        )

    async def _read_meta(self) -> int:
        """The top page. The database has two heads, and the one of the later transaction is the current one."""
        start = await self._read(0, LARGEST_PAGE + PAGE.size + META.size)
        first = META.unpack_from(start, PAGE.size)
        if first[0] != MAGIC:
            raise ValueError(first)
        self._page_size = first[2]
        second = META.unpack_from(start, self._page_size + PAGE.size)
        return int(max(first, second, key=lambda head: head[-1])[4])

    async def _read_bucket(self, name: bytes) -> dict[bytes, Value]:
        if name not in self._buckets:
            return {}
        offset, data = self._buckets[name]
        top, _ = BUCKET.unpack_from(data)
        return (
            await self._read_tree(top)
            if top
            else _values(data[BUCKET.size :], offset + BUCKET.size)
        )

    async def _read_tree(self, number: int) -> dict[bytes, Value]:
        page = await self._read_page(number)
        _, kind, count, _ = PAGE.unpack_from(page)
        if kind != BRANCH_KIND:
            return _values(page, number * self._page_size)
        values: dict[bytes, Value] = {}
        for index in range(count):
            *_, child = BRANCH.unpack_from(page, PAGE.size + index * BRANCH.size)
            values |= await self._read_tree(child)
        return values

    async def _read_page(self, number: int) -> bytes:
        if number in self._visited:  # a damaged tree can have a circle
            raise ValueError(number)
        self._visited.add(number)
        page = await self._read(number * self._page_size, self._page_size)
        own_number, _, _, further = PAGE.unpack_from(page)
        length = (further + 1) * self._page_size
        if own_number != number or length > MOST_BYTES:
            raise ValueError(number)
        return await self._read(number * self._page_size, length) if further else page


def _values(page: bytes, offset: int) -> dict[bytes, Value]:
    """The keys and values of a leaf page, which is at this offset of the file."""
    _, kind, count, _ = PAGE.unpack_from(page)
    if kind != LEAF_KIND:
        raise ValueError(kind)
    values = {}
    for index in range(count):
        element = PAGE.size + index * LEAF.size
        _, distance, key_size, value_size = LEAF.unpack_from(page, element)
        key_start = element + distance
        value_start = key_start + key_size
        values[page[key_start:value_start]] = Value(
            offset + value_start, page[value_start : value_start + value_size]
        )
    return values


def _roles(user: bytes) -> tuple[str, ...]:
    return tuple(map(_text, _fields(user).parts[3]))


def _permissions(role: bytes) -> tuple[Permission, ...]:
    granted = map(_fields, _fields(role).parts[2])
    return tuple(
        Permission(kind=one.numbers[1], key=_text(b"".join(one.parts[2]))) for one in granted
    )


def _text(data: bytes) -> str:
    return data.decode(errors="replace")


class _Fields(NamedTuple):
    """A message of protobuf, by the numbers of its fields."""

    numbers: defaultdict[int, int]
    parts: defaultdict[int, list[bytes]]


def _fields(message: bytes) -> _Fields:
    """The messages that are read here have only numbers, and parts with a length."""
    fields = _Fields(defaultdict(int), defaultdict(list))
    position = 0
    while position < len(message):
        tag, position = _number(message, position)
        number, position = _number(message, position)
        if tag & 7:
            fields.parts[tag >> 3].append(message[position : position + number])
            position += number
        else:
            fields.numbers[tag >> 3] = number
    return fields


def _number(message: bytes, position: int) -> tuple[int, int]:
    """The number at this position, with 7 bits in each byte, and the position after it."""
    number = shift = 0
    while True:
        byte = message[position]
        position += 1
        number |= (byte & 0x7F) << shift
        shift += 7
        if not byte & 0x80:
            return number, position
