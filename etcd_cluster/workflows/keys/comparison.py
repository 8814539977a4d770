"""Compares the selected etcd keys of a source with the live keys, one page at a time."""

import os
from collections.abc import AsyncIterator

from etcd_cluster.advice.actions import Again, Command
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.keys import kubernetes
from etcd_cluster.keys.differences import STATES, KeyComparison
from etcd_cluster.keys.earlier import earlier_option
from etcd_cluster.keys.summary import summary_groups
from etcd_cluster.local.tables import draw_table
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.keys import KeyRange, KeyValue, merged_ranges, printable_key
from etcd_cluster.workflows.keys.progress import KeyProgress
from etcd_cluster.workflows.keys.roots import Roots, sample_objects
from etcd_cluster.workflows.keys.selection import KeySelection
from etcd_cluster.workflows.keys.source import OpenSource


async def compare_keys(
    selection: KeySelection, source: OpenSource, desired: Desired
) -> KeyComparison:
    """Compare the etcd keys of a snapshot or an earlier revision with the live cluster.

    Raise RefusalError if a requested prefix or namespace matches no key.
    """
    comparison = KeyComparison(lists_keys=not selection.is_whole)
    roots = Roots(source.keys)
    progress = KeyProgress(source.live.hosts, "compared")
    left_out = selection.left_out
    for keys in await _chosen_ranges(selection, source, roots, desired):
        comparison.skip()
        async for entry, live in _pairs(keys, source):
            if entry is None or entry.key.startswith(left_out):
                comparison.skip()
            else:
                comparison.add(entry, live, await roots.parse(entry))
            progress.advance(1)
    return comparison


async def _pairs(
    keys: KeyRange, source: OpenSource
) -> AsyncIterator[tuple[KeyValue | None, KeyValue | None]]:
    """Yield (old entry, live entry) for each etcd key in the range, with None for a missing one.

    Old entries come from `source`, a snapshot or earlier revision. Stop after its last key.
    """
    live_entries = source.live.read_range(keys)
    live = await anext(live_entries, None)
    async for entry in source.keys.read_range(keys):
        while live and live.key < entry.key:
            yield None, live
            live = await anext(live_entries, None)
        if live and live.key == entry.key:
            yield entry, live
            live = await anext(live_entries, None)
        else:
            yield entry, None


async def _chosen_ranges(
    selection: KeySelection, source: OpenSource, roots: Roots, desired: Desired
) -> list[KeyRange]:
    if selection.is_whole:
        return [KeyRange.below(b"")]
    named = {
        f"no key that starts with {prefix!r}": KeyRange.below(os.fsencode(prefix))
        for prefix in selection.prefixes
    }
    ranges = []
    if selection.namespaces:
        root, resources = await _find_resources(selection, roots)
        for name in selection.namespaces:
            problem = f"no namespace {name} below {printable_key(root)}"
            named[problem] = KeyRange.only(kubernetes.namespace_key(root, name.encode()))
            ranges += [KeyRange.below(resource + f"{name}/".encode()) for resource in resources]
    for problem, keys in named.items():
        if not await source.keys.first_keys(keys):
            earlier = earlier_option(source.earlier, selection.choice, desired.stack)
            arguments = ("keys", "--from", selection.source)
            listing = fix_option(
                Command(arguments=arguments, stack=desired.stack),
                when="you want to see all that is missing",
            )
            raise RefusalError(f"{source.description} has {problem}.", earlier, listing)
    return merged_ranges([*named.values(), *ranges])


async def _find_resources(selection: KeySelection, roots: Roots) -> tuple[bytes, list[bytes]]:
    """Return the Kubernetes root prefix, and the prefixes of the namespaced kinds to restore."""
    samples = await sample_objects(roots, selection.root)
    in_use = sorted({parts.root for parts in samples if parts.kind == kubernetes.NAMESPACES})
    if len(in_use) > 1:
        raise RefusalError(
            f"the source has the keys of {len(in_use)} Kubernetes clusters.",
            *(
                fix_option(
                    Again(add=("--etcd-prefix", name)), when=f"you mean the one below {name}"
                )
                for name in map(printable_key, in_use)
            ),
        )
    [root] = in_use or [selection.root or kubernetes.REGISTRY]
    return root, [
        parts.resource
        for parts in samples
        if parts.root == root and parts.namespace and parts.kind not in kubernetes.RECREATED_KINDS
    ]


def summary_table(title: str, comparison: KeyComparison) -> str:
    """Return a table of differences per prefix or, for Kubernetes, per namespace and kind."""
    groups = summary_groups(comparison)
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
