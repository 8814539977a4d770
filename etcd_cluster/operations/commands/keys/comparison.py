"""Compares the chosen keys of a source with the live ones, a page at a time."""

import os
from collections.abc import AsyncIterator

from etcd_cluster.operations.commands.keys.options import KeyOptions
from etcd_cluster.operations.commands.keys.source import OpenSource
from etcd_cluster.operations.commands.shared.tables import draw_table
from etcd_cluster.operations.commands.shared.transfer import QUIET
from etcd_cluster.operations.errors import RefusalError
from etcd_cluster.operations.plan.keys import kubernetes
from etcd_cluster.operations.plan.keys.differences import STATES, KeyComparison
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.key_store import KeyStore
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import ByHand, Command, way
from etcd_cluster.operations.state.keys import KeyRange, KeyValue, merged_ranges


async def compare_keys(options: KeyOptions, source: OpenSource, desired: Desired) -> KeyComparison:
    """RefusalError if a prefix or a namespace has no key in the source."""
    comparison = KeyComparison(lists_keys=not options.is_whole)
    hosts = source.live.hosts
    reported_at = hosts.clock()
    left_out = options.left_out
    for keys in await _chosen_ranges(options, source, desired):
        async for entry, live in _pairs(keys, source):
            if not entry.key.startswith(left_out):
                comparison.add(entry, live)
            if hosts.clock() - reported_at > QUIET:
                reported_at = hosts.clock()
                print_progress(f"compared {sum(comparison.totals.values())} keys")
    return comparison


async def _pairs(
    keys: KeyRange, source: OpenSource
) -> AsyncIterator[tuple[KeyValue, KeyValue | None]]:
    live_entries = source.live.read_range(keys)
    live: KeyValue | None = KeyValue(key=b"")
    async for entry in source.keys.read_range(keys):
        while live and live.key < entry.key:
            live = await anext(live_entries, None)
        yield entry, live if live and live.key == entry.key else None


async def _chosen_ranges(
    options: KeyOptions, source: OpenSource, desired: Desired
) -> list[KeyRange]:
    if options.is_whole:
        return [KeyRange.below(b"")]
    named = {
        f"no key that begins with {prefix!r}": KeyRange.below(os.fsencode(prefix))
        for prefix in options.prefixes
    }
    for name in options.namespaces:
        named[f"no namespace {name}"] = KeyRange.only(kubernetes.NAMESPACES + name.encode())
    for problem, keys in named.items():
        if await source.keys.first_key(keys) is None:
            listing = Command(arguments=("keys", "--from", options.source), stack=desired.stack)
            choose = ByHand(task="choose_keys", words="choose what it lists, or an earlier source")
            raise RefusalError(f"{source.words} has {problem}.", way(listing, choose))
    ranges = list(named.values())
    if options.namespaces:
        async for resource in _resources(source.keys):
            if resource not in kubernetes.MADE_ANEW:
                ranges += [
                    KeyRange.below(resource + f"{name}/".encode()) for name in options.namespaces
                ]
    return merged_ranges(ranges)


async def _resources(store: KeyStore) -> AsyncIterator[bytes]:
    """The prefix of each kind of object that has namespaces. It reads one key of each kind."""
    start, end = KeyRange.below(kubernetes.REGISTRY)
    while key := await store.first_key(KeyRange(start, end)):
        parts = kubernetes.parse_object_key(key)
        start = KeyRange.below(parts.resource).end if parts else key + b"\0"
        if parts and parts.namespace:
            yield parts.resource


def summary_table(title: str, comparison: KeyComparison) -> str:
    """A row for each prefix with differences. For Kubernetes, one for each namespace and kind."""
    groups = comparison.differing_groups
    rows = [
        (
            group.namespace or "-",
            group.prefix or "(no prefix)",
            *(str(counts[one]) for one in STATES),
        )
        for group, counts in groups.items()
    ]
    if any(group.namespace for group in groups):
        return draw_table(title, ("namespace", "kind or prefix", *STATES), rows)
    return draw_table(title, ("prefix", *STATES), [row[1:] for row in rows])
