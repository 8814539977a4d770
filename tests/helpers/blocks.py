"""Finds the blocks of commands in what a run has printed."""

import re


def printed_blocks(text: str, start: str) -> list[str]:
    """The distinct blocks whose first command matches the pattern `start`, as a user would paste them."""
    return list(dict.fromkeys(re.findall(rf"^ +((?={start})(?:.* &&\n)*.*)$", text, re.MULTILINE)))
