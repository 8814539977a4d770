"""Tells the commands that delete a resource what this run has decided, and what the user allows.

Pulumi deletes with the inputs that it recorded, and the user may have changed their mind since.
Without the passphrase, a command cannot read the other members either. So the step that knows
passes its decision on in a run note.
"""

import json
import os
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from etcd_cluster.advice.actions import ByHand
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.stack.run_notes import read_run_note, write_run_note
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.subject import is_in_program


class Confirmation(NamedTuple):
    """An environment variable that lists the clusters for which the user confirms something.

    It is not a configuration key, because a destroy may be unable to read the configuration.
    """

    variable: str
    task: str  # the name of the action that sets it

    def is_given(self, cluster: str) -> bool:
        """Return whether the variable lists this cluster."""
        return cluster in self._clusters()

    def action(self, cluster: str) -> ByHand:
        """Return the step of a fix that adds this cluster to the variable."""
        value = ",".join([*self._clusters(), cluster])
        return ByHand(task=self.task, text=f"set the environment variable {self.variable}={value}")

    def _clusters(self) -> list[str]:
        return os.environ.get(self.variable, "").lower().replace(",", " ").split()


HOSTS_LOST = Confirmation("ETCD_CLUSTER_HOSTS_LOST", "confirm_loss")
DELETE_VOLUMES = Confirmation("ETCD_CLUSTER_DELETE_VOLUMES", "confirm_deletion")


class DeclaredCluster(NamedTuple):
    """What the program of this run says about one of its clusters."""

    protects_data: bool  # machine.protect_data
    deletes_data: bool  # on_leave: delete_data
    creates_machines: bool = True  # False: all members are on existing hosts


def note_declared_cluster(stack: str, cluster: str, declared: DeclaredCluster) -> None:
    """Tell the commands of this Pulumi run that its program has the cluster."""
    write_run_note(_topic(stack, cluster), json.dumps(declared))


def read_declared_cluster(stack: str, cluster: str) -> DeclaredCluster | None:
    """Return what the program says, or None unless this run has run a program with the cluster."""
    note = read_run_note(_topic(stack, cluster))
    return DeclaredCluster(*json.loads(note)) if note else None


def note_named_cluster(stack: str) -> None:
    """Tell the commands of this Pulumi run that its program has a `Cluster`."""
    write_run_note(_topic(stack, ""))


def has_named_cluster(stack: str) -> bool:
    """Return whether this run's program has a `Cluster`, which `pulumi destroy` would delete."""
    return bool(read_run_note(_topic(stack, "")))


def is_cluster_kept(desired: Desired) -> bool:
    """Return whether this run is known to keep the cluster, and so deletes only parts of it."""
    is_declared = read_declared_cluster(desired.stack, desired.cluster) is not None
    return is_declared and not current_run().is_destroy


def release_host(desired: Desired, name: str) -> None:
    """Tell `vacate` in this Pulumi run that the cluster does not need the member's host."""
    write_run_note(_release_topic(desired, name))


def is_host_released(desired: Desired, name: str) -> bool:
    """Return whether a step of this Pulumi run that sees all members has released the host."""
    return bool(read_run_note(_release_topic(desired, name)))


def is_given_up(desired: Desired) -> bool:
    """Return whether this run deletes the cluster, and skips the hosts that deny SSH access."""
    return HOSTS_LOST.is_given(desired.cluster) and not is_cluster_kept(desired)


def may_delete_data(desired: Desired) -> bool:
    """Return whether today's configuration has `on_leave: delete_data`; False if it is unreadable.

    The arguments of a program are known only if this Pulumi run has run that program.
    """
    if declared := read_declared_cluster(desired.stack, desired.cluster):
        return declared.deletes_data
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

    if "--override-env" in current_run().options:
        return {}  # `pulumi config` has no such option, and would print other values
    try:
        configured = current_config.read_without_secrets(stack, may_be_other_stack=False)
    except OperationError:
        return {}
    keys = normalize_mapping(configured, Configuration)
    return keys if keys.get("name") == cluster else {}


def _release_topic(desired: Desired, name: str) -> str:
    return f"{_topic(desired.stack, desired.cluster)}: {name} at {desired.target(name).address}"


def _topic(stack: str, cluster: str) -> str:
    return f"deletion in {Path.cwd()} for {stack.rpartition('/')[2]}, cluster {cluster}"
