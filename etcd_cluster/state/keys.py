"""etcd keys, values and key ranges, and their formatting for display. Pure."""

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple, Self

NO_END = b"\0"  # as the end of a range, etcd reads this as "no upper bound"
PREFIX = re.compile(rb"/registry/[^/.]*\.[^/]*/[^/]*/|/?(?:[^/]*/){0,2}")
MOST_LINES = 20  # of a list or table of keys
SAMPLE_LINES = 10  # of a list that shares the screen with a table


@dataclass(frozen=True, kw_only=True)
class KeyValue:
    """An etcd key with its value and revisions."""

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
    """The etcd keys from `start` (inclusive) to `end` (exclusive)."""

    start: bytes
    end: bytes

    @classmethod
    def below(cls, prefix: bytes) -> Self:
        """Return the range of keys with this prefix. An empty prefix matches all keys."""
        head = prefix.rstrip(b"\xff")
        end = head[:-1] + bytes([head[-1] + 1]) if head else NO_END
        return cls(prefix or b"\0", end)

    @classmethod
    def only(cls, key: bytes) -> Self:
        """Return the range that contains only this key."""
        return cls(key, key + b"\0")


def merged_ranges(ranges: Iterable[KeyRange]) -> list[KeyRange]:
    """Sort the ranges, and merge those that overlap or touch."""
    merged: list[KeyRange] = []
    for start, end in sorted(ranges):
        last_end = merged[-1].end if merged else b""
        if last_end != NO_END and start > last_end:
            merged.append(KeyRange(start, end))
        elif last_end != NO_END and (end == NO_END or end > last_end):
            merged[-1] = KeyRange(merged[-1].start, end)
    return merged


def key_prefix(key: bytes) -> bytes:
    """Return up to two leading directories of an etcd key, such as b"/registry/pods/".

    Kubernetes custom resources get three, because their second segment is the API group.
    """
    match = PREFIX.match(key)
    return match[0] if match else b""


def printable_key(key: bytes) -> str:
    """Decode a key for display, escaping invalid bytes and terminal control characters."""
    text = key.decode(errors="backslashreplace")
    return text if text.isprintable() else "".join(map(_printable_character, text))


def key_lines(keys: Sequence[bytes], most: int = MOST_LINES, hint: str = "") -> list[str]:
    """Return an indented line for each of the first keys, and one that counts the others."""
    lines = [f"  {printable_key(key)}" for key in keys[:most]]
    return lines + more_lines(len(keys) - most, hint)


def more_lines(count: int, hint: str = "") -> list[str]:
    """Return the line that ends a list from which `count` entries were omitted, if any were."""
    return [f"  and {count} more{hint and f'. {hint}'}"] if count > 0 else []


def first_key_text(keys: Sequence[bytes]) -> str:
    """Format the first key, followed by the number of remaining ones."""
    others = f" and {len(keys) - 1} more" if len(keys) > 1 else ""
    return f"{printable_key(keys[0])}{others}"


def _printable_character(character: str) -> str:
    return character if character.isprintable() else repr(character)[1:-1]
