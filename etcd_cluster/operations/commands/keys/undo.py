"""`restore-keys --undo`: takes back the writes of a run that no client has changed since."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from etcd_cluster.operations.commands.keys.question import confirm
from etcd_cluster.operations.commands.keys.source import observe_serving, open_live
from etcd_cluster.operations.commands.keys.undo_file import UndoEntry, read_undo_file, value_digest
from etcd_cluster.operations.commands.keys.writer import KeyWriter
from etcd_cluster.operations.errors import RefusalError
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.keys import KeyValue, KeyWrite

AT_ONCE = 32  # the file does not have the sizes of the live values


async def undo_keys(path: Path, desired: Desired, hosts: Hosts, *, yes: bool) -> tuple[int, int]:
    """How many keys were taken back, and how many stay."""
    cluster_id, entries = read_undo_file(path)
    seen = await observe_serving(desired, hosts)
    if cluster_id not in seen.cluster_ids:
        raise RefusalError(
            f"{path} is of the cluster {cluster_id}, "
            f"but {desired.cluster} has the ID {', '.join(seen.cluster_ids)}. Correct --stack."
        )
    by_key = {entry.key: entry for entry in entries}

    def decide(key: bytes, live: KeyValue | None) -> KeyWrite | None:
        if live is None or value_digest(live.value) != by_key[key].written:
            return None
        return KeyWrite(key=key, value=by_key[key].previous, previous=live)

    created = sum(entry.previous is None for entry in entries)
    proposal = (
        f"This deletes {created} keys, and gives {len(entries) - created} keys their previous "
        "values. A key that a client has changed since then stays."
    )
    async with open_live(seen, desired, hosts) as live:
        await confirm(proposal, desired, live.session, yes=yes)
        writer = KeyWriter(live=live)
        for keys in _batches(entries):
            await writer.write(keys, decide)
    return writer.written, len(entries) - writer.written


def _batches(entries: Sequence[UndoEntry]) -> Iterator[list[bytes]]:
    for first in range(0, len(entries), AT_ONCE):
        yield [entry.key for entry in entries[first : first + AT_ONCE]]
