"""Prints the program's messages so that they fit into Pulumi's indented diagnostics."""

import pulumi

from etcd_cluster.etcd.text_layout import wrap_for_pulumi


class RefusedRunError(pulumi.RunError):
    """Stops the program with one or more refusals. `refusal` is the text after the first label."""

    def __init__(self, *refusals: object) -> None:
        self.refusal = "\n\nrefused: ".join(str(refusal).rstrip() for refusal in refusals)
        super().__init__(wrap_for_pulumi(f"refused: {self.refusal}", "error: "))


def run_error(text: str) -> pulumi.RunError:
    """Return (not raise) a RunError with this message, which Pulumi prints without a traceback."""
    return pulumi.RunError(wrap_for_pulumi(text, "error: "))


def report_error(text: str) -> None:
    """Print an error under Diagnostics, without raising an exception."""
    pulumi.log.error(wrap_for_pulumi(text, "error: "))


def warn(text: str) -> None:
    """Print a warning under Diagnostics."""
    pulumi.log.warn(wrap_for_pulumi(text, "warning: "))


def inform(text: str) -> None:
    """Print a message under Diagnostics."""
    pulumi.log.info(wrap_for_pulumi(text))
