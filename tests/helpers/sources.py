"""Lists the files of the project without git, which knows nothing of an unpacked archive."""

import ast
from collections.abc import Iterator
from fnmatch import fnmatch
from functools import cache
from pathlib import Path

PROJECT = Path(__file__).parents[2]
# `make up` runs as root, and no other user can read its .recovery.
IGNORED = [".git", ".recovery/", "venv/", *(PROJECT / ".gitignore").read_text().split()]


@cache
def source_files() -> tuple[Path, ...]:
    """All files and links that .gitignore does not name."""
    return tuple(_files_below(PROJECT))


def _files_below(folder: Path) -> Iterator[Path]:
    for path in sorted(folder.iterdir()):
        if _is_ignored(path):
            continue
        if path.is_dir() and not path.is_symlink():
            yield from _files_below(path)
        else:
            yield path


def _is_ignored(path: Path) -> bool:
    names = [path.name, f"{path.name}/"] if path.is_dir() else [path.name]
    return any(fnmatch(name, pattern) for name in names for pattern in IGNORED)


def parse_file(path: Path) -> ast.Module:
    """Return the syntax tree of a Python file."""
    return ast.parse(path.read_text())
