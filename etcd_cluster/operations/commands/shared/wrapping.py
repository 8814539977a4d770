"""Wraps text to a given width. Pure."""

import re
import textwrap

from etcd_cluster.operations.invocation import PROGRAM

UNBROKEN = re.compile(rf"(?<!\w)'[^']+'(?!\w)|{PROGRAM} [^']*?--stack \S+")
KEPT_BLANK = "\0"
INDENT = "  "  # for continuation lines


def wrap_text(text: str, width: int) -> str:
    """Wrap the text to `width`, keeping commands and paths unbroken so that they can be copied."""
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
