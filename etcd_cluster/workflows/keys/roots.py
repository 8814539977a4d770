"""Finds the root prefixes under which API servers store objects, for any --etcd-prefix."""

from collections.abc import Iterable
from itertools import chain

from etcd_cluster.keys import kubernetes
from etcd_cluster.keys.kubernetes import ObjectKey
from etcd_cluster.ssh.key_store import FIRST_PAGE, LARGEST_PAGE, KeyStore
from etcd_cluster.state.keys import KeyRange, KeyValue
from etcd_cluster.workflows.keys.progress import KeyProgress


class Roots:
    """Finds and caches the etcd prefixes, such as /registry/, that hold Kubernetes objects."""

    def __init__(self, store: KeyStore) -> None:
        self.store = store
        self._roots = {kubernetes.REGISTRY}
        self._tried = set(self._roots)

    def parse_key(self, key: bytes) -> ObjectKey | None:
        """Parse an etcd key as a Kubernetes object, or return None if not below a known root."""
        return kubernetes.parse_object_key(key, self._roots)

    async def parse(self, entry: KeyValue) -> ObjectKey | None:
        """Parse the entry's etcd key as a Kubernetes object, or return None if it is not one."""
        if kubernetes.is_like_object(entry.value):
            await self.find_above([entry.key])
        return self.parse_key(entry.key)

    async def find_above(self, keys: Iterable[bytes]) -> None:
        """Find and remember the Kubernetes root prefixes (such as /registry/) of these keys."""
        folders = set(chain.from_iterable(map(kubernetes.possible_roots, keys))) - self._tried
        self._tried |= folders
        ranges = [KeyRange.below(kubernetes.namespace_key(folder, b"")) for folder in folders]
        entries = await self.store.read_ranges(ranges, limit=1)
        for key in sorted(entries, key=lambda one: one.count(b"/")):
            folder, kind, _ = key.rsplit(b"/", 2)
            if kind == kubernetes.NAMESPACES and await self._is_namespace(entries[key]):
                self._roots.add(folder + b"/")

    async def _is_namespace(self, entry: KeyValue) -> bool:
        """Return whether the etcd entry is a Kubernetes Namespace, not just named like one."""
        parts = self.parse_key(entry.key)
        if parts and parts.definition:
            return False
        if parts and parts.namespace:
            home = kubernetes.namespace_key(parts.root, parts.namespace)
            return not await self.store.read_keys([home])
        return kubernetes.is_like_object(entry.value)


async def sample_objects(roots: Roots, root: bytes | None) -> list[ObjectKey]:
    """Return one Kubernetes object key per kind below the etcd prefix `root` (None: any prefix)."""
    start, end = KeyRange.below(root or b"/")
    progress = KeyProgress(roots.store.hosts, "looked for Kubernetes in")
    samples: dict[bytes, ObjectKey] = {}
    limit = FIRST_PAGE
    while keys := await roots.store.first_keys(KeyRange(start, end), limit):
        # Each root either has its namespaces in this page, or extends to the page's last key.
        await roots.find_above([keys[-1], *(key for key in keys if b"/namespaces/" in key)])
        objects = list(map(roots.parse_key, keys))
        samples |= {parts.resource: parts for parts in objects if parts}
        if last := objects[-1]:
            start = KeyRange.below(last.resource).end
            limit = FIRST_PAGE
        else:
            start = KeyRange.only(keys[-1]).end
            limit = min(2 * limit, LARGEST_PAGE)
        progress.advance(len(keys))
    return [parts for parts in samples.values() if root in {None, parts.root}]
