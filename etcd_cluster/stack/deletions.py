"""Reads whether today's configuration allows deleting data.

Pulumi deletes with the inputs that it recorded, and the user may have changed their mind since.
"""

from collections.abc import Mapping
from pathlib import Path

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.stack.run_notes import read_run_note, write_run_note
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.subject import is_in_program


def note_deletion_allowed(stack: str, cluster: str) -> None:
    """Tell the commands of this Pulumi run that its program has `on_leave: delete_data`."""
    write_run_note(_topic(stack, cluster))


def may_delete_data(desired: Desired) -> bool:
    """Return whether today's configuration has `on_leave: delete_data`; False if it is unreadable.

    The arguments of a program are known only if this Pulumi run has run that program.
    """
    if read_run_note(_topic(desired.stack, desired.cluster)):
        return True
    if is_in_program(desired):
        return False
    return read_public_keys(desired.stack, desired.cluster).get("on_leave") == "delete_data"


def read_public_keys(stack: str, cluster: str) -> Mapping[str, object]:
    """Return the cluster's configuration keys without secrets, or {} if they cannot be read.

    This needs neither a valid configuration nor the passphrase, which Pulumi does not pass on if it
    was typed.
    """
    # Slow to import.
    from etcd_cluster.config.schema import Configuration  # noqa: PLC0415
    from etcd_cluster.config.spelling import normalize_mapping  # noqa: PLC0415
    from etcd_cluster.stack import current_config  # noqa: PLC0415

    try:
        configured = current_config.read_without_secrets(stack, may_be_other_stack=False)
    except OperationError:
        return {}
    keys = normalize_mapping(configured, Configuration)
    return keys if keys.get("name") == cluster else {}


def _topic(stack: str, cluster: str) -> str:
    return f"deletion in {Path.cwd()} for {stack.rpartition('/')[2]}, cluster {cluster}"
