"""Text helpers for messages: pluralization, and joining a problem with its fix."""

from collections.abc import Iterable

from etcd_cluster.config.urls import hide_secrets_in_text


def count_text(count: int, singular: str, plural: str = "") -> str:
    """Return a count with its noun, such as "2 members". `plural` defaults to adding an s."""
    if count == 1:
        return f"1 {singular}"
    return f"{count} {plural or singular + 's'}"


def join_sentences(*texts: str) -> str:
    """Join the non-empty texts with spaces, adding none after a line break."""
    whole = ""
    for text in filter(None, texts):
        whole += text if text.endswith("\n") else f"{text} "
    return whole.removesuffix(" ")


def problem_with_fix(problem: str, fix: Iterable[object]) -> str:
    """Return the problem followed by its fix. Alternative fixes each start a new line."""
    ways = [str(way).rstrip() for way in fix]
    if problem and ways and not problem.endswith((".", "\n")):
        problem += "."
    if len(ways) > 1:
        return hide_secrets_in_text("\n".join(filter(None, [problem.rstrip(), *ways])))
    return hide_secrets_in_text(join_sentences(problem, *ways).rstrip())
