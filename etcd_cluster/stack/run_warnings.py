"""Tells the Pulumi program whether one of its commands has printed a warning in this run."""

from pathlib import Path

from etcd_cluster.common.invocation import SUBJECT
from etcd_cluster.stack.run_notes import read_run_note, write_run_note


def note_warning() -> None:
    """Record that this command has printed a warning, if Pulumi started it."""
    write_run_note(_topic())


def has_command_warned() -> bool:
    """Return whether a command of the current Pulumi run has printed a warning."""
    return bool(read_run_note(_topic()))


def _topic() -> str:
    return f"warning in {Path.cwd()} for {SUBJECT.get().stack.rpartition('/')[2]}"
