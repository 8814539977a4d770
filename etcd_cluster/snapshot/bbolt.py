"""The layout of a bbolt database, which is the same from etcd 3.5 to 3.7.

contents.py and pages.py use it, and explain why they do not use etcdutl.
"""

import struct
from typing import NamedTuple

PAGE = struct.Struct("<QHHI")  # page number, kind, element count, overflow pages
META = struct.Struct("<IIIIQQQQQ")  # the fields of Meta; follows PAGE on the first two pages
META_HASH = struct.Struct("<Q")  # follows META: its FNV-1a
BRANCH = struct.Struct("<IIQ")  # distance and size of the key, page
LEAF = struct.Struct("<IIII")  # flags, distance and size of the key, size of the value
BUCKET = struct.Struct("<QQ")  # top page, or 0 if the page follows here; sequence
MAGIC = 0xED0CDAED
BRANCH_KIND = 1
LEAF_KIND = 2
IS_BUCKET = 1  # a flag of an element of a leaf


class Meta(NamedTuple):
    """The contents of one of the two meta pages of a database."""

    magic: int
    version: int
    page_size: int
    flags: int
    top_page: int
    sequence: int
    free_list: int
    page_count: int
    transaction: int


def current_meta(first: Meta, second: Meta) -> Meta:
    """Return whichever of the two bbolt meta pages has the later transaction."""
    return max(first, second, key=lambda meta: meta.transaction)


def element_offsets(count: int, element: struct.Struct) -> range:
    """Return the offsets of the elements in a page. `element` is BRANCH or LEAF."""
    return range(PAGE.size, PAGE.size + count * element.size, element.size)
