"""Asks a person before a change that loses data."""

import os
import sys
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from etcd_cluster.operations.errors import RefusalError, StoppedError
from etcd_cluster.operations.state.fixes import Again, way


class Question(NamedTuple):
    """A question, and the names to type."""

    text: str
    expected: Sequence[str]
    piped: Sequence[str] = ()  # what scripts for releases before 0.5.0 answer


def no_terminal_refusal() -> RefusalError:
    """The refusal if nobody can answer."""
    agreed = way(Again(add=("--yes",)), when="you agree beforehand", loses_data=True)
    return RefusalError(
        "this command asks before it changes anything, but nobody can answer here.", agreed
    )


def is_unattended() -> bool:
    """Whether standard input is closed or /dev/null, as for a timer. A pipe can have the answer."""
    if sys.stdin is None:
        return True
    return os.fstat(sys.stdin.fileno()).st_rdev == os.stat(os.devnull).st_rdev


def ask_for_consent(questions: Iterable[Question]) -> None:
    """Asks for the names that belong to each question; StoppedError after another answer."""
    for question, expected, piped in questions:
        sys.stderr.write(question)
        sys.stderr.flush()
        try:
            typed = sys.stdin.readline()
        except KeyboardInterrupt:
            sys.stderr.write("\n")
            raise StoppedError("interrupted before anything was changed") from None
        if not typed:
            sys.stderr.write("\n")
            raise no_terminal_refusal()
        names = set(typed.replace(",", " ").split())
        is_of_script = bool(piped) and names == set(piped) and not sys.stdin.isatty()
        if names != set(expected) and not is_of_script:
            raise StoppedError(
                f"'{typed.strip()}' is not {', '.join(expected)}, so nothing was changed"
            )
