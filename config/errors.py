"""Configuration errors and their formatting."""

import json
from collections.abc import Sequence
from dataclasses import dataclass

from etcd_cluster.config.urls import HIDDEN, hide_secrets_in_text, hide_url_secrets

__all__ = ["HIDDEN", "LONGEST_VALUE", "InvalidConfigError", "Violation", "format_value"]

LONGEST_VALUE = 80


@dataclass(frozen=True, kw_only=True)
class Violation:
    """One configuration error: the key, its value, the problem and the fix."""

    key: str
    value: str | None
    problem: str
    fix: str
    commands: tuple[str, ...] = ()  # `pulumi config` commands that apply the fix to a stack file

    def __str__(self) -> str:
        """Return the key and its value, the problem and the fix, then each command on a line."""
        subject = self.key if self.value is None else f"{self.key}: {self.value}"
        advice = hide_secrets_in_text(f"{self.problem}; {self.fix}")
        return "\n      ".join([f"{subject}\n    {advice}", *self.commands])


class InvalidConfigError(Exception):
    """All errors of an invalid configuration. `source` names the stack file or the call."""

    def __init__(self, source: str, violations: Sequence[Violation]) -> None:
        self.violations = tuple(sorted(set(violations), key=lambda one: (one.key, str(one))))
        count = len(self.violations)
        errors = "1 error" if count == 1 else f"{count} errors"
        lines = [f"  {violation}" for violation in self.violations]
        super().__init__("\n".join([f"{source} has {errors}:", *lines]))


def format_value(value: object) -> str | None:
    """Format a value as one short line of JSON for an error message. None stays None."""
    if value is None:
        return None
    if isinstance(value, str):
        value = hide_url_secrets(value)
    line = " ".join(json.dumps(value, ensure_ascii=False).split())
    if not isinstance(value, str):
        line = hide_url_secrets(line)
    return line if len(line) <= LONGEST_VALUE else f"{line[:LONGEST_VALUE]}..."
