"""Prompts and messages for the terminal in which `init` runs."""

import getpass
import sys

from etcd_cluster.advice.errors import StoppedError
from etcd_cluster.common.text_layout import wrap_text

NOT_WRITTEN = "nothing was written"


def tell(text: str) -> None:
    """Print wrapped text to standard error."""
    sys.stderr.write(f"{wrap_text(text, hanging='')}\n")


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
