"""Progress lines on standard error. They never contain secrets, and have a bounded length.

Pulumi reads the output of its commands line by line: pulumi-command hangs at a line of 64 KiB. And it gives the output
to the next run of the command in one variable: Linux does not start a command with a variable of 128 KiB.
"""

import sys
import time
from contextlib import suppress

STARTED = time.monotonic()
LINE = 4000  # characters
TEXT = 40_000  # bytes of one message
TOTAL = 80_000  # bytes of all progress lines of a process
_printed = 0


def print_progress(words: str, *, last: bool = False) -> None:
    """Prints the seconds since the start, then the words. A closed standard error does not interrupt a step.

    The last message is also printed after TOTAL bytes, because it has the reason of a failure.
    """
    global _printed  # noqa: PLW0603
    line = f"{time.monotonic() - STARTED:5.1f}s  {bounded_text(words)}\n"
    if not last:
        if _printed > TOTAL:
            return
        _printed += len(line.encode(errors="replace"))
        if _printed > TOTAL:
            line = "this command has printed too much: its next progress lines are left out\n"
    with suppress(BrokenPipeError):
        sys.stderr.write(line)
        sys.stderr.flush()


def bounded_text(words: str) -> str:
    """The words without the end of very long lines, and without the middle of a very long text."""
    lines = [
        f"{one[:LINE]} [{len(one) - LINE} more characters]" if len(one) > LINE else one
        for one in words.split("\n")
    ]
    text = "\n".join(lines).encode(errors="replace")
    if len(text) <= TEXT:
        return text.decode()
    start, end = (
        text[: TEXT // 2].decode(errors="ignore"),
        text[-TEXT // 2 :].decode(errors="ignore"),
    )
    return f"{start}\n[{len(text) - TEXT} more bytes]\n{end}"
