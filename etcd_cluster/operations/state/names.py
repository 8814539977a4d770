"""Names of members as people type and read them. Pure."""

from collections.abc import Iterable


def known_spelling(typed: str, known: Iterable[str]) -> str:
    """The known name that differs from the typed one only in upper and lower case; otherwise the typed one."""
    return next((name for name in known if name.lower() == typed.lower()), typed)


def group_by_text(findings: Iterable[tuple[str, str]]) -> list[str]:
    """One line for each text among these pairs of a member and a text, behind the names of all members that have it."""
    names: dict[str, list[str]] = {}
    for name, text in findings:
        names.setdefault(text, []).append(name)
    return [f"{', '.join(members)}: {text}" for text, members in names.items()]
