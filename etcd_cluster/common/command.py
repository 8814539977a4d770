"""The options and the result of a command. Every command imports this, so avoid slow imports."""

import json
from argparse import ArgumentParser
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import NamedTuple, Self

Spelling = Callable[[str], str]  # maps a member name as typed to its configured spelling


class Answer(NamedTuple):
    """The result of a command: its standard output and its exit code."""

    text: str
    code: int = 0

    @classmethod
    def of_json(cls, values: object, code: int = 0) -> Self:
        """Return the answer to --json."""
        return cls(json.dumps(values, indent=2), code)


@dataclass(frozen=True, kw_only=True)
class CommandOptions:
    """A parsed command line. A command with additional options adds fields in a subclass."""

    command: str
    stack: str = ""  # empty: the desired state is on standard input
    cluster: str = ""  # as it was typed; empty: the only cluster of the stack
    json: bool = False
    # Only some commands have these options.
    dry_run: bool = False
    yes: bool = False

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the command-line arguments for the fields of the subclass to `parser`."""

    @property
    def conflict(self) -> str:
        """The error message if the options are invalid or conflict, otherwise empty."""
        return ""

    @property
    def reads_stack_once(self) -> bool:
        """Whether one read of the state and the configuration is enough for the whole command."""
        return False

    @property
    def has_consent(self) -> bool:
        """Whether the options say that the command need not ask before it changes the cluster."""
        return self.yes

    def with_member_names(self, _spelling: Spelling, /) -> Self:
        """Return the options with member names spelled as in the configuration."""
        return self


class Question(NamedTuple):
    """A confirmation prompt, and the names that the user must type."""

    text: str
    expected: Sequence[str]
    piped: Sequence[str] = ()  # the answer piped in by scripts written before release 0.5.0
