"""Checks the layout of everything that the walk prints. Each distinct text is checked once."""

import re
from functools import cache

from etcd_cluster.cli.status.table import status_notes, status_table
from etcd_cluster.workflows.status.model import ClusterStatus
from tests.helpers.layout_rules import check_layout

SECONDS = re.compile(r"^ *\d+\.\ds  ", re.MULTILINE)  # before each progress message

check_once = cache(check_layout)
_drawn: set[str] = set()  # the notes of the tables that have passed


def check_output(output: str) -> None:
    """Check each message on its own, without the time that would make every text distinct."""
    for message in SECONDS.split(output):
        check_once(message)


def check_status(status: ClusterStatus) -> None:
    """Check what `status` prints without --json. The table is slow to draw, so only new notes get one."""
    for finding in status.findings:
        check_once(str(finding))
    notes = "\n".join([status.state, *status_notes(status)])
    if notes not in _drawn:
        check_once(notes)
        check_once(status_table(status))
        _drawn.add(notes)
