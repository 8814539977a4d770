"""Decodes the files and configuration values that users supply. No other module does.

Editors and shells on Windows write a byte order mark (BOM), CRLF or UTF-16.
"""

import codecs
import errno
import json
from pathlib import Path

LARGEST_FILE = 64 << 20  # bytes. A file of settings, keys or checksums is far smaller
BOM = "\ufeff"
UNDECODABLE = "\ufffd"  # replaces a byte that is not valid in the encoding, in Pulumi too
# With these encodings, a BOM is a character of the text.
KEEPING_BOM = {"utf-8-sig": "utf-8", "utf-16": "utf-16-le"}
# What malformed data raises next to a library's own errors, in the library or when its result is
# read. PyYAML and zipfile raise several of these.
MALFORMED = (ValueError, LookupError, TypeError, AttributeError, RecursionError)


def detect_encoding(data: bytes) -> str:
    """Return the Unicode encoding of a text file. Decoding with it keeps a BOM."""
    if data.startswith(codecs.BOM_UTF16_BE):
        return "utf-16-be"
    encoding = json.detect_encoding(data)
    return KEEPING_BOM.get(encoding, encoding)


def decode_text(data: bytes) -> str:
    """Return the text without a BOM, and with LF as the line ending.

    Invalid bytes become UNDECODABLE, so a comment in Latin-1 does not make a file unreadable.
    """
    text = data.decode(detect_encoding(data), errors="replace").lstrip(BOM)
    return text.replace("\r\n", "\n").replace("\r", "\n")


def read_user_file(path: Path) -> bytes:
    """Return the content of a user's file, or raise OSError, also if it exceeds LARGEST_FILE."""
    with path.open("rb") as file:
        data = file.read(LARGEST_FILE + 1)
    if len(data) > LARGEST_FILE:
        raise OSError(errno.EFBIG, f"it is larger than {LARGEST_FILE >> 20} MiB", str(path))
    return data


def read_user_text(path: Path) -> str:
    """Return the content of a user's text file, as `decode_text` does, or raise OSError."""
    return decode_text(read_user_file(path))


def restore_text(value: str) -> str:
    """Repair a value that `pulumi config set < FILE` read from a file in UTF-16 or with a BOM.

    Pulumi reads every file as UTF-8, so UTF-16 text arrives with NUL characters and loses its
    non-ASCII characters. If any were lost, the value is returned unchanged. The line endings of a
    UTF-8 file are kept, because working stacks have recorded values with CRLF.
    """
    content = value.removeprefix(UNDECODABLE * 2)
    if "\0" not in content or not content.isascii():
        return value.lstrip(BOM)
    data = content.encode()
    text = decode_text(data + b"\n" * (len(data) % 2))  # Pulumi removes a final byte LF
    return text if text.isascii() else value
