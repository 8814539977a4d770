"""Reads the findings of `status`, and the table of findings in the output of a run."""

import json
from collections.abc import Iterator

from tests.engine.conftest import Machines
from tests.engine.stack import Stack


def rows(text: str) -> Iterator[list[str]]:
    """The cells of each row, beginning with host and check. The lines of a cell are joined."""
    row: list[str] = []
    for line in text.splitlines():
        if not line.strip().startswith("│"):
            continue
        cells = [cell.strip() for cell in line.strip().strip("│").split("│")]
        if cells[0]:
            if row:
                yield row
            row = cells
        elif row:
            row = [f"{cell} {more}".strip() for cell, more in zip(row, cells, strict=True)]
    if row:
        yield row


def has_finding(text: str, host: str, check: str, level: str, problem: str) -> bool:
    """Whether the table has this finding. `problem` can be a part of its text."""
    return any((one[:3], problem in one[3]) == ([host, check, level], True) for one in rows(text))


def status(stack: Stack) -> tuple[int, dict[tuple[str, str], dict]]:
    """The exit code, and the findings by their kind and their members."""
    done = stack.attempt_operation("status", "--json")
    findings = json.loads(done.stdout)["findings"]
    return done.returncode, {(one["kind"], ",".join(one["members"])): one for one in findings}


def follow(machines: Machines, finding: dict) -> None:
    """Runs the commands on hosts in the first way of this finding."""
    for action in finding["fix"][0]["actions"]:
        if action["action"] == "on_host":
            machines.run(action["members"][0], action["command"])
