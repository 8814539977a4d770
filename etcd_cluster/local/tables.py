"""Draws the tables that commands print."""

import io
from collections.abc import Iterable, Sequence

from rich.box import SIMPLE
from rich.console import Console
from rich.table import Table

from etcd_cluster.common.text_layout import WIDTH, wrap_text

GAP = 3  # between two cells
EDGES = 2


def table_width(columns: Sequence[str], rows: Sequence[Sequence[str]]) -> int:
    """Return the width that the table needs if no cell is wrapped."""
    widths = [max(map(len, cells)) for cells in zip(columns, *rows, strict=True)]
    return sum(widths) + GAP * (len(columns) - 1) + EDGES


def draw_table(
    title: str,
    columns: Sequence[str],
    rows: Sequence[Sequence[str]],
    notes: Iterable[str] = (),
    width: int | None = None,
) -> str:
    """Return the title, the table (omitted if there are no rows) and the notes as plain text.

    Everything is wrapped to 100 columns. A caller that sets `width` wraps title and notes itself.
    """
    if width is None:
        title, notes = wrap_text(title), map(wrap_text, notes)
    grid = Table(box=SIMPLE, pad_edge=False)
    for column in columns:
        grid.add_column(column, overflow="fold")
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
