"""`status --html`: renders the status as a self-contained HTML page."""

from datetime import UTC, datetime
from html import escape
from pathlib import Path
from string import Template

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.cli.status.table import COLUMNS, member_row, status_notes
from etcd_cluster.common.invocation import PROGRAM
from etcd_cluster.version import VERSION
from etcd_cluster.workflows.status.model import ClusterStatus

TEMPLATE = Path(__file__).with_name("page.html")
GOOD = "Every member is healthy and matches the configuration."
EDITED = "Every member is healthy. Configuration edits are pending."
NOT_COMPARED = "Every member is healthy. The configuration cannot be read."
BAD = "A member is not healthy, or does not match the configuration."


def status_page(status: ClusterStatus, now: datetime) -> str:
    """Return the status table and its notes as an HTML page."""
    good = EDITED if status.edits or status.configuration_errors else GOOD
    if status.edits_not_checked:
        good = NOT_COMPARED
    mood, summary = ("good", good) if status.as_desired else ("bad", BAD)
    columns = [f'<th scope="col">{escape(column)}</th>' for column in COLUMNS]
    rows = [_row_html(member_row(member)) for member in status.members]
    notes = [f"<li>{escape(line)}</li>" for line in status_notes(status)]
    return Template(TEMPLATE.read_text()).substitute(
        title=escape(f"{status.cluster}: {status.state}"),
        cluster=escape(status.cluster),
        state=escape(status.state),
        mood=mood,
        summary=summary,
        columns="".join(columns),
        rows="\n".join(rows),
        notes="\n".join(notes),
        time=f"{now.astimezone(UTC):%Y-%m-%d %H:%M}",
        program=f"{PROGRAM} {VERSION}",
    )


def write_page(file: str, status: ClusterStatus) -> None:
    """Write the status page to `file`, replacing its content. Raise OperationError on failure."""
    try:
        Path(file).write_text(status_page(status, datetime.now(UTC)), encoding="utf-8")
    except OSError as error:
        raise OperationError(f"the file {file} cannot be written: {error.strerror}") from None


def _row_html(cells: tuple[str, ...]) -> str:
    name, *values = cells
    others = "".join(map(_cell_html, COLUMNS[1:], values, strict=True))
    return f'<tr><th scope="row">{escape(name)}</th>{others}</tr>'


def _cell_html(label: str, value: str) -> str:
    span = '<span class="bad">' if value == "UNHEALTHY" else "<span>"
    return f'<td data-label="{escape(label)}">{span}{escape(value)}</span></td>'
