"""Sends warnings, results and the steps of a change to Pulumi's engine for display.

Progress lines are not enough: Pulumi truncates them, and erases them when the command exits.
"""

import textwrap
from collections.abc import Iterator
from contextlib import contextmanager

from etcd_cluster.common.text_layout import wrap_for_pulumi
from etcd_cluster.local.progress import bounded_text, print_progress
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.stack.run_warnings import note_warning

STEP_TYPE = "etcd:cluster:Step"
STEP_WIDTH = 36  # with a longer name, the status of all rows would end after column 100


def warn(message: str) -> None:
    """Print a warning. If Pulumi started this command, show it under Diagnostics."""
    if not report_to_engine(message, "WARNING"):
        print_progress(message)


def inform(message: str) -> None:
    """Print a result. If Pulumi started this command, show it under Diagnostics."""
    if not report_to_engine(message, "INFO"):
        print_progress(message)


@contextmanager
def show_step(action: str) -> Iterator[None]:
    """Add a row named `action` to Pulumi's progress table, and mark it when the step is done."""
    name = textwrap.shorten(action, STEP_WIDTH, placeholder=" ...")
    show_status = current_run().add_row(STEP_TYPE, name)
    show_status("begun")
    yield
    show_status("done")


def report_to_engine(message: str, severity: str) -> bool:
    """Show a message in Pulumi's diagnostics, and return whether Pulumi received it."""
    if severity == "WARNING":
        note_warning()
    label = "" if severity == "INFO" else f"{severity.lower()}: "
    return current_run().report(wrap_for_pulumi(bounded_text(message), label), severity)
