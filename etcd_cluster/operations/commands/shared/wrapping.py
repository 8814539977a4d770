"""Breaks sentences into lines of a given width. Pure."""

import re
import textwrap

from etcd_cluster.operations.invocation import PROGRAM

UNBROKEN = re.compile(rf"(?<!\w)'[^']+'(?!\w)|{PROGRAM} [^']*?--stack \S+")
KEPT_BLANK = "\0"
INDENT = "  "  # of the further lines of a sentence


def wrap_text(text: str, width: int) -> str:
    """The text in lines of this width. People copy commands and paths, so these stay whole."""
    return "\n".join(_wrap_line(line, width) for line in text.split("\n"))


def _wrap_line(line: str, width: int) -> str:
    words = line.lstrip()
    margin = line.removesuffix(words)
    is_only_command = bool(margin) and words.startswith(f"{PROGRAM} ")
    if is_only_command or len(line) <= width:
        return line
    joined = UNBROKEN.sub(lambda command: command[0].replace(" ", KEPT_BLANK), line)
    wrapped = textwrap.fill(
        joined,
        width,
        subsequent_indent=margin + INDENT,
        break_long_words=False,
        break_on_hyphens=False,
    )
    return wrapped.replace(KEPT_BLANK, " ")
