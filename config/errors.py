"""The errors of a configuration, and how they are printed."""

import json
from collections.abc import Sequence
from dataclasses import dataclass

HIDDEN = "[secret]"
LONGEST_VALUE = 80


@dataclass(frozen=True, kw_only=True)
class Violation:
    """One error: the key, its value, the problem and the fix."""

    key: str
    value: str | None
    problem: str
    fix: str

    def __str__(self) -> str:
        """The error in two lines."""
        subject = self.key if self.value is None else f"{self.key}: {self.value}"
        return f"{subject}\n    {self.problem}; {self.fix}"


class InvalidConfigError(Exception):
    """A configuration that is not valid, with all its errors."""

    def __init__(self, stack: str, refusals: Sequence[Violation]) -> None:
        self.stack = stack
        self.refusals = tuple(sorted(set(refusals), key=lambda one: (one.key, str(one))))
        many = "1 error" if len(self.refusals) == 1 else f"{len(self.refusals)} errors"
        super().__init__(
            "\n".join([f"Pulumi.{stack}.yaml has {many}:", *(f"  {one}" for one in self.refusals)])
        )


def format_value(value: object) -> str | None:
    """The value as an error prints it: short, on one line, as JSON. None if there is no value."""
    if value is None:
        return None
    line = " ".join(json.dumps(value, ensure_ascii=False).split())
    return line if len(line) <= LONGEST_VALUE else f"{line[:LONGEST_VALUE]}..."
