"""Prompts and text wrapping for the terminal in which `init` runs."""

import getpass
import re
import sys
import textwrap

from etcd_cluster.operations.errors import StoppedError

WIDTH = 100  # columns
ERROR_PREFIX = len("000.0s  init refused: ")  # what the program prints before an error
QUOTED = re.compile(r"(?<!\w)'[^']{1,80}'(?!\w)")
NOT_WRITTEN = "nothing was written"


def wrap_line(line: str, first: str = "", later: str = "") -> str:
    """Wrap a line with the indents `first` and `later`, keeping paths and quoted commands whole."""
    joined = QUOTED.sub(lambda quoted: quoted[0].replace(" ", "\0"), line)
    wrapped = textwrap.fill(
        joined,
        WIDTH,
        initial_indent=first,
        subsequent_indent=later,
        break_long_words=False,
        break_on_hyphens=False,
    )
    return wrapped.replace("\0", " ")


def wrap_text(text: str) -> str:
    """Wrap each line of the text, except indented lines, which are meant to be copied."""
    lines = [line if line.startswith(" ") else wrap_line(line) for line in text.split("\n")]
    return "\n".join(lines)


def wrap_error(text: str) -> str:
    """Wrap an error message, leaving room for the prefix of its first line."""
    first, newline, rest = text.partition("\n")
    return wrap_line(first, " " * ERROR_PREFIX).lstrip() + newline + wrap_text(rest)


def tell(text: str) -> None:
    """Print wrapped text to standard error."""
    sys.stderr.write(f"{wrap_text(text)}\n")


def ask(question: str) -> str:
    """Ask a question and return the stripped answer. Raise StoppedError at the end of input."""
    sys.stderr.write(f"{question} ")
    sys.stderr.flush()
    typed = sys.stdin.readline()
    if not typed:
        sys.stderr.write("\n")
        raise StoppedError(f"there was no answer, so {NOT_WRITTEN}")
    return typed.strip()


def ask_secret(question: str) -> str:
    """Ask a question without echoing the answer. Raise StoppedError at the end of input."""
    try:
        return getpass.getpass(f"{question} ")
    except EOFError:
        raise StoppedError(f"there was no answer, so {NOT_WRITTEN}") from None
