"""Checks all pages of a database of etcd that has no checksum. Pure.

A page has no checksum either. So this finds a file that was cut, overwritten in part, or copied while etcd changed its
tree, but not a changed byte inside a value.
"""

import struct
from collections.abc import Callable
from itertools import pairwise
from typing import NamedTuple

from etcd_cluster.operations.observe.snapshot import (
    BRANCH,
    BRANCH_KIND,
    BUCKET,
    LEAF,
    LEAF_KIND,
    MAGIC,
    META,
    PAGE,
)

Read = Callable[[int, int], bytes]  # returns the bytes at this offset, with this length

HEAD_SUM = struct.Struct("<Q")  # follows META: its hash, FNV-1a
FNV_START, FNV_PRIME = 0xCBF29CE484222325, 0x100000001B3
IS_BUCKET = 1  # a flag of an element
BUCKETS_OF_ETCD = {b"key", b"meta"}


class DamagedError(ValueError):
    """The text names the first damage."""


class _Place(NamedTuple):
    """A page that its parent names, and the keys that it may have."""

    number: int
    lowest: bytes = b""
    below: bytes | None = None
    has_buckets: bool = False  # it belongs to the top of the database


def is_database(start: bytes) -> bool:
    """Whether a file that begins with these bytes is a bbolt database."""
    return start[PAGE.size : PAGE.size + 4] == MAGIC.to_bytes(4, "little")


def check_pages(read: Read, length: int) -> int:
    """How many bytes of the file the database uses; DamagedError if one of its pages is missing or wrong."""
    first = _head(read, 0)
    page_size = first[2]
    *_, top, _, _, end, _ = max(first, _head(read, page_size), key=lambda head: head[-1])
    if length < end * page_size or length % page_size:
        raise DamagedError("its end is missing")
    if not _Walk(read, page_size, end).buckets(top) >= BUCKETS_OF_ETCD:
        raise DamagedError("it is a database of another program")
    return end * page_size


def _head(read: Read, offset: int) -> tuple[int, ...]:
    head = read(offset + PAGE.size, META.size + HEAD_SUM.size)
    if len(head) < META.size + HEAD_SUM.size:
        raise DamagedError("its end is missing")
    digest = FNV_START
    for byte in head[: META.size]:
        digest = (digest ^ byte) * FNV_PRIME % 2**64
    fields = META.unpack_from(head)
    if (digest,) != HEAD_SUM.unpack_from(head, META.size) or not fields[2]:
        raise DamagedError("its first pages are damaged")
    return fields


class _Walk:
    def __init__(self, read: Read, page_size: int, end: int) -> None:
        self._read, self._page_size = read, page_size
        self._used = bytearray(end)  # for each page
        self._waiting: list[_Place] = []
        self._buckets: set[bytes] = set()

    def buckets(self, top: int) -> set[bytes]:
        """The names of the buckets, after all their pages were checked."""
        self._waiting.append(_Place(top, has_buckets=True))
        while self._waiting:
            place = self._waiting.pop()
            try:
                self._check(self._page(place.number), place)
            except (struct.error, ValueError):
                raise DamagedError(f"its page {place.number} is damaged") from None
        return self._buckets

    def _page(self, number: int) -> bytes:
        if number >= len(self._used):
            raise ValueError(number)
        own_number, _, _, further = PAGE.unpack(self._read(number * self._page_size, PAGE.size))
        after = number + further + 1
        if own_number != number or after > len(self._used) or any(self._used[number:after]):
            raise ValueError(number)
        self._used[number:after] = b"\1" * (further + 1)
        return self._read(number * self._page_size, (further + 1) * self._page_size)

    def _check(self, page: bytes, place: _Place) -> None:
        _, kind, count, _ = PAGE.unpack_from(page)
        if kind not in {BRANCH_KIND, LEAF_KIND} or (kind == BRANCH_KIND and not count):
            raise ValueError(kind)
        keys = (
            self._branch(page, count, place)
            if kind == BRANCH_KIND
            else self._leaf(page, count, place)
        )
        ordered = all(
            one < other
            for one, other in pairwise(keys if place.below is None else [*keys, place.below])
        )
        if not ordered or (keys and keys[0] < place.lowest):
            raise ValueError(place)

    def _branch(self, page: bytes, count: int, place: _Place) -> list[bytes]:
        keys, children = [], []
        for element in range(PAGE.size, PAGE.size + count * BRANCH.size, BRANCH.size):
            distance, key_size, child = BRANCH.unpack_from(page, element)
            keys.append(_part(page, element + distance, key_size))
            children.append(child)
        for child, lowest, below in zip(children, keys, [*keys[1:], place.below], strict=True):
            self._waiting.append(_Place(child, lowest, below, place.has_buckets))
        return keys

    def _leaf(self, page: bytes, count: int, place: _Place) -> list[bytes]:
        keys = []
        for element in range(PAGE.size, PAGE.size + count * LEAF.size, LEAF.size):
            flags, distance, key_size, value_size = LEAF.unpack_from(page, element)
            both = _part(page, element + distance, key_size + value_size)
            keys.append(both[:key_size])
            if (
                bool(flags & IS_BUCKET) != place.has_buckets
            ):  # etcd has no bucket inside another one
                raise ValueError(flags)
            if place.has_buckets:
                self._bucket(keys[-1], both[key_size:], place)
        return keys

    def _bucket(self, name: bytes, value: bytes, place: _Place) -> None:
        self._buckets.add(name)
        top, _ = BUCKET.unpack_from(value)
        if top:
            self._waiting.append(_Place(top))
        else:
            self._check(value[BUCKET.size :], _Place(place.number))


def _part(page: bytes, start: int, length: int) -> bytes:
    if start + length > len(page):
        raise ValueError(start)
    return page[start : start + length]
