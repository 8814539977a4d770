"""Names of members as people type them. Pure."""

from collections.abc import Iterable


def spelled(typed: str, known: Iterable[str]) -> str:
    """The known name that differs from the typed one only in upper and lower case; otherwise the typed one."""
    return next((name for name in known if name.lower() == typed.lower()), typed)
