"""Asks the user for confirmation before a change that loses data."""

import os
import sys
from collections.abc import Iterable

from etcd_cluster.advice.actions import Again
from etcd_cluster.advice.errors import RefusalError, StoppedError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.command import Question


def no_terminal_refusal() -> RefusalError:
    """Return the refusal for when confirmation is required but nobody can answer."""
    agreed = fix_option(Again(add=("--yes",)), when="you agree beforehand", loses_data=True)
    return RefusalError(
        "this command asks before it changes anything, but nobody can answer here.", agreed
    )


def is_unattended() -> bool:
    """Return whether stdin is closed or /dev/null, as under a timer. A pipe can still answer."""
    if sys.stdin is None:
        return True
    return os.fstat(sys.stdin.fileno()).st_rdev == os.stat(os.devnull).st_rdev


def ask_for_consent(questions: Iterable[Question]) -> None:
    """Ask each question, and raise StoppedError unless the user types the expected names."""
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
