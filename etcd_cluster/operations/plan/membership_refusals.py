"""Every refusal to let a member join, leave or stop: the danger, the member, and the fix."""

from collections.abc import Collection, Iterable, Mapping

from etcd_cluster.operations.plan.refusals import FORMER_MEMBERS, after_repair, comma_list, refusal
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.fixes import (
    AGAIN,
    UP,
    ByHand,
    Command,
    Fix,
    Pulumi,
    RevertKeys,
    Wait,
    Way,
    way,
)
from etcd_cluster.operations.state.health import HealthIssue, repair_action
from etcd_cluster.operations.state.unreachable import OTHER_HOST_KEY

DESTROY = Pulumi(arguments=("destroy",))


def _ask_status(stack: str) -> Way:
    """A member that leaves or stops does not know the whole configuration, so it cannot name the restore."""
    status = Command(arguments=("status",), stack=stack)
    return way(
        status,
        when="a majority of the members is lost for good",
        note="It shows how the cluster can continue.",
    )


def _others(issues: Iterable[HealthIssue]) -> tuple[HealthIssue, ...]:
    """The issues whose fix helps a cluster without quorum.

    Members without a fix only report that they have no leader. A host with a new key has no data, so it cannot vote.
    """
    return _short(issue for issue in issues if issue.fix and OTHER_HOST_KEY not in issue.words)


def _without_quorum(
    problem: str, issues: Iterable[HealthIssue], *restore: Way, retryable: bool = False
) -> Refusal:
    if repairable := _others(issues):
        return after_repair(problem, repairable, *restore, retryable=retryable)
    return refusal(problem, *restore, retryable=retryable)


def _short(issues: Iterable[HealthIssue]) -> tuple[HealthIssue, ...]:
    return tuple(dict.fromkeys(issue.without_journal() for issue in issues))


def _without_up(issues: Iterable[HealthIssue]) -> tuple[HealthIssue, ...]:
    """The issues without ways that are only `pulumi up`: that run ends at this refusal, before it repairs a member."""
    return _short(
        issue.model_copy(update={"fix": tuple(one for one in issue.fix if one.actions != (UP,))})
        for issue in issues
    )


def _after_others(
    name: str, problem: str, issues: Iterable[HealthIssue], *, retryable: bool = False
) -> Refusal:
    """Members join and leave before the plan starts. So the plan repairs others only in a run without this change."""
    issues = _without_up(issues)
    if any(issue.fix for issue in issues):
        return after_repair(problem, issues, retryable=retryable)
    return refusal(problem, _postpone(name), issues=issues, retryable=retryable)


def _postpone(name: str) -> Way:
    note = f"That run repairs the other members, or shows how to. Change {name} again after it."
    return way(RevertKeys(keys=(f"members.{name}",)), UP, note=note)


def unreachable_newcomer(name: str, reason: str, fix: Fix) -> Refusal:
    """The host of a new member is unreachable."""
    return refusal(f"{name} cannot join: the host is unreachable ({reason}).", *fix)


def joining_unseen_cluster(name: str, unreachable_text: str, back: Way, stack: str) -> Refusal:
    """The stack has a cluster, and no reachable host belongs to it."""
    return refusal(
        f"{name} cannot join yet: no reachable host belongs to this stack's cluster, and these hosts are unreachable: "
        f"{unreachable_text}.",
        back,
        _ask_status(stack),
        retryable=True,
    )


def joining_without_quorum(name: str, issues: Iterable[HealthIssue], restore: Fix) -> Refusal:
    """Hosts of an existing cluster answer, but the cluster has no quorum."""
    problem = (
        f"{name} cannot join: the cluster has no quorum, and without quorum it cannot add a member."
    )
    return _without_quorum(problem, issues, *restore)


def joining_a_weak_cluster(name: str, issues: Iterable[HealthIssue]) -> Refusal:
    """Too few of the other members are healthy."""
    problem = f"{name} cannot join: the cluster with {name} needs more healthy members for quorum than there are now."
    return _after_others(name, problem, issues)


def joining_with_another_minor(name: str, wanted: str, minors: Iterable[str]) -> Refusal:
    """One run would change the minor version and the members."""
    return refusal(
        f"{name} cannot join with etcd {wanted}, because the other members run {' and '.join(minors)}. "
        "The release and the members change in separate runs.",
        way(RevertKeys(keys=("release",)), UP, note=f"Change the release after {name} has joined."),
        way(FORMER_MEMBERS, UP, when=f"{name} can wait until all members run {wanted}"),
    )


