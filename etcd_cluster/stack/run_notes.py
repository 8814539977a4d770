"""Passes small results between the program and the commands of one Pulumi run."""

from collections.abc import Sequence
from contextlib import suppress

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.stack import local_notes
from etcd_cluster.stack.pulumi_run import current_run


def write_run_note(topic: str, text: str = "yes") -> None:
    """Store text for the other processes of this Pulumi run. They must work without it."""
    if identity := current_run().identity:
        with suppress(OperationError):
            local_notes.write_note(topic, f"{identity}\n{text}")


def read_run_note(topic: str) -> str:
    """Return the text that a process of this Pulumi run has stored under `topic`, or ""."""
    written_in, _, text = local_notes.read_note(topic).partition("\n")
    return text if written_in == current_run().identity else ""


def note_edits(stack: str, cluster: str, keys: Sequence[str]) -> None:
    """Tell the commands of this run which configuration keys it changes, for the history."""
    write_run_note(f"edits of {stack} {cluster}", "\n".join(keys))


def read_edits(stack: str, cluster: str) -> list[str]:
    """Return the keys that `note_edits` has stored in this run."""
    return read_run_note(f"edits of {stack} {cluster}").splitlines()


def note_override(stack: str, cluster: str, reason: str) -> None:
    """Tell the commands of this run why it has skipped the promotion check, for the history."""
    write_run_note(f"override of {stack} {cluster}", reason)


def read_override(stack: str, cluster: str) -> str:
    """Return the reason that `note_override` has stored in this run, or ""."""
    return read_run_note(f"override of {stack} {cluster}")
