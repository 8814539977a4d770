"""Matches and groups member names for input and output. Pure."""

from collections.abc import Iterable


def known_spelling(typed: str, names: Iterable[str]) -> str:
    """Return the name that matches `typed` case-insensitively, or else `typed` itself."""
    return next((name for name in names if name.lower() == typed.lower()), typed)


def group_by_text(findings: Iterable[tuple[str, str]]) -> list[str]:
    """Group (member, text) pairs into lines such as "m1, m2: text"."""
    members_by_text: dict[str, list[str]] = {}
    for member, text in findings:
        members_by_text.setdefault(text, []).append(member)
    return [f"{', '.join(members)}: {text}" for text, members in members_by_text.items()]
