"""Tells Pulumi's engine what a person must see: warnings, results, and the steps of a change.

Pulumi cuts a progress line at the edge of the terminal, and deletes it when its command ends.
"""

import textwrap

from etcd_cluster.operations.progress import bounded_text, print_progress
from etcd_cluster.operations.stack.pulumi_run import current_run

STEP_TYPE = "etcd:cluster:Step"
STEP_WIDTH = 36  # with a longer name, the status of all rows would end after column 100


def warn(message: str) -> None:
    """Prints the warning: under Diagnostics if Pulumi started this command."""
    if not report_to_engine(message, "WARNING"):
        print_progress(message)


def inform(message: str) -> None:
    """The same for a result that people should see at the end of the run."""
    if not report_to_engine(message, "INFO"):
        print_progress(message)


def show_step(action: str) -> None:
    """Adds a row to Pulumi's table, whose last column often begins outside of the terminal."""
    name = textwrap.shorten(action, STEP_WIDTH, placeholder=" ...")
    current_run().add_row(STEP_TYPE, name, "begun")


def report_to_engine(message: str, severity: str, urn: str = "") -> bool:
    """Whether Pulumi has got the message, for this resource or for the stack."""
    return current_run().report(bounded_text(message), severity, urn)
