"""Joins a problem and its fix to one text."""

from collections.abc import Iterable


def join_sentences(*texts: str) -> str:
    """The texts one after the other. One that ends with a line break has lines that must stay apart."""
    return "".join(
        text if text.endswith("\n") else f"{text} " for text in texts if text
    ).removesuffix(" ")


def problem_with_fix(problem: str, fix: Iterable[object]) -> str:
    """The problem, and then its fix. If the fix has several ways, each one begins a line."""
    ways = [str(way).rstrip() for way in fix]
    sentence = f"{problem}." if problem and ways and not problem.endswith((".", "\n")) else problem
    if len(ways) > 1:
        return "\n".join(filter(None, [sentence.rstrip(), *ways]))
    return join_sentences(sentence, *ways).rstrip()
