"""Parses script output in which each line is a word followed by a value. Pure."""

from collections import defaultdict


def values_by_word(printed: str) -> defaultdict[str, list[str]]:
    """Group the rest of each line by the line's first word, preserving order."""
    values: defaultdict[str, list[str]] = defaultdict(list)
    for line in printed.splitlines():
        word, _, value = line.partition(" ")
        values[word].append(value)
    return values
