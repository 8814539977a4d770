"""`restore-keys --undo`: reverts the writes of a run, except for keys that changed since then."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.apply.history import note_change, note_source
from etcd_cluster.common.text_layout import count_text, wrap_text
from etcd_cluster.keys.differences import batches
from etcd_cluster.keys.kubernetes import encryption_of
from etcd_cluster.keys.undo import CreatedObject, refuse_undo
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.key_store import KeyStore
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.keys import KeyValue, KeyWrite, printable_key
from etcd_cluster.workflows.keys.progress import KeyProgress
from etcd_cluster.workflows.keys.roots import Roots
from etcd_cluster.workflows.keys.source import Confirm, observe_serving, open_live
from etcd_cluster.workflows.keys.undo_file import UndoEntry, read_undo_file, value_digest
from etcd_cluster.workflows.keys.writer import KeyWriter


async def undo_keys(
    path: Path, prefixes: tuple[bytes, ...], desired: Desired, hosts: Hosts, confirm: Confirm
) -> tuple[int, int]:
    """Revert the writes in the undo file at `path`, for keys under `prefixes` (default: all).

    Return the number of keys reverted, and the number skipped because they have changed since.
    """
    cluster_id, entries = read_undo_file(path)
    for prefix in prefixes:
        if not any(entry.key.startswith(prefix) for entry in entries):
            raise RefusalError(f"{path} has no key that starts with '{printable_key(prefix)}'.")
    entries = [entry for entry in entries if entry.key.startswith(prefixes or b"")]
    observation = await observe_serving(desired, hosts)
    if any(cluster_id in origin.former for origin in observation.origins):
        raise RefusalError(
            f"{path} cannot be undone any more, because a restore has replaced all data of "
            f"{desired.cluster} since. Delete unwanted keys with etcdctl or kubectl."
        )
    if cluster_id not in observation.cluster_ids:
        raise RefusalError(
            f"{path} belongs to the cluster {cluster_id}, "
            f"but {desired.cluster} has the ID {', '.join(observation.cluster_ids)}. "
            "Correct --stack."
        )
    by_key = {entry.key: entry for entry in entries}

    def decide(key: bytes, live: KeyValue | None) -> KeyWrite | None:
        if live is None or value_digest(live.value) != by_key[key].written:
            return None
        return KeyWrite(key=key, value=by_key[key].previous, previous=live)

    created = sum(entry.previous is None for entry in entries)
    proposal = wrap_text(
        f"This deletes {count_text(created, 'key')}, "
        f"and restores {count_text(len(entries) - created, 'previous value')}. "
        "A key that a client has changed since then is kept."
    )
    async with open_live(observation, desired, hosts) as live:
        await _check_objects(entries, live, is_chosen=bool(prefixes))
        if await confirm(proposal, live.session):
            await _check_objects(entries, live, is_chosen=bool(prefixes))
        note_source(f"the undo file {path.name}")
        await note_change(["undo the writes of restore-keys"], observation, desired)
        writer = KeyWriter(live=live)
        progress = KeyProgress(hosts, "reverted", len(entries))
        for keys in _key_batches(entries):
            await writer.write([keys], decide)
            await writer.read_back(keys, await live.read_keys(keys))
            progress.advance(len(keys))
    return len(writer.written), len(entries) - len(writer.written)


async def _check_objects(entries: Sequence[UndoEntry], live: KeyStore, *, is_chosen: bool) -> None:
    """Raise RefusalError if the undo would delete objects that must be deleted via Kubernetes."""
    created = {entry.key: entry for entry in entries if entry.previous is None}
    roots = Roots(live)
    await roots.find_above(created)
    below_roots = [entry for entry in created.values() if roots.parse_key(entry.key)]
    progress = KeyProgress(live.hosts, "checked", len(below_roots))
    objects = []
    for keys in _key_batches(below_roots):
        for key, entry in (await live.read_keys(keys)).items():
            if parts := roots.parse_key(key):
                is_changed = value_digest(entry.value) != created[key].written
                is_encrypted = bool(encryption_of(entry.value))
                objects.append(CreatedObject(key, parts, is_changed, is_encrypted))
        progress.advance(len(keys))
    if refusal := refuse_undo(objects, is_chosen=is_chosen):
        raise refusal.error()


def _key_batches(entries: Sequence[UndoEntry]) -> Iterator[list[bytes]]:
    for batch in batches(entries, lambda entry: entry.request_size):
        yield [entry.key for entry in batch]
