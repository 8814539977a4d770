"""Checks against the live cluster whether etcd keys can be restored safely."""

from collections.abc import Sequence

from etcd_cluster.keys import kubernetes, refusals
from etcd_cluster.keys.differences import Difference, objects_of
from etcd_cluster.keys.metadata import read_metadata
from etcd_cluster.keys.outcome import doomed_keys
from etcd_cluster.ssh.key_store import KeyStore
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.keys import KeyRange, KeyValue
from etcd_cluster.state.observed import Observation
from etcd_cluster.workflows.keys.roots import Roots, sample_objects
from etcd_cluster.workflows.keys.source import OpenSource

OWNERS_AT_ONCE = 32  # a small batch, because their sizes are unknown


async def check_writes(
    writes: Sequence[Difference], source: OpenSource, observation: Observation, desired: Desired
) -> None:
    """Raise RefusalError if the writes do not fit in the database or could harm Kubernetes."""
    if refusal := refusals.refuse_full_cluster(writes, observation, desired):
        raise refusal.error()
    containers = sorted(refusals.needed_containers(writes))
    restored = sorted({difference.key for difference in writes}.intersection(containers))
    needed: dict[bytes, set[bytes]] = {}
    for form in {stored.form for stored in objects_of(writes).values()}:
        needed.setdefault(form.resource, set()).add(form.encryption)
    live = refusals.LiveObjects(
        encryptions={
            resource: await _live_encryptions(resource, wanted, source.live)
            for resource, wanted in needed.items()
        },
        containers=await _containers_after(containers, restored, source),
    )
    if refusal := refusals.refuse_objects(writes, live):
        raise refusal.error()


async def _containers_after(
    keys: Sequence[bytes], restored: Sequence[bytes], source: OpenSource
) -> dict[bytes, KeyValue]:
    """Return the Kubernetes namespaces and CRDs at `keys` as they will be after the restore.

    Those in `restored` are read from the snapshot, unless the live object is terminating.
    """
    live = await source.live.read_keys(keys)
    terminating = {key: entry for key, entry in live.items() if kubernetes.is_terminating(entry)}
    return live | await source.keys.read_keys(restored) | terminating


async def _live_encryptions(resource: bytes, wanted: set[bytes], live: KeyStore) -> set[bytes]:
    found = set()
    async for entry in live.read_range(KeyRange.below(resource)):
        found.add(kubernetes.encryption_of(entry.value))
        if found >= wanted:
            break
    return found


async def find_orphaned_objects(writes: Sequence[Difference], live: KeyStore) -> list[bytes]:
    """Return the keys in `writes` that Kubernetes would garbage-collect, as their owner is gone."""
    objects = objects_of(writes)
    restored = {stored.metadata.uid for stored in objects.values()}
    samples: dict[bytes, list[kubernetes.ObjectKey]] = {}
    wanted: dict[bytes, set[str]] = {}
    for stored in objects.values():
        root = stored.parts.root
        for owner in stored.metadata.owners:
            if owner.uid in restored:
                continue
            if root not in samples:
                samples[root] = await sample_objects(Roots(live), root)
            for key in kubernetes.possible_owner_keys(owner, stored.parts, samples[root]):
                wanted.setdefault(key, set()).add(owner.uid)
    # The UID of an encrypted object is unreadable, so a matching name counts as the owner.
    existing: set[str] = set()
    keys = sorted(wanted)
    for first in range(0, len(keys), OWNERS_AT_ONCE):
        for key, entry in (await live.read_keys(keys[first : first + OWNERS_AT_ONCE])).items():
            metadata = read_metadata(entry.value)
            existing |= {metadata.uid} if metadata else wanted[key]
    return doomed_keys(objects, existing)
