"""Lays out every message: the problem, then the fix with its numbered steps and commands.

A message is plain text with one convention. An indented line is a command or quoted output, and is
never broken, unless it is an item of a list. All other lines are prose, which `wrap_text` breaks
when the message is printed.
"""

import os
import re
import textwrap
from collections.abc import Iterable, Sequence

WIDTH = 100  # columns
PULUMI_MARGIN = 4  # before each line under Diagnostics
COMMAND_MARGIN = "  "
LIST_MARKER = re.compile(r" *(\d+\.|-) ")
QUOTED = re.compile(r"(?<!\w)'(?:[^']{1,80}|(?=[^']*/)[^']+)'(?!\w)")  # a path can be longer
CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")  # all except tab and newline
NO_CHANGE = "Nothing was changed."
NO_HOST_CHANGED = "No host was changed."  # in a run of Pulumi, which may have created resources
KEPT_BLANK = "\0"


def output_width() -> int:
    """Return the line width for messages: $COLUMNS if it is at least 40, or else WIDTH."""
    columns = os.environ.get("COLUMNS", "")
    return int(columns) if columns.isdecimal() and int(columns) >= 40 else WIDTH


def with_commands(lead: str, *commands: str) -> str:
    """Return `lead` and a colon, followed by a block of commands that is safe to paste.

    The commands are joined with `&&`, so that none runs after a failure.
    """
    return with_lines(lead, *" &&\n".join(commands).split("\n"))


def with_lines(lead: str, *lines: str) -> str:
    """Return `lead` and a colon, followed by these lines, which are indented and never wrapped."""
    return "".join([f"{lead}:\n", *(f"{COMMAND_MARGIN}{line}\n" for line in lines)])


def escape_controls(text: str) -> str:
    """Replace the characters that a terminal would interpret with escapes, as JSON writes them."""
    return CONTROL.sub(lambda control: f"\\u{ord(control[0]):04x}", text.replace("\r\n", "\n"))


def sentence(text: str) -> str:
    """Capitalize the text and end it with a period, unless its last line is a command or empty."""
    return with_period(text[:1].upper() + text[1:])


def with_period(text: str) -> str:
    """Add a final period, unless the text has one or ends with a newline or an indented command."""
    last_line = text.rpartition("\n")[2]
    return text if not last_line or text.endswith(".") or _is_verbatim(last_line) else f"{text}."


def _is_verbatim(line: str) -> bool:
    return line.startswith(" ") and not LIST_MARKER.match(line)


def numbered_steps(heading: str, steps: Sequence[str]) -> str:
    """Return the heading, and below it the steps as a numbered list."""
    lines = [f"{heading}:"]
    for number, step in enumerate(steps, 1):
        marker = f"  {number}. "
        lines.append(marker + textwrap.indent(sentence(step), " " * len(marker)).strip())
    return "\n".join([*lines, ""])


def paragraphs(texts: Iterable[str]) -> str:
    """Join the non-empty texts with single newlines, removing their trailing whitespace."""
    return "\n".join(text.rstrip() for text in texts if text)


def wrap_text(text: str, width: int = WIDTH, *, prefix: int = 0, hanging: str = "  ") -> str:
    """Break the prose of a message into lines. Words, paths and quoted commands stay whole.

    `prefix` is the number of columns that the caller prints before the first line.
    """
    first, *rest = escape_controls(text).split("\n")
    lines = [_wrap_line(first, width, prefix, hanging)]
    return "\n".join(lines + [_wrap_line(line, width, 0, hanging) for line in rest])


def _wrap_line(line: str, width: int, prefix: int, hanging: str) -> str:
    marker = LIST_MARKER.match(line)
    if prefix + len(line) <= width or _is_verbatim(line):
        return line
    later = " " * marker.end() if marker else hanging
    return wrap_line(line, " " * prefix, later, width)[prefix:]


def wrap_line(line: str, first: str = "", later: str = "", width: int = WIDTH) -> str:
    """Break one line of prose. The first line starts with `first`, and all others with `later`."""
    wrapped = textwrap.fill(
        QUOTED.sub(lambda quoted: quoted[0].replace(" ", KEPT_BLANK), line),
        width,
        initial_indent=first,
        subsequent_indent=later,
        break_long_words=False,
        break_on_hyphens=False,
    )
    return wrapped.replace(KEPT_BLANK, " ")


def wrap_for_pulumi(text: str, label: str = "") -> str:
    """Wrap a message, leaving room for Pulumi's indentation and its label, such as "warning: "."""
    return wrap_text(text, output_width() - PULUMI_MARGIN, prefix=len(label), hanging="")


def count_text(count: int, singular: str, plural: str = "") -> str:
    """Return a count with its noun, such as "2 members". `plural` defaults to adding an s."""
    if count == 1:
        return f"1 {singular}"
    return f"{count} {plural or singular + 's'}"