def lost_without_quorum(
    names: Iterable[str], issues: Iterable[HealthIssue], restore: Fix
) -> Refusal:
    """Members without their data, in a cluster that cannot replace them."""
    members = tuple(sorted(names))
    issues = _others(issues)
    mount = ByHand(task="find_data", words="mount them at /opt/etcd/data", members=members)
    return refusal(
        f"the data of {comma_list(members)} are missing, and without quorum the cluster cannot replace a member. "
        "Starting etcd without its data could lose acknowledged writes.",
        *([way(repair_action(issues), AGAIN)] if issues else []),
        way(mount, AGAIN, when="the data are on a volume that is not mounted"),
        *restore,
        issues=issues,
    )


def removing_from_a_weak_cluster(names: Iterable[str], issues: Iterable[HealthIssue]) -> Refusal:
    """Members would be removed while a member that stays is unhealthy."""
    return after_repair(
        f"{comma_list(names)} cannot be removed yet: members that stay are unhealthy, and the cluster could lose its "
        "quorum.",
        _short(issues),
    )


def leaving_unseen_cluster(
    name: str, unreachable: Mapping[str, str], back: Way, stack: str
) -> Refusal:
    """An unreachable host may belong to a cluster that needs the member. Hosts that boot answer later."""
    reasons = "; ".join(f"{other}: {reason}" for other, reason in sorted(unreachable.items()))
    return refusal(
        f"{name} cannot leave yet: no reachable host reports a cluster, and these hosts are unreachable: {reasons}. "
        f"Their cluster may need {name}.",
        back,
        _ask_status(stack),
        way(DESTROY, when="you want to delete the cluster", loses_data=True),
        retryable=True,
    )


def leaving_without_quorum(
    name: str, members: Iterable[str], issues: Iterable[HealthIssue], stack: str, restore: Fix
) -> Refusal:
    """Hosts of an existing cluster answer, but the cluster has no quorum."""
    problem = (
        f"{name} cannot leave: the cluster of {comma_list(members)} has no quorum, and without quorum it cannot remove a "
        "member."
    )
    issues = _short(issues)
    by_hand = _without_up(issues)
    postpone = [_postpone(name)] if by_hand != issues else []
    return _without_quorum(problem, by_hand, *postpone, *(restore or [_ask_status(stack)]))


def leaving_a_weak_cluster(
    name: str, absent: Collection[str], issues: Iterable[HealthIssue]
) -> Refusal:
    """Another member is missing or unhealthy."""
    missing = [
        HealthIssue(member=other, words="the member is not in the cluster at the moment")
        for other in absent
    ]
    return _after_others(
        name,
        f"{name} cannot leave yet: other members are missing or unhealthy, and the cluster could lose its quorum.",
        [*sorted(missing, key=lambda issue: issue.member), *issues],
        retryable=bool(absent),
    )


def leaving_last(name: str) -> Refusal:
    """No other voter answers."""
    snapshot = ByHand(task="take_snapshot", words="take a snapshot")
    return refusal(
        f"{name} cannot leave: no other voting member answers, and without {name} the cluster and its data are lost.",
        way(RevertKeys(keys=(f"members.{name}",)), UP),
        way(snapshot, DESTROY, when="you want to delete the cluster", loses_data=True),
    )


def stopping_needed_member(
    name: str, size: int, healthy: int, issues: Iterable[HealthIssue]
) -> Refusal:
    """The cluster loses its quorum without the member."""
    problem = (
        f"{name} cannot be stopped: {healthy} of the other members are healthy, but a cluster of {size} needs "
        f"{size // 2 + 1} for quorum."
    )
    first = way(
        RevertKeys(),
        UP,
        when="a repair needs a new machine",
        note="Replace that machine first, in a run of its own.",
    )
    if issues := _short(issues):
        return after_repair(problem, issues, first)
    return refusal(problem, way(Wait(until="the other members are healthy voters"), AGAIN), first)


def stopping_in_unseen_cluster(name: str, issues: Iterable[HealthIssue], stack: str) -> Refusal:
    """No reachable host reports a quorum, but there may be one."""
    return _without_quorum(
        f"{name} cannot be stopped: no reachable host reports a cluster, but a cluster may need {name}.",
        issues,
        way(Pulumi(arguments=("refresh",)), AGAIN, when="VMs were deleted"),
        _ask_status(stack),
    )
