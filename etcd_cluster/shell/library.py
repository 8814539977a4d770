"""Assembles host scripts from the shell library, whose parts are the *.sh files in this directory.

A script includes a part with the line `source "$LIBRARY/PART.sh"`. That directory does not exist on
hosts: the line is replaced with the part before the script is sent. An installed script therefore
depends on no other file set, and still works after a rollback.
"""

import re
from functools import cache
from pathlib import Path

FOLDER = Path(__file__).parent
_SOURCE = re.compile(r'^source "\$LIBRARY/(\w+)\.sh"\n', re.MULTILINE)
_COMMENT_OR_EMPTY_LINE = re.compile(r"^ *(#.*)?\n", re.MULTILINE)


def source_line(part: str) -> str:
    """Return the `source` line that includes this library part in a script."""
    return f'source "$LIBRARY/{part}.sh"\n'


def with_parts(text: str) -> str:
    """Inline the library parts that the script sources, recursively and each only once."""
    included: set[str] = set()

    def include(line: re.Match[str]) -> str:
        part = line[1]
        if part in included:
            return ""
        included.add(part)
        return _SOURCE.sub(include, _part_text(part))

    return _SOURCE.sub(include, text)


@cache
def program_text(file: Path) -> str:
    """Return a script to install on hosts, with its parts inlined and its own comments kept."""
    return with_parts(file.read_text())


@cache
def script_text(first_part: str, *files: Path) -> str:
    """Join `first_part` and the files into a one-off script: parts inlined, comments removed."""
    texts = [source_line(first_part), *(file.read_text() for file in files)]
    return with_parts(without_comments("".join(texts)))


def without_comments(text: str) -> str:
    """Remove empty lines and comment-only lines, even inside quoted strings."""
    return _COMMENT_OR_EMPTY_LINE.sub("", text)


@cache
def _part_text(part: str) -> str:
    return without_comments((FOLDER / f"{part}.sh").read_text())
