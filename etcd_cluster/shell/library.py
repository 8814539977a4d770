"""The library of all shell on hosts: its parts are the files beside this one.

A script names each part that it uses in a line `source "$LIBRARY/PART.sh"`. No host has such a
folder: the line is replaced with the part before the script leaves this machine. So an installed
program needs no file of another file set, and still works after a rollback.
"""

import re
from functools import cache
from pathlib import Path

FOLDER = Path(__file__).parent
_SOURCE = re.compile(r'^source "\$LIBRARY/(\w+)\.sh"\n', re.MULTILINE)
_COMMENT_OR_EMPTY_LINE = re.compile(r"^ *(#.*)?\n", re.MULTILINE)


def source_line(part: str) -> str:
    """The line with which a script names this part."""
    return f'source "$LIBRARY/{part}.sh"\n'


def with_parts(text: str) -> str:
    """The text with the parts that it names, and with the parts that those name. Each one once."""
    included: set[str] = set()

    def include(line: re.Match[str]) -> str:
        part = line[1]
        if part in included:
            return ""
        included.add(part)
        return _SOURCE.sub(include, _part_text(part))

    return _SOURCE.sub(include, text)


def program_text(file: Path) -> str:
    """The text of a file that is installed on hosts. It keeps its own comments."""
    return with_parts(file.read_text())


@cache
def script_text(first_part: str, *files: Path) -> str:
    """The text of scripts that run once, one after the other. Nobody reads their comments."""
    texts = [source_line(first_part), *(file.read_text() for file in files)]
    return with_parts(without_comments("".join(texts)))


def without_comments(text: str) -> str:
    """The text without empty lines and lines with only a comment, even those between quotes."""
    return _COMMENT_OR_EMPTY_LINE.sub("", text)


@cache
def _part_text(part: str) -> str:
    return without_comments((FOLDER / f"{part}.sh").read_text())
