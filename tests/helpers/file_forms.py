"""The forms in which people and tools leave a file on a host."""

import os
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple


class Description(NamedTuple):
    lines: list[str]
    is_link: bool = False
    mode: int = 0o644


def describe(file: Path) -> Description:
    """A missing file is like an empty one, and a final newline does not count."""
    if not file.exists():
        return Description([])
    text = file.read_bytes().decode()
    return Description(
        text.removesuffix("\n").split("\n") if text else [], file.is_symlink(), file.stat().st_mode & 0o777
    )


def _as_link(file: Path) -> None:
    file.symlink_to(file.rename(file.with_name(f".real-{file.name}")))


FORMS: dict[str, Callable[[Path], object]] = {
    "plain": lambda _: None,
    "no final newline": lambda file: file.write_text(file.read_text().rstrip("\n")),
    "blank lines at the end": lambda file: file.write_text(file.read_text() + "\n\n"),
    "CRLF": lambda file: file.write_text(file.read_text(), newline="\r\n"),
    "empty": lambda file: file.write_text(""),
    "missing": Path.unlink,
    "a link": _as_link,
    "another mode": lambda file: file.chmod(0o640),
}


@contextmanager
def immutable(file: Path) -> Iterator[None]:
    """Only root can set the attribute. For other users, a file without write permission is the same."""
    program, before, after = ("chattr", "+i", "-i") if os.geteuid() == 0 else ("chmod", "a-w", "u+w")
    subprocess.run([program, before, file], check=True)
    try:
        yield
    finally:
        subprocess.run([program, after, file], check=True)
