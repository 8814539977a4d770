"""Files that a configuration names: whether they exist, and their checksums from the files that projects publish."""

import hashlib
import json
import os
import re
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from functools import cache
from pathlib import Path, PurePosixPath
from typing import Protocol

from etcd_cluster.config.types import SHA256_DIGITS

CHECKSUMS = "SHA256SUMS"
PUBLISHED = re.compile(r"(.+[.-])?(sha(256|512)(sums?)?|checksums?)(\.txt)?", re.IGNORECASE)
DIGITS = r"(?P<digits>[0-9A-Fa-f]{64}|[0-9A-Fa-f]{128})"
LINES = (
    rf"{DIGITS}[ \t]+\*?(\./)?(?P<name>.+)",
    rf"SHA(2-)?(256|512) ?\((\./)?(?P<name>.+)\) ?= ?{DIGITS}",
)
DAMAGED = ""  # instead of the SHA-256 of a file that has another SHA-512 than the published one
ANOTHER_SHA512 = (
    "does not match the SHA-512 checksum in the same directory",
    "download the file and its checksum again",
)


class Files(Protocol):
    """What the configuration reads from the file system. Paths are relative to the project."""

    def exists(self, path: str) -> bool:
        """Whether this file or directory exists."""
        ...

    def text(self, path: str) -> str:
        """The text of a file; empty if it cannot be read."""
        ...

    def checksums(self, directory: str, names: Collection[str]) -> Mapping[str, str] | None:
        """Name to SHA-256, or DAMAGED, of files with a published checksum; None if there is no checksum file."""
        ...


class LocalFiles:
    """The files of this machine."""

    def exists(self, path: str) -> bool:
        """Whether this file or directory exists."""
        return os.path.exists(
            path
        )  # Path.exists raises if the name is too long, or its folder cannot be entered

    def text(self, path: str) -> str:
        """The text of a file; empty if it cannot be read."""
        try:
            return Path(path).read_text()
        except (OSError, ValueError):
            return ""

    def checksums(self, directory: str, names: Collection[str]) -> Mapping[str, str] | None:
        """Name to SHA-256, or DAMAGED, of files with a published checksum; None if there is no checksum file."""
        texts = list(_texts(Path(directory)))
        published = {
            name: digits for text in texts for name, digits in parse_checksums(text).items()
        }
        found = {
            name: _sha256(Path(directory) / name, published[name])
            for name in names
            if name in published
        }
        return (
            {name: sha256 for name, sha256 in found.items() if sha256 is not None}
            if texts
            else None
        )


def parse_checksums(text: str) -> dict[str, str]:
    """File name to SHA-256 or SHA-512, in lower case, from the output of `sha256sum`, `shasum` or `openssl dgst`."""
    lines = (re.fullmatch(form, line.strip()) for line in text.splitlines() for form in LINES)
    return {line["name"]: line["digits"].lower() for line in lines if line}


def checksum_beside(source: str, files: Files) -> str | None:
    """The SHA-256 of a file from the checksum files in the same directory, or DAMAGED; None if there is none."""
    file = PurePosixPath(source)
    return (files.checksums(str(file.parent), [file.name]) or {}).get(file.name)


def _texts(directory: Path) -> Iterator[str]:
    """The checksum files of a directory: first those for SHA-512, last SHA256SUMS, which has the last word."""
    try:
        paths = [path for path in directory.iterdir() if PUBLISHED.fullmatch(path.name)]
    except OSError:
        return
    for path in sorted(
        paths, key=lambda path: (path.name == CHECKSUMS, "512" not in path.name, path.name)
    ):
        with suppress(OSError, UnicodeDecodeError):
            data = path.read_bytes()
            yield data.decode(
                json.detect_encoding(data)
            )  # PowerShell writes UTF-16, and a byte order mark


def _sha256(path: Path, published: str) -> str | None:
    """The SHA-256 of a file: the published one, or that of the file if its SHA-512 is the published one."""
    if len(published) == SHA256_DIGITS:
        return published
    try:
        now = path.stat()
        sha512, sha256 = _digests(path, now.st_mtime_ns, now.st_size)
    except OSError:
        return None
    return sha256 if sha512 == published else DAMAGED


@cache  # several rules ask for the same image
def _digests(path: Path, *_: int) -> tuple[str, str]:
    with path.open("rb") as one, path.open("rb") as other:
        return hashlib.file_digest(one, "sha512").hexdigest(), hashlib.file_digest(
            other, "sha256"
        ).hexdigest()
