"""Compares the etcd keys of a source with those of the cluster, and batches the writes. Pure."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from etcd_cluster.keys import kubernetes
from etcd_cluster.state.keys import KeyRange, KeyValue, key_prefix, printable_key

KeyState = Literal["missing", "changed", "same", "leased"]
STATES: tuple[KeyState, ...] = ("missing", "changed", "same", "leased")
MOST_OPERATIONS = 128  # etcd's default for one transaction
MOST_BYTES = 1 << 20  # its default for one request is 1.5 MiB
OVERHEAD = 64  # bytes that etcd stores with each key
PAGE_WASTE = 2  # in the worst case, values fill half of their pages
READ_BYTES = 4 << 20  # limit for the values held in memory at one time


class KeyGroup(NamedTuple):
    """A group of etcd keys that are counted together: one prefix, or a namespace and kind."""

    namespace: str  # empty unless the keys belong to a Kubernetes namespace
    prefix: str  # for Kubernetes, the kind


Counts = dict[KeyState, int]
GroupCounts = dict[KeyGroup, Counts]


def no_counts() -> Counts:
    """Return a count of zero for each result of comparing a key, such as missing or changed."""
    return dict.fromkeys(STATES, 0)


class Difference(NamedTuple):
    """One missing or changed key. The value is not stored, to keep memory use low."""

    key: bytes
    state: KeyState
    size: int  # bytes of the key and its value in the source
    live_size: int
    position: int  # keys are adjacent if their positions differ by 1
    stored: kubernetes.StoredObject | None  # None if this is not a Kubernetes object

    @property
    def kind(self) -> bytes:
        """The kind of the Kubernetes object; empty for any other key."""
        return self.stored.parts.kind if self.stored else b""

    @property
    def request_size(self) -> int:
        """The maximum number of bytes that this etcd key adds to a request or its response."""
        return self.size + self.live_size + len(self.key) + OVERHEAD


@dataclass
class KeyComparison:
    """The counts and differences of the keys compared so far."""

    lists_keys: bool = True
    counts: GroupCounts = field(default_factory=dict)
    totals: Counts = field(default_factory=no_counts)
    differences: list[Difference] = field(default_factory=list)
    _position: int = 0

    def skip(self) -> None:
        """Record that etcd keys were skipped here, so that no key range is merged across them."""
        self._position += 1

    def add(
        self, source: KeyValue, live: KeyValue | None, parts: kubernetes.ObjectKey | None
    ) -> None:
        """Compare an etcd key from a backup with the same key in the cluster; store the result."""
        state = key_state(source, live)
        self._position += 1
        self.counts.setdefault(_group_of(source.key, parts), no_counts())[state] += 1
        self.totals[state] += 1
        if self.lists_keys and state in {"missing", "changed"}:
            size = len(source.key) + len(source.value)
            stored = kubernetes.stored_object(parts, source.value, live) if parts else None
            live_size = len(live.value) if live else 0
            self.differences.append(
                Difference(source.key, state, size, live_size, self._position, stored)
            )

    def to_write(self, *, overwrites: bool) -> list[Difference]:
        """Return the etcd keys to restore: missing ones, plus changed ones if `overwrites`."""
        return [one for one in self.differences if overwrites or one.state == "missing"]


def key_state(source: KeyValue, live: KeyValue | None) -> KeyState:
    """Return whether a backed-up etcd key is missing, changed or the same in the live cluster.

    It is "leased" if either copy has a lease. Such keys belong to clients and are never written.
    """
    if source.lease or (live and live.lease):
        return "leased"
    if live is None:
        return "missing"
    return "same" if live.value == source.value else "changed"


def _group_of(key: bytes, parts: kubernetes.ObjectKey | None) -> KeyGroup:
    if parts is None:
        return KeyGroup("", printable_key(key_prefix(key)))
    is_usual = parts.root == kubernetes.REGISTRY
    kind = parts.kind.removesuffix(b"/specs") if is_usual else parts.resource
    return KeyGroup(printable_key(parts.home), printable_key(kind))


def objects_of(differences: Iterable[Difference]) -> dict[bytes, kubernetes.StoredObject]:
    """Return the Kubernetes objects among these differences, by key."""
    return {one.key: one.stored for one in differences if one.stored}


def request_size(differences: Iterable[Difference]) -> int:
    """Return the maximum size in bytes of a request with these keys."""
    return sum(difference.request_size for difference in differences)


def batches[Item](
    items: Iterable[Item],
    size_of: Callable[[Item], int],
    count_of: Callable[[Item], int] = lambda _: 1,
    most_bytes: int = MOST_BYTES,
) -> Iterator[list[Item]]:
    """Yield the items in order, in transaction-sized batches. An oversized item goes alone."""
    batch: list[Item] = []
    size = count = 0
    for item in items:
        own_size = size_of(item)
        if batch and (count + count_of(item) > MOST_OPERATIONS or size + own_size > most_bytes):
            yield batch
            batch = []
            size = count = 0
        batch.append(item)
        size += own_size
        count += count_of(item)
    if batch:
        yield batch


def ranges_of(differences: Iterable[Difference]) -> list[KeyRange]:
    """Return etcd key ranges that cover these keys, merging those adjacent in the comparison."""
    ranges: list[KeyRange] = []
    following = None
    for difference in sorted(differences, key=lambda one: one.position):
        start = ranges.pop().start if difference.position == following else difference.key
        ranges.append(KeyRange(start, KeyRange.only(difference.key).end))
        following = difference.position + 1
    return ranges


def size_after(differences: Sequence[Difference], *, file_size: int, used: int) -> int:
    """Return an upper bound in bytes for the database size after these etcd keys are written.

    `file_size` is the current size of the database file, and `used` is how much of it holds data.
    The result includes the size of one request, because etcd's quota check adds that to the file
    size.
    """
    written = sum(difference.size + OVERHEAD for difference in differences)
    return max(file_size, (used or file_size) + PAGE_WASTE * written) + min(written, MOST_BYTES)
