"""Copies etcd keys from the source into the cluster, and verifies them afterwards.

Each request starts etcdctl on the host, so one request reads the values for many transactions.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from itertools import chain

from etcd_cluster.keys import kubernetes
from etcd_cluster.keys.differences import (
    READ_BYTES,
    Difference,
    batches,
    key_state,
    ranges_of,
    request_size,
)
from etcd_cluster.keys.order import Transaction, writes_of
from etcd_cluster.keys.outcome import Loss, is_transient
from etcd_cluster.ssh.key_store import KeyStore
from etcd_cluster.state.keys import KeyValue, KeyWrite
from etcd_cluster.workflows.keys.progress import KeyProgress
from etcd_cluster.workflows.keys.writer import KeyWriter


async def write_keys(
    transactions: Sequence[Transaction], source: KeyStore, writer: KeyWriter, *, overwrites: bool
) -> None:
    """Copy the transactions' etcd keys from `source`: missing ones, and changed if `overwrites`."""
    progress = KeyProgress(source.hosts, "wrote", len(writes_of(transactions)))
    for page in _pages(transactions):
        values = await source.read_ranges(ranges_of(writes_of(page)))
        differences = {one.key: one for one in writes_of(page)}
        decide = partial(_decide, values, differences, overwrites=overwrites)
        for transaction in page:
            groups = list(map(_keys_of, transaction))
            await writer.write(groups, decide, are_missing=not overwrites)
            progress.advance(sum(map(len, groups)))


async def find_losses(
    transactions: Sequence[Transaction], source: KeyStore, writer: KeyWriter
) -> dict[bytes, Loss]:
    """Read back the restored etcd keys, and return the reason for each one whose restore failed.

    A key that a client updated after it was restored does not count as a failure.
    """
    progress = KeyProgress(source.hosts, "read back", len(writes_of(transactions)))
    losses: dict[bytes, Loss] = {}
    for page in _pages(transactions):
        writes = writes_of(page)
        current = await writer.live.read_ranges(ranges_of(writes))
        await writer.read_back(_keys_of(writes), current)
        lasting = _keys_of([one for one in writes if not is_transient(one)])
        unwritten = await source.read_keys([key for key in lasting if key not in writer.written])
        for key in lasting:
            if key not in current:
                losses[key] = "vanished"
            elif key in unwritten:
                if current[key].value != unwritten[key].value:
                    losses[key] = "busy" if key in writer.busy else "created"
            elif current[key].create_revision > writer.written[key].revision:
                losses[key] = "created"
        progress.advance(len(writes))
    return losses


def _pages(transactions: Sequence[Transaction]) -> Iterator[list[Transaction]]:
    return batches(transactions, lambda groups: request_size(chain(*groups)), most_bytes=READ_BYTES)


def _keys_of(differences: Sequence[Difference]) -> list[bytes]:
    return [difference.key for difference in differences]


def _decide(
    source: Mapping[bytes, KeyValue],
    differences: Mapping[bytes, Difference],
    key: bytes,
    live: KeyValue | None,
    *,
    overwrites: bool,
) -> KeyWrite | None:
    if live and _is_new_claim(differences[key], source[key], live):
        return None
    state = key_state(source[key], live)
    if state == "missing" or (overwrites and state == "changed"):
        return KeyWrite(key=key, value=source[key].value, previous=live)
    return None


def _is_new_claim(difference: Difference, source: KeyValue, live: KeyValue) -> bool:
    """Return whether `live` is a claim that a client has created since the comparison.

    It has another volume, and overwriting the claim would only hide that.
    """
    stored = difference.stored
    if stored is None or difference.kind != kubernetes.CLAIMS or stored.is_transient:
        return False
    now = kubernetes.stored_object(stored.parts, source.value, live)
    return difference.state == "missing" or now.is_replaced
