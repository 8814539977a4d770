"""Prints the program's messages so that they fit into Pulumi's indented diagnostics."""

from weakref import WeakSet

import pulumi

from etcd_cluster.advice.problems import REFUSED, failure_text
from etcd_cluster.common.text_layout import wrap_for_pulumi
from etcd_cluster.stack.run_warnings import has_command_warned

_runs_with_warning: WeakSet[object] = WeakSet()  # one process can run several stacks


class RefusedRunError(pulumi.RunError):
    """Stops the program with one or more refusals. `refusal` has their causes and fixes."""

    def __init__(self, *refusals: object) -> None:
        self.refusal = "\n\nCause: ".join(str(refusal).rstrip() for refusal in refusals)
        super().__init__(wrap_for_pulumi(failure_text(REFUSED, "", self.refusal), "error: "))


def run_error(text: str) -> pulumi.RunError:
    """Return (not raise) a RunError with this message, which Pulumi prints without a traceback."""
    return pulumi.RunError(wrap_for_pulumi(text, "error: "))


def report_error(text: str) -> None:
    """Print an error under Diagnostics, without raising an exception."""
    pulumi.log.error(wrap_for_pulumi(text, "error: "))


def warn(text: str) -> None:
    """Print a warning under Diagnostics."""
    _runs_with_warning.add(_current_run())
    pulumi.log.warn(wrap_for_pulumi(text, "warning: "))


def has_warned() -> bool:
    """Return whether the program or one of its commands has printed a warning in this run."""
    return _current_run() in _runs_with_warning or has_command_warned()


def _current_run() -> object:
    """Return an object that identifies the run. A plugin has no root resource, and only one run."""
    return pulumi.runtime.get_root_resource() or pulumi


def inform(text: str) -> None:
    """Print a message under Diagnostics."""
    pulumi.log.info(wrap_for_pulumi(text))
