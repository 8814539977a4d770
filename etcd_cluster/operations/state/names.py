"""Names of members as people type and read them. Pure."""

from collections.abc import Iterable


def known_spelling(typed: str, names: Iterable[str]) -> str:
    """The name that differs from the typed one only in upper and lower case, or the typed one."""
    return next((name for name in names if name.lower() == typed.lower()), typed)


def group_by_text(findings: Iterable[tuple[str, str]]) -> list[str]:
    """One line for each text, behind the names of all members that have it.

    A finding is a pair of a member and a text.
    """
    members_by_text: dict[str, list[str]] = {}
    for member, text in findings:
        members_by_text.setdefault(text, []).append(member)
    return [f"{', '.join(members)}: {text}" for text, members in members_by_text.items()]
