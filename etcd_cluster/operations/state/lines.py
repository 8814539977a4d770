"""Reads output that has a word and its value in each line. Pure."""

from collections import defaultdict


def values_by_word(printed: str) -> defaultdict[str, list[str]]:
    """The values in their order, by the first word of their line."""
    values: defaultdict[str, list[str]] = defaultdict(list)
    for line in printed.splitlines():
        word, _, value = line.partition(" ")
        values[word].append(value)
    return values
