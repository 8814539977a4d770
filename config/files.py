"""Reads the local files that a configuration refers to, and their published checksums."""

import hashlib
import os
import re
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from functools import cache
from pathlib import Path, PurePosixPath
from typing import Protocol

from etcd_cluster.common.decoding import read_user_text
from etcd_cluster.config.types import SHA256_DIGITS

CHECKSUMS = "SHA256SUMS"
CHECKSUM_FILE = re.compile(r"(.+[.-])?(sha(256|512)(sums?)?|checksums?)(\.txt)?", re.IGNORECASE)
DIGITS = r"(?P<digits>[0-9A-Fa-f]{64}|[0-9A-Fa-f]{128})"
GNU_LINE = rf"{DIGITS}[ \t]+\*?(\./)?(?P<name>.+)"
BSD_LINE = rf"SHA(2-)?(256|512) ?\((\./)?(?P<name>.+)\) ?= ?{DIGITS}"
DAMAGED = ""  # replaces the SHA-256 of a file that does not match its published SHA-512
ANOTHER_SHA512 = (
    "does not match the SHA-512 checksum in the same directory",
    "download the file and its checksum again",
)


class Files(Protocol):
    """The file system access that validation needs. Paths are relative to the project."""

    def exists(self, path: str) -> bool:
        """Return whether this file or directory exists."""
        ...

    def text(self, path: str) -> str:
        """Return the content of a file, or an empty string if it cannot be read."""
        ...

    def checksums(self, directory: str, names: Collection[str]) -> Mapping[str, str] | None:
        """Return the SHA-256 of each file in `names` that the directory's checksum files list.

        Return None if the directory has no checksum files. If a file does not match the SHA-512
        listed for it, its value is the constant DAMAGED.
        """
        ...


class LocalFiles:
    """The implementation of `Files` for the local file system."""

    def exists(self, path: str) -> bool:
        """Return whether this file or directory exists."""
        # Path.exists raises if the name is too long, or if its folder cannot be entered.
        return os.path.exists(path)

    def text(self, path: str) -> str:
        """Return the content of a file, or an empty string if it cannot be read."""
        try:
            return read_user_text(Path(path))
        except OSError, ValueError:
            return ""

    def checksums(self, directory: str, names: Collection[str]) -> Mapping[str, str] | None:
        """Return the SHA-256 of each file in `names` that the directory's checksum files list.

        Return None if the directory has no checksum files. If a file does not match the SHA-512
        listed for it, its value is the constant DAMAGED.
        """
        texts = list(_checksum_texts(Path(directory)))
        if not texts:
            return None
        published = parse_checksums("\n".join(texts))
        checksums = {}
        for name in names:
            if name not in published:
                continue
            sha256 = _sha256(Path(directory) / name, published[name])
            if sha256 is not None:
                checksums[name] = sha256
        return checksums


def parse_checksums(text: str) -> dict[str, str]:
    """Parse output of `sha256sum`, `shasum` or `openssl` into lower-case checksums by name."""
    checksums = {}
    for line in text.splitlines():
        for form in (GNU_LINE, BSD_LINE):
            if match := re.fullmatch(form, line.strip()):
                checksums[match["name"]] = match["digits"].lower()
    return checksums


def published_checksum_of(source: str, files: Files) -> str | None:
    """Return a local file's SHA-256 from the checksum files next to it, or None if not listed.

    Return DAMAGED if they list a SHA-512 that the file does not match.
    """
    file = PurePosixPath(source)
    checksums = files.checksums(str(file.parent), [file.name]) or {}
    return checksums.get(file.name)


def _checksum_texts(directory: Path) -> Iterator[str]:
    """Yield the contents of a directory's checksum files, from lowest to highest precedence."""
    try:
        paths = [path for path in directory.iterdir() if CHECKSUM_FILE.fullmatch(path.name)]
    except OSError:
        return
    for path in sorted(paths, key=_precedence):
        with suppress(OSError):
            yield read_user_text(path)


def _precedence(path: Path) -> tuple[bool, bool, str]:
    """Return a sort key that puts SHA-512 files first and SHA256SUMS last."""
    return path.name == CHECKSUMS, "512" not in path.name, path.name


def _sha256(path: Path, published: str) -> str | None:
    """Return the file's SHA-256, given its `published` SHA-256 or SHA-512 checksum.

    A SHA-256 is returned unverified. For a SHA-512, the file is hashed: the result is DAMAGED if it
    does not match, and None if the file cannot be read.
    """
    if len(published) == SHA256_DIGITS:
        return published
    try:
        status = path.stat()
        sha512, sha256 = _digests(path, status.st_mtime_ns, status.st_size)
    except OSError:
        return None
    return sha256 if sha512 == published else DAMAGED


@cache  # several rules ask for the same image
def _digests(path: Path, _modified: int, _size: int) -> tuple[str, str]:
    with path.open("rb") as file:
        sha512 = hashlib.file_digest(file, "sha512").hexdigest()
    with path.open("rb") as file:
        sha256 = hashlib.file_digest(file, "sha256").hexdigest()
    return sha512, sha256
