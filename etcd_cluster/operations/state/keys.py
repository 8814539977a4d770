"""Keys of etcd with their values, ranges of keys, and their names for people. Pure."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple, Self

NO_END = b"\0"  # as the end of a range, etcd takes it for "all further keys"


@dataclass(frozen=True, kw_only=True)
class KeyValue:
    """A key as etcd returns it."""

    key: bytes
    value: bytes = field(default=b"", repr=False)  # a secret
    create_revision: int = 0
    mod_revision: int = 0
    lease: int = 0


@dataclass(frozen=True, kw_only=True)
class KeyWrite:
    """A write that etcd does only if the key is still as it was read."""

    key: bytes
    value: bytes | None = field(repr=False)  # None: the key is deleted
    previous: KeyValue | None  # None: the key must not exist


class KeyRange(NamedTuple):
    """The keys from `start` on, and before `end`."""

    start: bytes
    end: bytes

    @classmethod
    def below(cls, prefix: bytes) -> Self:
        """The keys with this prefix; all keys for an empty one."""
        head = prefix.rstrip(b"\xff")
        end = head[:-1] + bytes([head[-1] + 1]) if head else NO_END
        return cls(prefix or b"\0", end)

    @classmethod
    def only(cls, key: bytes) -> Self:
        """This one key."""
        return cls(key, key + b"\0")


def merged_ranges(ranges: Iterable[KeyRange]) -> list[KeyRange]:
    """The same keys in sorted ranges, each key once."""
    merged: list[KeyRange] = []
    for start, end in sorted(ranges):
        last_end = merged[-1].end if merged else b""
        if last_end != NO_END and start > last_end:
            merged.append(KeyRange(start, end))
        elif last_end != NO_END and (end == NO_END or end > last_end):
            merged[-1] = KeyRange(merged[-1].start, end)
    return merged


def key_prefix(key: bytes) -> bytes:
    """The first two folders of the key.

    For custom resources of Kubernetes three, because the second folder is their group.
    """
    folders = key.split(b"/")[:-1]
    count = 2
    if key.startswith(b"/"):  # the split begins with an empty name
        count += 1
    if key.startswith(b"/registry/") and b"." in b"".join(folders[2:3]):
        count += 1
    return b"".join(folder + b"/" for folder in folders[:count])


def printable_key(key: bytes) -> str:
    """Keys can have any bytes, also commands for a terminal."""
    return "".join(map(_printable_character, key.decode(errors="backslashreplace")))


def first_key_text(keys: Sequence[bytes]) -> str:
    """The first of these keys, and the number of the others."""
    others = f" and {len(keys) - 1} more" if len(keys) > 1 else ""
    return f"{printable_key(keys[0])}{others}"


def _printable_character(character: str) -> str:
    return character if character.isprintable() else repr(character)[1:-1]
