"""Files like those of `etcdctl snapshot save`, and damages that `etcdutl snapshot status` does not notice."""

import hashlib
from collections.abc import Callable

Damage = Callable[[bytes], bytes]


def snapshot_file() -> bytes:
    """Pages of a database, and their SHA-256 at the end."""
    pages = b"page" * 1024
    return pages + hashlib.sha256(pages).digest()


def flip_a_bit(snapshot: bytes) -> bytes:
    return bytes([snapshot[0] ^ 1]) + snapshot[1:]


def cut_the_checksum(snapshot: bytes) -> bytes:
    return snapshot[:-32]


DAMAGES: list[Damage] = [flip_a_bit, cut_the_checksum]
