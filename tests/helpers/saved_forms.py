"""Text as editors and shells save it, on Windows too."""

from collections.abc import Iterator

ENCODINGS = {
    "UTF-8": ("", "utf-8"),
    "UTF-8 with BOM": ("\ufeff", "utf-8"),
    "UTF-16LE": ("", "utf-16-le"),
    "UTF-16LE with BOM": ("\ufeff", "utf-16-le"),
    "UTF-16BE with BOM": ("\ufeff", "utf-16-be"),
}


def saved_forms(text: str, *, final_newlines: tuple[int, ...] = (0, 1, 2)) -> Iterator[tuple[str, bytes]]:
    """Yield (description, content) for each encoding, line ending and number of final newlines."""
    for name, (start, encoding) in ENCODINGS.items():
        for ending in ("\n", "\r\n"):
            for count in final_newlines:
                lines = text.rstrip("\n") + "\n" * count
                yield f"{name}, {ending!r}, {count} at the end", (start + lines.replace("\n", ending)).encode(encoding)


def as_pulumi_reads(content: bytes) -> str:
    """Return the value that a program gets after `pulumi config set --secret --path KEY < FILE`."""
    return content.removesuffix(b"\n").decode(errors="replace")
