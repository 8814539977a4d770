"""A finding: what needs attention in a cluster, with its evidence and its fix."""

from typing import Literal

from pydantic import Field

from etcd_cluster.advice.fixes import Fix
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.record import AliasedRecord, WordsInJson

# Any of these means that the cluster needs attention, and `status` exits with code 4.
Trouble = Literal[
    "no_write",
    "revoked_keys",
    "broken_link",
    "client_port",
    "changed_files",
    "denied",
    "open_gateway",
    "open_watches",
    "client_host",
    "not_checked",
    "disabled",
    "unreadable_files",
    "passing_mount",
    "passing_rule",
    "unfinished_destroy",
    "missed_change",
]
Notice = Literal[
    "rejected_client",
    "authentication",
    "expiring",
    "due",
    "rotation",
    "risk",
    "kubeadm_reset",
    "backups",
    "space",
    "process_ends",
    "slow_disk",
    "descriptors",
    "elections",
    "lost_packets",
]


class ClusterFinding(AliasedRecord):
    """Something that needs attention. Commands only format findings, and never filter them."""

    kind: Trouble | Notice
    members: tuple[str, ...] = ()  # none: it is about the cluster, or about a client
    message: WordsInJson  # it names the members
    fix: Fix = ()  # empty if `message` or the plan contains the advice
    detail: str = Field(default="", exclude=True)  # `message` without the leading member names

    def __str__(self) -> str:
        """Return the description, followed by the fix."""
        return problem_with_fix(self.message, self.fix)


def member_finding(
    kind: Trouble | Notice, members: tuple[str, ...], detail: str, fix: Fix
) -> ClusterFinding:
    """Return a finding whose description is the names of the members, followed by `detail`."""
    message = f"{', '.join(members)}: {detail}"
    return ClusterFinding(kind=kind, members=members, message=message, fix=fix, detail=detail)
