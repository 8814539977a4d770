"""A finding: what needs attention in a cluster, with its evidence and its fix."""

from typing import Literal

from etcd_cluster.operations.sentences import problem_with_fix
from etcd_cluster.operations.state.desired import Record
from etcd_cluster.operations.state.fixes import Fix

# With one of these, the cluster is not well, and `status` ends with 4.
Trouble = Literal[
    "broken_link",
    "client_port",
    "changed_files",
    "denied",
    "open_gateway",
    "client_host",
    "not_checked",
    "disabled",
    "unreadable_files",
    "passing_mount",
    "passing_rule",
]
Notice = Literal[
    "rejected_client",
    "authentication",
    "expiring",
    "due",
    "risk",
    "kubeadm_reset",
    "backups",
    "space",
    "process_ends",
    "slow_disk",
    "elections",
]


class ClusterFinding(Record):
    """Commands choose how to print it, never whether it exists."""

    kind: Trouble | Notice
    members: tuple[str, ...] = ()  # none: it is about the cluster, or about a client
    words: str  # they name the members
    fix: Fix = ()  # none: the words have the advice, or the plan has

    def __str__(self) -> str:
        """The words, then the fix."""
        return problem_with_fix(self.words, self.fix)
