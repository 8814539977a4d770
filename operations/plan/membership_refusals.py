"""The text of every refusal to let a member join, leave or stop: the danger, the member, and the fix."""

from collections.abc import Collection, Iterable, Mapping

from etcd_cluster.operations.plan.refusals import MAJORITY_LOST, listed, refusal
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.health import HealthIssue


def unreachable_newcomer(name: str, reason: str) -> Refusal:
    """The host of a new member is unreachable."""
    return refusal(
        f"{name} cannot join: the host is unreachable ({reason}).",
        "Make the host reachable, then run the command again.",
    )


def joining_in_the_dark(name: str, unreachable_text: str) -> Refusal:
    """The stack has a cluster, and no reachable host belongs to it."""
    return refusal(
        f"{name} cannot join yet: no reachable host belongs to this stack's cluster, and these hosts are unreachable:",
        f"{unreachable_text}. Make these hosts reachable, then run the command again. {MAJORITY_LOST}",
        retryable=True,
    )


def joining_without_quorum(name: str) -> Refusal:
    """Hosts of an existing cluster answer, but the cluster has no quorum."""
    return refusal(
        f"{name} cannot join: the cluster has no quorum, and without quorum it cannot add a member.",
        "Start the other members ('systemctl status etcd' on their hosts shows why they are down), then run the",
        f"command again. {MAJORITY_LOST}",
    )


def joining_a_weak_cluster(name: str, issues: Iterable[HealthIssue]) -> Refusal:
    """Too few of the other members are healthy."""
    lines = "\n".join(issue.headline for issue in issues)
    return refusal(
        f"{name} cannot join: the cluster with {name} needs more healthy members for quorum than there are now.",
        f"Repair these members, or remove them from the configuration, then run the command again:\n{lines}",
    )


def joining_with_another_minor(name: str, wanted: str, minors: Iterable[str]) -> Refusal:
    """One run would change the minor version and the members."""
    return refusal(
        f"{name} cannot join with etcd {wanted}, because the other members run {' and '.join(minors)}.",
        "Change the release and the members in separate runs. Either restore the former release until",
        f"{name} has joined, or undo the change of {name} until all members run {wanted}.",
    )


def lost_without_quorum(names: Iterable[str], advice: str, *, all_lost: bool = False) -> Refusal:
    """Members without their data, in a cluster that cannot replace them."""
    others = "Start the other members ('systemctl status etcd' on their hosts shows why they are down)."
    return refusal(
        f"the data of {listed(names)} are missing, and without quorum the cluster cannot replace a member.",
        "Starting etcd without its data could lose acknowledged writes. If the data volume is not mounted, mount it.",
        *([] if all_lost else [others]),
        f"Then run the command again. {advice}",
    )


def removing_from_a_weak_cluster(names: Iterable[str], issues: Iterable[HealthIssue]) -> Refusal:
    """Members would be removed while a member that stays is unhealthy."""
    lines = "\n".join(issue.headline for issue in issues)
    return refusal(
        f"{listed(names)} cannot be removed yet: members that stay are unhealthy, and the cluster could lose its",
        f"quorum. Repair these members, then run the command again:\n{lines}",
    )


def leaving_in_the_dark(name: str, unreachable: Mapping[str, str]) -> Refusal:
    """An unreachable host may belong to a cluster that needs the member. Hosts that boot answer later."""
    reasons = "; ".join(f"{other}: {reason}" for other, reason in sorted(unreachable.items()))
    return refusal(
        f"{name} cannot leave yet: no reachable host reports a cluster, and these hosts are unreachable: {reasons}.",
        f"Their cluster may need {name}. Make these hosts reachable, then run the command again. {MAJORITY_LOST}",
        "'pulumi destroy' works without a running cluster.",
        retryable=True,
    )


def leaving_without_quorum(name: str, members: Iterable[str]) -> Refusal:
    """Hosts of an existing cluster answer, but the cluster has no quorum."""
    return refusal(
        f"{name} cannot leave: the cluster of {listed(members)} has no quorum, and without quorum it cannot remove a",
        f"member. Start the members of this cluster, then run the command again. {MAJORITY_LOST}",
    )


def leaving_a_weak_cluster(name: str, absent: Collection[str], issues: Iterable[HealthIssue]) -> Refusal:
    """Another member is missing or unhealthy."""
    lines = [
        *(f"{other}: the member is not in the cluster at the moment" for other in sorted(absent)),
        *(issue.headline for issue in issues),
    ]
    return refusal(
        f"{name} cannot leave yet: other members are missing or unhealthy, and the cluster could lose its quorum.",
        "Repair these members, then run the command again:\n" + "\n".join(dict.fromkeys(lines)),
        retryable=bool(absent),
    )


def leaving_last(name: str) -> Refusal:
    """No other voter answers."""
    return refusal(
        f"{name} cannot leave: no other voting member answers, and without {name} the cluster and its data are lost.",
        "If you want to delete the cluster, take a snapshot, then run 'pulumi destroy'.",
    )


def stopping(name: str, size: int, healthy: int) -> Refusal:
    """The cluster loses its quorum without the member."""
    return refusal(
        f"{name} cannot be stopped: {healthy} of the other members are healthy, but a cluster of {size} needs",
        f"{size // 2 + 1} for quorum. Repair the other members, then run the command again.",
        "If a repair needs a new machine, replace that machine first, in a run of its own.",
    )


def stopping_in_the_dark(name: str, unreachable_text: str) -> Refusal:
    """No reachable host reports a quorum, but there may be one."""
    unseen = f" These hosts are unreachable: {unreachable_text}." if unreachable_text else ""
    return refusal(
        f"{name} cannot be stopped: no reachable host reports a cluster, but a cluster may need {name}.{unseen}",
        f"Start the other members, then run the command again. {MAJORITY_LOST}",
        "If VMs were deleted, run 'pulumi refresh' first, so that Pulumi notices it.",
    )
