"""Checks the page structure of an etcd database file that has no checksum. Pure.

Pages have no checksums either. So this detects a file that was truncated, partly overwritten, or
copied while etcd was changing its tree, but not a changed byte inside a value.

`etcdutl snapshot status` also checks the pages (3.5 to 3.7), and scripts on hosts use it for that.
But this file is on the operator's machine. It is rejected there, or truncated to its used length
and given a checksum, before anything is sent to a host. That machine may have no etcdutl that it
can run: the release is built for the hosts, and they may download it themselves.
"""

import struct
from collections.abc import Callable
from itertools import pairwise
from typing import NamedTuple

from etcd_cluster.snapshot.bbolt import (
    BRANCH,
    BRANCH_KIND,
    BUCKET,
    IS_BUCKET,
    LEAF,
    LEAF_KIND,
    MAGIC,
    META,
    META_HASH,
    PAGE,
    Meta,
    current_meta,
    element_offsets,
)

Read = Callable[[int, int], bytes]  # returns the bytes at this offset, with this length

FNV_START = 0xCBF29CE484222325
FNV_PRIME = 0x100000001B3
BUCKETS_OF_ETCD = {b"key", b"meta"}


class DamagedError(ValueError):
    """The database is damaged. The message describes the first problem found."""


class _PageLink(NamedTuple):
    """A reference from a parent to a page, with the range of keys that the page may contain."""

    number: int
    lowest: bytes = b""
    below: bytes | None = None
    has_buckets: bool = False  # the page is part of the root bucket


def is_database(start: bytes) -> bool:
    """Return whether a file that starts with these bytes is a bbolt database."""
    return start[PAGE.size : PAGE.size + 4] == MAGIC.to_bytes(4, "little")


def check_pages(read: Read, length: int) -> int:
    """Check the pages of a bbolt file, and return its used bytes, or raise DamagedError."""
    first = _read_meta(read, 0)
    page_size = first.page_size
    meta = current_meta(first, _read_meta(read, page_size))
    used_length = meta.page_count * page_size
    if length < used_length or length % page_size:
        raise DamagedError("its end is missing")
    buckets = _TreeCheck(read, page_size, meta.page_count).check_tree(meta.top_page)
    if not buckets >= BUCKETS_OF_ETCD:
        raise DamagedError("it is a database of another program")
    return used_length


def _read_meta(read: Read, offset: int) -> Meta:
    head = read(offset + PAGE.size, META.size + META_HASH.size)
    if len(head) < META.size + META_HASH.size:
        raise DamagedError("its end is missing")
    meta = Meta(*META.unpack_from(head))
    [stored_hash] = META_HASH.unpack_from(head, META.size)
    if stored_hash != _fnv_hash(head[: META.size]) or not meta.page_size:
        raise DamagedError("its first pages are damaged")
    return meta


def _fnv_hash(data: bytes) -> int:
    digest = FNV_START
    for byte in data:
        digest = (digest ^ byte) * FNV_PRIME % 2**64
    return digest


class _TreeCheck:
    """Visits each page once. Its private methods raise ValueError or struct.error on damage."""

    def __init__(self, read: Read, page_size: int, page_count: int) -> None:
        self._read = read
        self._page_size = page_size
        self._visited = bytearray(page_count)  # a flag for each page
        self._waiting: list[_PageLink] = []
        self._buckets: set[bytes] = set()

    def check_tree(self, top_page: int) -> set[bytes]:
        """Check all pages, and return the names of the buckets."""
        self._waiting.append(_PageLink(top_page, has_buckets=True))
        while self._waiting:
            link = self._waiting.pop()
            try:
                self._check_page(self._read_page(link.number), link)
            except struct.error, ValueError:
                raise DamagedError(f"its page {link.number} is damaged") from None
        return self._buckets

    def _read_page(self, number: int) -> bytes:
        if number >= len(self._visited):
            raise ValueError(number)
        offset = number * self._page_size
        own_number, _, _, further = PAGE.unpack(self._read(offset, PAGE.size))
        count = further + 1
        end = number + count
        if own_number != number or end > len(self._visited) or any(self._visited[number:end]):
            raise ValueError(number)
        self._visited[number:end] = b"\1" * count
        return self._read(offset, count * self._page_size)

    def _check_page(self, page: bytes, link: _PageLink) -> None:
        _, kind, count, _ = PAGE.unpack_from(page)
        if kind == BRANCH_KIND and count:
            keys = self._check_branch(page, count, link)
        elif kind == LEAF_KIND:
            keys = self._check_leaf(page, count, link)
        else:
            raise ValueError(kind)
        if not _has_ordered_keys(link, keys):
            raise ValueError(link)

    def _check_branch(self, page: bytes, count: int, link: _PageLink) -> list[bytes]:
        keys = []
        children = []
        for element in element_offsets(count, BRANCH):
            distance, key_size, child = BRANCH.unpack_from(page, element)
            keys.append(_page_part(page, element + distance, key_size))
            children.append(child)
        upper_bounds = [*keys[1:], link.below]
        for child, lowest, below in zip(children, keys, upper_bounds, strict=True):
            self._waiting.append(_PageLink(child, lowest, below, link.has_buckets))
        return keys

    def _check_leaf(self, page: bytes, count: int, link: _PageLink) -> list[bytes]:
        keys = []
        for element in element_offsets(count, LEAF):
            flags, distance, key_size, value_size = LEAF.unpack_from(page, element)
            key_and_value = _page_part(page, element + distance, key_size + value_size)
            key = key_and_value[:key_size]
            keys.append(key)
            if bool(flags & IS_BUCKET) != link.has_buckets:  # etcd has no bucket inside another one
                raise ValueError(flags)
            if link.has_buckets:
                self._check_bucket(key, key_and_value[key_size:], link)
        return keys

    def _check_bucket(self, name: bytes, value: bytes, link: _PageLink) -> None:
        self._buckets.add(name)
        top_page, _ = BUCKET.unpack_from(value)
        if top_page:
            self._waiting.append(_PageLink(top_page))
        else:
            self._check_page(value[BUCKET.size :], _PageLink(link.number))


def _has_ordered_keys(link: _PageLink, keys: list[bytes]) -> bool:
    """Return whether a page's keys are ascending and within the bounds that its parent sets."""
    if keys and keys[0] < link.lowest:
        return False
    if link.below is not None:
        keys = [*keys, link.below]
    return all(key < next_key for key, next_key in pairwise(keys))


def _page_part(page: bytes, start: int, length: int) -> bytes:
    if start + length > len(page):
        raise ValueError(start)
    return page[start : start + length]
