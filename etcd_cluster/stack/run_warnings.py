"""Tells the Pulumi program whether one of its commands has printed a warning in this run."""

from contextlib import suppress
from pathlib import Path

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.invocation import SUBJECT
from etcd_cluster.stack import local_notes
from etcd_cluster.stack.pulumi_run import current_run


def note_warning() -> None:
    """Record that this command has printed a warning, if Pulumi started it."""
    if current_run().engine:
        with suppress(OperationError):  # the warning itself matters more
            local_notes.write_note(_topic(), str(current_run().started_at))


def has_command_warned() -> bool:
    """Return whether a command of the current Pulumi run has printed a warning."""
    return local_notes.read_note(_topic()) == str(current_run().started_at)


def _topic() -> str:
    return f"warning in {Path.cwd()} for {SUBJECT.get().stack.rpartition('/')[2]}"
