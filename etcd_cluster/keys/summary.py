"""Reduces a comparison of etcd keys to the rows of a table that fits on a screen. Pure."""

import re
from collections import defaultdict
from collections.abc import Callable

from etcd_cluster.keys.differences import (
    STATES,
    Counts,
    GroupCounts,
    KeyComparison,
    KeyGroup,
    no_counts,
)
from etcd_cluster.state.keys import MOST_LINES

FIRST_DIRECTORY = re.compile("/?[^/]*/")
OTHERS = KeyGroup("", "(all others)")


def differing(groups: GroupCounts) -> GroupCounts:
    """Return the groups that have missing or changed keys, sorted by name."""
    return {group: groups[group] for group in sorted(groups) if _differences(groups[group])}


def _differences(counts: Counts) -> int:
    return counts["missing"] + counts["changed"]


def summary_groups(comparison: KeyComparison) -> GroupCounts:
    """Return at most MOST_LINES groups that together count all missing and changed keys.

    If there are too many, widen the groups. If that is not enough, merge the smallest ones.
    """
    is_long = sum(map(bool, map(_differences, comparison.counts.values()))) > MOST_LINES
    groups = differing(_merged(comparison.counts, _widened) if is_long else comparison.counts)
    if len(groups) <= MOST_LINES:
        return groups
    by_size = sorted(groups, key=lambda group: -_differences(groups[group]))
    largest = {group: groups.pop(group) for group in by_size[: MOST_LINES - 1]}
    return largest | _merged(groups, lambda _: OTHERS)


def _widened(group: KeyGroup) -> KeyGroup:
    if group.namespace:
        return KeyGroup(group.namespace, "(all)")
    directory = FIRST_DIRECTORY.match(group.prefix)
    return KeyGroup("", directory[0]) if directory else group


def _merged(groups: GroupCounts, target_of: Callable[[KeyGroup], KeyGroup]) -> GroupCounts:
    merged: GroupCounts = defaultdict(no_counts)
    for group, counts in groups.items():
        total = merged[target_of(group)]
        for state in STATES:
            total[state] += counts[state]
    return merged
