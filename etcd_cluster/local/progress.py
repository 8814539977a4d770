"""Prints progress lines to standard error. They never contain secrets, and their size is limited.

Pulumi reads the output of its commands line by line, and pulumi-command hangs on a line of 64 KiB.
It also passes the output to the next run of the command in one environment variable, and Linux
cannot start a process with a variable of 128 KiB.
"""

import sys
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress

from etcd_cluster.common.text_layout import PULUMI_MARGIN, output_width, wrap_text
from etcd_cluster.common.urls import hide_secrets_in_text

STARTED = time.monotonic()
LINE = 4000  # characters
TEXT = 40_000  # bytes of one message
TOTAL = 80_000  # bytes of all progress lines of a process
_printed = 0
# Each gets a line and whether it is a last message, and returns True if it has printed the line.
LINE_DISPLAYS: set[Callable[[str, bool], bool]] = set()
# Other places that show each step. The step runs in their context.
STEP_DISPLAYS: set[Callable[[str], AbstractContextManager[None]]] = set()


def print_progress(message: str, *, last: bool = False) -> None:
    """Print a progress line to stderr, prefixed with the seconds since the process started.

    Progress lines are dropped once the process has printed TOTAL bytes of them. A `last` message is
    the command's result: it has no prefix and is always printed.
    """
    global _printed  # noqa: PLW0603
    line = _progress_line(message, "" if last else f"{time.monotonic() - STARTED:5.1f}s  ")
    if not last:
        if _printed > TOTAL:
            return
        _printed += len(line.encode(errors="replace"))
        if _printed > TOTAL:
            line = "this command has printed too much: its next progress lines are left out\n"
    if any(show(line, last) for show in LINE_DISPLAYS):
        return
    with suppress(BrokenPipeError):  # a closed standard error must not interrupt a step
        sys.stderr.write(line)
        sys.stderr.flush()


def _progress_line(message: str, seconds: str) -> str:
    width = output_width() - PULUMI_MARGIN
    text = wrap_text(bounded_text(message), width, prefix=len(seconds), hanging="")
    return f"{seconds}{text}\n"


@contextmanager
def shown_step(text: str, action: str) -> Iterator[None]:
    """Print `text` when a step starts, and show `action` in progress displays while it runs."""
    print_progress(text)
    with ExitStack() as displays:
        for show in STEP_DISPLAYS:
            displays.enter_context(show(action))
        yield


def bounded_text(text: str) -> str:
    """Hide URL secrets, truncate long lines, and cut the middle out of a very long text."""
    lines = map(_bounded_line, hide_secrets_in_text(text).split("\n"))
    encoded = "\n".join(lines).encode(errors="replace")
    if len(encoded) <= TEXT:
        return encoded.decode()
    start = encoded[: TEXT // 2].decode(errors="ignore")
    end = encoded[-TEXT // 2 :].decode(errors="ignore")
    return f"{start}\n[{len(encoded) - TEXT} more bytes]\n{end}"


def _bounded_line(line: str) -> str:
    if len(line) <= LINE:
        return line
    return f"{line[:LINE]} [{len(line) - LINE} more characters]"
