"""Configuration errors and their formatting."""

import json
import sys
from collections.abc import Sequence
from dataclasses import dataclass

from etcd_cluster.common.text_layout import (
    PULUMI_MARGIN,
    output_width,
    paragraphs,
    with_commands,
    with_period,
    wrap_line,
)
from etcd_cluster.common.urls import HIDDEN, hide_secrets_in_text, hide_url_secrets
from etcd_cluster.config.namespace import copy_shared_text, parse_key_path

__all__ = ["HIDDEN", "LONGEST_VALUE", "InvalidConfigError", "Violation", "format_value"]

LONGEST_VALUE = 80
MARGIN = "    "  # before the problem and the fix


@dataclass(frozen=True, kw_only=True)
class Violation:
    """One configuration error: the key, its value, the problem and the fix."""

    key: str
    value: str | None
    problem: str
    fix: str
    commands: tuple[str, ...] = ()  # `pulumi config` commands that apply the fix to a stack file

    def __str__(self) -> str:
        """Return the error without wrapping its lines."""
        return self.text(sys.maxsize)

    def text(self, width: int) -> str:
        """Return the key and its value, and below them the problem, the fix and its commands."""
        fix = self.fix[:1].upper() + self.fix[1:]
        sentences = [with_period(self.problem), fix if fix.endswith("?") else with_period(fix)]
        copy = self.commands and copy_shared_text(parse_key_path(self.key.rpartition(":")[2]))
        if copy:
            sentences.append(f"First {copy}. The next run then prints the command.")
        advice = hide_secrets_in_text(paragraphs(sentences))
        if self.commands and not copy:
            run = with_commands("In the project directory, run", *self.commands)
            advice = paragraphs([advice, run])
        lines = [
            MARGIN + line if line.startswith(" ") else wrap_line(line, MARGIN, MARGIN, width)
            for line in advice.split("\n")
        ]
        return "\n".join([self.key if self.value is None else f"{self.key}: {self.value}", *lines])


class InvalidConfigError(Exception):
    """All errors of an invalid configuration. `source` names the stack file or the call."""

    def __init__(self, source: str, violations: Sequence[Violation]) -> None:
        self.violations = tuple(sorted(set(violations), key=lambda one: (one.key, str(one))))
        count = len(self.violations)
        errors = "1 error" if count == 1 else f"{count} errors"
        # Wrap here, because whoever prints the message leaves indented lines as they are.
        lines = [f"  {one.text(output_width() - PULUMI_MARGIN)}" for one in self.violations]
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
