"""How the keys of a source differ from those of the cluster, and what to write. Pure."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from etcd_cluster.operations.plan.keys import kubernetes
from etcd_cluster.operations.state.keys import KeyValue, key_prefix, printable_key

KeyState = Literal["missing", "changed", "same", "leased"]
STATES: tuple[KeyState, ...] = ("missing", "changed", "same", "leased")
MOST_OPERATIONS = 128  # etcd's default for one transaction
MOST_BYTES = 1 << 20  # its default for one request is 1.5 MiB
OVERHEAD = 64  # bytes that etcd stores with each key
PAGE_WASTE = 2  # in the worst case, values fill half of their pages


class KeyGroup(NamedTuple):
    """A row of the summary."""

    namespace: str  # empty: no object of Kubernetes, or one without a namespace
    prefix: str  # for Kubernetes, the kind


class Difference(NamedTuple):
    """One key that is missing or changed. It has no value, so memory does not grow with them."""

    key: bytes
    state: KeyState
    size: int  # bytes of the key and its value in the source
    live_size: int
    form: kubernetes.StoredForm | None


@dataclass
class KeyComparison:
    """All keys that were compared so far."""

    lists_keys: bool = True
    counts: defaultdict[KeyGroup, Counter[KeyState]] = field(
        default_factory=lambda: defaultdict(Counter)
    )
    differences: list[Difference] = field(default_factory=list)

    def add(self, source: KeyValue, live: KeyValue | None) -> None:
        """Counts this key of the source."""
        state = key_state(source, live)
        parts = kubernetes.parse_object_key(source.key)
        self.counts[_group_of(source.key, parts)][state] += 1
        if self.lists_keys and state in {"missing", "changed"}:
            size = len(source.key) + len(source.value)
            form = kubernetes.stored_form(parts, source.value) if parts else None
            live_size = len(live.value) if live else 0
            self.differences.append(Difference(source.key, state, size, live_size, form))

    @property
    def totals(self) -> dict[KeyState, int]:
        """The number of keys in each state."""
        return {state: sum(group[state] for group in self.counts.values()) for state in STATES}

    @property
    def differing_groups(self) -> dict[KeyGroup, Counter[KeyState]]:
        """The groups with missing or changed keys, sorted."""
        groups = sorted(self.counts.items())
        return {group: counts for group, counts in groups if counts["missing"] or counts["changed"]}

    def to_write(self, *, overwrites: bool) -> list[Difference]:
        """The keys to put back, in their order."""
        chosen = [one for one in self.differences if overwrites or one.state == "missing"]
        return sorted(chosen, key=lambda difference: kubernetes.write_order(difference.key))


def key_state(source: KeyValue, live: KeyValue | None) -> KeyState:
    """A key with a lease belongs to a client that runs, so it is never written."""
    if source.lease or (live and live.lease):
        return "leased"
    if live is None:
        return "missing"
    return "same" if live.value == source.value else "changed"


def _group_of(key: bytes, parts: kubernetes.ObjectKey | None) -> KeyGroup:
    if parts is None:
        return KeyGroup("", printable_key(key_prefix(key)))
    namespace = parts.name if parts.resource == kubernetes.NAMESPACES else parts.namespace
    return KeyGroup(printable_key(namespace), printable_key(parts.kind))


def batches(differences: Iterable[Difference]) -> Iterator[list[bytes]]:
    """The keys in their order, as many at a time as fit into one transaction."""
    batch: list[bytes] = []
    size = 0
    for difference in differences:
        own_size = difference.size + difference.live_size + len(difference.key) + OVERHEAD
        if batch and (len(batch) == MOST_OPERATIONS or size + own_size > MOST_BYTES):
            yield batch
            batch, size = [], 0
        batch.append(difference.key)
        size += own_size
    if batch:
        yield batch


def size_after(differences: Sequence[Difference], *, file_size: int, used: int) -> int:
    """The bytes that etcd compares with its quota, at most. It adds each request to its file."""
    written = sum(difference.size + OVERHEAD for difference in differences)
    return max(file_size, (used or file_size) + PAGE_WASTE * written) + min(written, MOST_BYTES)
