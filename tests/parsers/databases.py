"""A small etcd database with each structure that we read: a branch page, leaf pages and inline buckets."""

from etcd_cluster.snapshot import bbolt
from etcd_cluster.snapshot.pages import _fnv_hash
from tests.helpers.kubernetes_objects import field

PAGE_SIZE = 1024
INLINE_BUCKETS = {
    b"alarm": {field(1, 7) + field(2, 2): b""},
    b"auth": {b"authEnabled": b"\1"},
    b"authRoles": {b"shop": field(1, "shop") + field(2, field(1, 2) + field(2, "/shop/"))},
    b"authUsers": {b"ana": field(1, "ana") + field(3, "shop")},
    b"lease": {b"\1": field(1, 1) + field(2, 600)},
    b"meta": {b"storageVersion": b"3.6.0"},
}


def _leaf(number: int, values: dict[bytes, bytes], flags: int = 0) -> bytes:
    elements = data = b""
    for index, (key, value) in enumerate(sorted(values.items())):
        distance = (len(values) - index) * bbolt.LEAF.size + len(data)
        elements += bbolt.LEAF.pack(flags, distance, len(key), len(value))
        data += key + value
    return bbolt.PAGE.pack(number, bbolt.LEAF_KIND, len(values), 0) + elements + data


def _meta(number: int) -> bytes:
    return bbolt.PAGE.pack(number, 4, 0, 0) + bbolt.META.pack(bbolt.MAGIC, 2, PAGE_SIZE, 0, 2, 0, 0, 5, number)


def with_meta_hashes(content: bytes) -> bytes:
    """Return the database with valid hashes on its meta pages, so that their fields are believed."""
    for start in (bbolt.PAGE.size, PAGE_SIZE + bbolt.PAGE.size):
        end = start + bbolt.META.size
        digest = bbolt.META_HASH.pack(_fnv_hash(content[start:end]))
        content = content[:end] + digest + content[end + len(digest) :]
    return content


def database() -> bytes:
    buckets = {name: bbolt.BUCKET.pack(0, 0) + _leaf(0, values) for name, values in INLINE_BUCKETS.items()}
    buckets[b"key"] = bbolt.BUCKET.pack(3, 0)
    branch = bbolt.PAGE.pack(3, bbolt.BRANCH_KIND, 1, 0) + bbolt.BRANCH.pack(bbolt.BRANCH.size, 1, 4) + b"a"
    pages = [_meta(0), _meta(1), _leaf(2, buckets, bbolt.IS_BUCKET), branch, _leaf(4, {b"a": b"1", b"b": b"2"})]
    return with_meta_hashes(b"".join(page.ljust(PAGE_SIZE, b"\0") for page in pages))
