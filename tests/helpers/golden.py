"""Compares a text with its golden file. UPDATE_GOLDEN=1 writes the file again: check the diff."""

import os
from pathlib import Path


def agrees_with(path: Path, text: str) -> bool:
    if os.environ.get("UPDATE_GOLDEN"):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    return path.read_text() == text
