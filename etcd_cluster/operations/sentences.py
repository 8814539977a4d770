"""Joins a problem and its fix to one text."""

from collections.abc import Iterable


def join_sentences(*texts: str) -> str:
    """The texts one after the other, with a blank between two, but none after a line break."""
    whole = ""
    for text in filter(None, texts):
        whole += text if text.endswith("\n") else f"{text} "
    return whole.removesuffix(" ")


def problem_with_fix(problem: str, fix: Iterable[object]) -> str:
    """The problem, and then its fix. If the fix has several ways, each one begins a line."""
    ways = [str(way).rstrip() for way in fix]
    if problem and ways and not problem.endswith((".", "\n")):
        problem += "."
    if len(ways) > 1:
        return "\n".join(filter(None, [problem.rstrip(), *ways]))
    return join_sentences(problem, *ways).rstrip()
