"""Defines a preflight finding, and formats findings as a table."""

from collections.abc import Iterable
from io import StringIO
from typing import Annotated, Literal

from pydantic import AfterValidator, Field

from etcd_cluster.config.preflight import Check
from etcd_cluster.config.urls import hide_secrets_in_text
from etcd_cluster.etcd.model import Strict

Level = Literal["ok", "warning", "error"]
WIDTH = 150  # columns: the output usually is not a terminal


class Finding(Strict):
    """The result of a check on one host."""

    host: str = ""  # `evaluate.all_findings` sets it
    check: Check
    level: Level
    found: Annotated[str, AfterValidator(hide_secrets_in_text)]
    fix: str = Field(default="", serialization_alias="way_out")

    @property
    def text_with_fix(self) -> str:
        """The finding and its fix as one message, for problems found after the preflight."""
        return f"{self.found}. What to do: {self.fix}. Then run 'pulumi up' again"


def error(check: Check, found: str, fix: str) -> Finding:
    """Return an error finding, which stops the run."""
    return Finding(check=check, level="error", found=found, fix=fix)


def warning(check: Check, found: str, fix: str) -> Finding:
    """Return a warning finding, which does not stop the run."""
    return Finding(check=check, level="warning", found=found, fix=fix)


def findings_table(findings: Iterable[Finding]) -> str:
    """Format the findings as a table with one row each."""
    from rich.console import Console  # noqa: PLC0415  slow to import, and most runs print no table
    from rich.table import Table  # noqa: PLC0415
    from rich.text import Text  # noqa: PLC0415

    table = Table("host", "check", "level", "found", "what to do", width=WIDTH, show_lines=False)
    for finding in findings:
        cells = (finding.host, finding.check, finding.level, finding.found, finding.fix)
        table.add_row(*map(Text, cells))
    output = StringIO()
    Console(file=output, width=WIDTH, color_system=None, force_terminal=False).print(table)
    return "\n".join(line.rstrip() for line in output.getvalue().splitlines())
