"""The summary and next steps that the first `pulumi up` prints."""

import pulumi

from etcd_cluster.common.invocation import CLUSTER_OPTION, PROGRAM, command_line
from etcd_cluster.components.common.private_files import cluster_folders
from etcd_cluster.components.engine import messages
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack.recovery_files import PAGE


def next_steps(spec: ClusterSpec) -> list[str]:
    """Return the lines that summarize a new cluster and tell the user what to do next.

    They are also a stack output, so they must stay true after later runs.
    """
    members = ", ".join(sorted(spec.members))
    cluster_option = (CLUSTER_OPTION, spec.name) if spec.by_name else ()
    folders = cluster_folders(spec)
    backups = f"It has no backups. Set them up: {PROGRAM} help backup"
    if spec.backup:
        backups = f"Copy {folders.recovery / PAGE} to a safe place: it has the password of backups"
    return [
        f"The cluster {spec.name} has the members {members}",
        f"The certificates of its clients are in {folders.clients}",
        f"Check it: {command_line('status', pulumi.get_stack(), *cluster_option)}",
        f"Connect Kubernetes: {PROGRAM} help kubernetes",
        backups,
    ]


def print_after_first_run(
    spec: ClusterSpec, state: RecordedState, cluster_id: pulumi.Output[str]
) -> None:
    """Print the next steps once the cluster is healthy, unless an earlier run has finished."""
    if state.last.cluster_id or pulumi.runtime.is_dry_run():
        return
    # The result of the run reports the members, and a warning reports the lack of backups.
    _, *steps, backups = next_steps(spec)
    text = "\n".join([*steps, backups] if spec.backup else steps)
    cluster_id.apply(lambda _: messages.inform(text))
