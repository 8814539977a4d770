"""Draws the tables that commands print."""

import io
from collections.abc import Iterable, Sequence

from rich.box import SIMPLE
from rich.console import Console
from rich.table import Table

WIDTH = 180  # columns, if the output is not a terminal


def draw_table(
    title: str,
    columns: Sequence[str],
    rows: Sequence[Sequence[str]],
    notes: Iterable[str] = (),
    width: int | None = None,
) -> str:
    """A title, a table, and lines below it."""
    grid = Table(*columns, box=SIMPLE, pad_edge=False)
    for row in rows:
        grid.add_row(*row)
    output = io.StringIO()
    console = Console(file=output, width=width or WIDTH, highlight=False, markup=False, emoji=False)
    console.print(title, soft_wrap=True)
    if rows:
        console.print(grid)
    for line in notes:
        console.print(line, soft_wrap=True)
    return output.getvalue().rstrip()
