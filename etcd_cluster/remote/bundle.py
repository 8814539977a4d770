"""Packs several files into one plain text, which a shell can unpack and a preview can show."""

import re
from collections.abc import Mapping
from dataclasses import dataclass

_PLAIN = r"[A-Za-z0-9][A-Za-z0-9._-]*"
_HEADER = re.compile(r"^==> \S+ [0-7]{4}$", re.MULTILINE)


@dataclass(frozen=True, kw_only=True)
class File:
    """One file: text that ends in a newline, and its mode in octal digits."""

    content: str
    mode: str = "0644"


def pack(files: Mapping[str, File]) -> str:
    """The files as `==> NAME MODE` headers, each followed by its content.

    A name may include one directory: `check/status`. ValueError if a shell cannot unpack them.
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
    """The same for files without secrets. Files that begin with `#!` are executable."""
    return pack({name: _public_file(text) for name, text in texts.items()})


def _public_file(text: str) -> File:
    return File(content=text, mode="0755" if text.startswith("#!") else "0644")
