"""Packs several files into one plain-text bundle that a shell can unpack and a preview can show."""

import re
from collections.abc import Mapping
from dataclasses import dataclass

_PLAIN = r"[A-Za-z0-9][A-Za-z0-9._-]*"
_HEADER = re.compile(r"^==> \S+ [0-7]{4}$", re.MULTILINE)


@dataclass(frozen=True, kw_only=True)
class File:
    """A file in a bundle: its content, which ends in a newline, and its octal mode."""

    content: str
    mode: str = "0644"


def pack(files: Mapping[str, File]) -> str:
    """Concatenate the files, each after a `==> NAME MODE` header.

    A name may include one directory, as in `check/status`. Raise ValueError if a shell could not
    unpack the result.
    """
    parts = []
    for name, file in sorted(files.items()):
        if not re.fullmatch(rf"{_PLAIN}(/{_PLAIN})?", name):
            raise ValueError(f"{name!r} is not a plain file name")
        if not file.content.endswith("\n"):
            raise ValueError(f"{name} does not end in a newline")
        if _HEADER.search(file.content):
            raise ValueError(f"{name} has a line that looks like the header of another file")
        parts.append(f"==> {name} {file.mode}\n{file.content}")
    return "".join(parts)


def pack_public(texts: Mapping[str, str]) -> str:
    """Pack non-secret files as world-readable. Files that start with `#!` are executable."""
    return pack({name: _public_file(text) for name, text in texts.items()})


def _public_file(text: str) -> File:
    return File(content=text, mode="0755" if text.startswith("#!") else "0644")
