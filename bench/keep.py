"""Stores figures in a file, to compare them later."""

import json
import sys
from collections.abc import Sequence
from dataclasses import asdict
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from _typeshed import DataclassInstance


def store_figures(figures: Sequence[DataclassInstance], path: Path) -> None:
    """Writes the figures and the current time as JSON, and prints the path."""
    result = {
        "at": datetime.now(UTC).isoformat(timespec="seconds"),
        "figures": [asdict(one) for one in figures],
    }
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(result, indent=2) + "\n")
    sys.stdout.write(f"stored in {path}\n")
