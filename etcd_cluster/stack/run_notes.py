"""Passes small results between the program and the commands of one Pulumi run."""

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
