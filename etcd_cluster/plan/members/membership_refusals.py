"""Builds the refusals for members that may not join, leave or stop."""

from collections.abc import Collection, Iterable, Mapping

from etcd_cluster.advice.actions import (
    AGAIN,
    DESTROY,
    UP,
    ByHand,
    ChangeRelease,
    Command,
    Pulumi,
    RemoveMembers,
    RevertKeys,
    rebuild_action,
)
from etcd_cluster.advice.fixes import Fix, FixOption, fix_option
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.names import group_by_text
from etcd_cluster.etcd.versions import Version
from etcd_cluster.plan.questions import quorum_of, voting_entries
from etcd_cluster.plan.refusals import (
    DATA,
    IDENTITY,
    PREVIOUS_MEMBERS,
    after_repair,
    comma_list,
    refusal,
    set_aside,
)
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.health import repair_action
from etcd_cluster.state.member_fixes import find_cause_option, set_back_action
from etcd_cluster.state.observed import Observation, Unreachable

CHANGE_WHEN_HEALTHY = "Change the members when the cluster is healthy."
# Machines are replaced before the plan starts, so other members can be repaired only by a run
# without this change.
REPAIR_FIRST = fix_option(
    RevertKeys(),
    UP,
    note="That run repairs the cluster, or shows how to. Make the change again after it.",
)


def unreachable_newcomer(host: Unreachable, fix: Fix) -> Refusal:
    """Refuse a join because the new member's host is unreachable."""
    return refusal(f"{host.name} cannot join: {host.problem} ({host.reason}).", *fix)


def joining_unseen_cluster(
    name: str, unreachable_text: str, bring_back: FixOption, stack: str
) -> Refusal:
    """Return the refusal to add a member when no reachable host is in the stack's cluster."""
    return refusal(
        f"{name} cannot join yet: no reachable host belongs to this stack's cluster, "
        f"and these hosts are unreachable: {unreachable_text}.",
        bring_back,
        _status_option(stack),
        retryable=True,
    )


def joining_without_quorum(name: str, issues: Iterable[HealthIssue], restore: Fix) -> Refusal:
    """Refuse a join because the cluster has no quorum."""
    problem = (
        f"{name} cannot join: the cluster has no quorum, and without quorum it cannot add a member."
    )
    return _without_quorum(problem, issues, *restore)


def joining_a_weak_cluster(name: str, issues: Iterable[HealthIssue]) -> Refusal:
    """Refuse a join because too few of the other members are healthy."""
    problem = (
        f"{name} cannot join: "
        f"the cluster with {name} needs more healthy members for quorum than there are now."
    )
    issues = tuple(issues)
    note = f"That run repairs the other members, or shows how to. Add {name} again after it."
    postpone = fix_option(RemoveMembers(members=(name,)), UP, note=note)
    if any(issue.fix for issue in issues):
        return after_repair(problem, issues)
    return refusal(problem, postpone, issues=issues)


def joining_without_peers(name: str, add_again: ByHand) -> Refusal:
    """Refuse to replace a member if only members that are no longer configured could do that."""
    return refusal(
        f"the data of {name} is missing on its disk, and no other configured member can add it "
        "to the cluster again.",
        fix_option(add_again, UP, note=CHANGE_WHEN_HEALTHY),
    )


def joining_with_another_minor(name: str, wanted: Version, running: Collection[Version]) -> Refusal:
    """Return the refusal to add a member whose minor etcd version differs from the cluster's.

    The fix sets the release to the newest `running` version instead of reverting the configuration,
    because the previous configuration may already have `wanted`, as in a paused upgrade.
    """
    minors = sorted({version.minor for version in running})
    newest = max(running)
    change = ChangeRelease(minor=newest.minor, version=str(newest))
    return refusal(
        f"{name} cannot join with etcd {wanted}, "
        f"because the other members run {' and '.join(minors)}. "
        "The release and the members change in separate runs.",
        fix_option(change, UP, note=f"Change to {wanted} after {name} has joined."),
        fix_option(PREVIOUS_MEMBERS, UP, when=f"{name} can wait until all members run {wanted}"),
    )


def lost_without_quorum(
    names: Iterable[str], issues: Iterable[HealthIssue], restore: Fix
) -> Refusal:
    """Return the refusal for members that lost their data in a cluster without quorum."""
    members = tuple(sorted(names))
    problem = (
        f"the data of {comma_list(members)} is missing, "
        "and without quorum the cluster cannot replace a member. "
        "Starting etcd without its data could lose acknowledged writes."
    )
    mount = ByHand(task="find_data", text="mount it at /opt/etcd/data", members=members)
    find_data = fix_option(mount, AGAIN, when="the data is on a volume that is not mounted")
    return _without_quorum(problem, issues, find_data, *restore)


def only_a_minority_configured(removed: Collection[str], restore: Fix) -> Refusal:
    """Return the refusal for a cluster that has no quorum without the `removed` members."""
    return refusal(
        f"the cluster has no quorum without {comma_list(removed)}, "
        "which the configuration does not have any more. "
        "Without quorum it cannot remove a member.",
        *restore,
    )


def removing_from_a_weak_cluster(names: Iterable[str], issues: Iterable[HealthIssue]) -> Refusal:
    """Refuse to remove members while a remaining member is unhealthy."""
    return after_repair(
        f"{comma_list(names)} cannot be removed yet: "
        "members that stay are unhealthy, and the cluster could lose its quorum.",
        issues,
    )


def leaving_unseen_cluster(
    name: str, unreachable: Mapping[str, str], bring_back: FixOption | None, stack: str
) -> Refusal:
    """Return the refusal to remove a member that a cluster on unreachable hosts may need."""
    reasons = "; ".join(group_by_text(sorted(unreachable.items())))
    status = _status_option(stack)
    options = (bring_back, status) if bring_back else (copy_with(status, when=""),)
    return refusal(
        f"{name} cannot leave yet: no reachable host reports a cluster, "
        f"and these hosts are unreachable: {reasons}. Their cluster may need {name}.",
        *options,
        fix_option(DESTROY, when="you want to delete the cluster", loses_data=True),
        retryable=True,  # hosts that boot answer later
    )


def leaving_without_quorum(
    member: DesiredMember, others: Iterable[str], issues: Iterable[HealthIssue], stack: str
) -> Refusal:
    """Return the refusal to remove a member from a cluster that has no quorum."""
    issues = tuple(filter(_can_bring_vote, issues))
    return refusal(
        f"{member.name} cannot leave: the cluster of {comma_list(others)} has no quorum, "
        "and without quorum it cannot remove a member.",
        *_postpone_or_repair(member, issues),
        _status_option(stack),
        issues=issues,
    )


def leaving_a_weak_cluster(
    member: DesiredMember, absent: Collection[str], issues: Iterable[HealthIssue]
) -> Refusal:
    """Return the refusal to remove a member while others are `absent` or unhealthy."""
    problem = (
        f"{member.name} cannot leave yet: "
        "other members are missing or unhealthy, and the cluster could lose its quorum."
    )
    missing = [
        HealthIssue(member=other, message="the member is not in the cluster at the moment")
        for other in sorted(absent)
    ]
    # Pulumi starts all replacements of a run at once, so the absent members may join shortly.
    issues = dict.fromkeys([*missing, *issues])
    options = _postpone_or_repair(member, issues)
    return refusal(problem, *options, issues=issues, retryable=bool(absent))


def leaving_last(member: DesiredMember) -> Refusal:
    """Return the refusal to remove a member when no other voting member responds."""
    name = member.name
    snapshot = ByHand(task="take_snapshot", text="take a snapshot")
    return refusal(
        f"{name} cannot leave: no other voting member answers, "
        f"and without {name} the cluster and its data are lost.",
        fix_option(set_back_action(member), UP),
        fix_option(snapshot, DESTROY, when="you want to delete the cluster", loses_data=True),
    )


def uninstalling_member(member: DesiredMember) -> Refusal:
    """Return the refusal to uninstall a member that is not known to have left the cluster."""
    give_up = (*set_aside([member.name], DATA, IDENTITY), AGAIN)
    return refusal(
        f"etcd is not uninstalled from the host of {member.name}, "
        "because no quorum confirms that the member has left the cluster.",
        _postpone_option(member),
        fix_option(*give_up, when="nobody needs its data", loses_data=True),
    )


def stopping_needed_member(
    name: str,
    size: int,
    healthy: int,
    issues: Iterable[HealthIssue],
    stack: str,
    *,
    has_learner: bool,
) -> Refusal:
    """Refuse to stop a member that the cluster needs for quorum."""
    problem = (
        f"{name} cannot be stopped: {healthy} of the other members are healthy, "
        f"but a cluster of {size} needs {quorum_of(size)} for quorum."
    )
    if issues := tuple(dict.fromkeys(issues)):
        return refusal(problem, REPAIR_FIRST, _repair_by_hand_option(issues), issues=issues)
    if has_learner:  # only a run promotes it
        return refusal(problem, REPAIR_FIRST)
    if healthy == size - 1:  # two healthy voters, and a third member that joins only afterwards
        vms = RevertKeys(keys=(("image",), ("machine",), ("hypervisors",)))
        note = "That run adds the new member. Change the VMs again after it."
        return refusal(problem, fix_option(vms, UP, note=note))
    return refusal(problem, find_cause_option(stack), REPAIR_FIRST)


def stopping_in_unseen_cluster(name: str, issues: Iterable[HealthIssue], stack: str) -> Refusal:
    """Return the refusal to stop a member that a quorum on unreachable hosts may need."""
    return _without_quorum(
        f"{name} cannot be stopped: "
        f"no reachable host reports a cluster, but a cluster may need {name}.",
        issues,
        copy_with(REPAIR_FIRST, when="the configuration has changed"),
        fix_option(Pulumi(arguments=("refresh",)), AGAIN, when="VMs were deleted"),
        _status_option(stack),
    )


def with_rebuilds_first(
    blocked: Refusal, name: str, observation: Observation, desired: Desired
) -> Refusal:
    """Return the refusal to replace a VM, with a first option to rebuild VMs that lost their data.

    Once some VMs have a change, its revert is blocked like the change itself.
    """
    vms = {member.name for member in desired.members if member.data_volume}
    voters = {entry.name for entry in voting_entries(observation.member_list)}
    empty = {host.name for host in observation.hosts if not host.data} & vms & (voters - {name})
    if name not in vms or not empty:
        return blocked
    note = "A VM with a new `rebuild` is replaced first, and gets its data from the other members."
    rebuild = fix_option(*map(rebuild_action, sorted(empty)), UP, note=note)
    return copy_with(blocked, fix=(rebuild, *blocked.fix))


def _without_quorum(
    problem: str, issues: Iterable[HealthIssue], *fix_options: FixOption
) -> Refusal:
    """Build a refusal for a lost quorum. Its fix starts with member repairs, if they can help."""
    if repairable := tuple(filter(_can_bring_vote, issues)):
        return after_repair(problem, repairable, *fix_options)
    return refusal(problem, *fix_options)


def _can_bring_vote(issue: HealthIssue) -> bool:
    """Return whether fixing this member's health issue helps the cluster regain quorum.

    An issue without a fix does not help: such a member only reports that it has no leader. Neither
    does a changed SSH host key: such a host has no etcd data, so it cannot vote.
    """
    return bool(issue.fix) and not issue.has_other_host_key


def _status_option(stack: str) -> FixOption:
    """Return the fix option to run `status`, which shows how to restore the cluster.

    The commands that remove or stop a member cannot print the restore procedure themselves, because
    they do not have the full configuration.
    """
    return fix_option(
        Command(arguments=("status",), stack=stack),
        when="a majority of the members is lost for good",
        note="It shows how the cluster can continue.",
    )


def _postpone_or_repair(member: DesiredMember, issues: Collection[HealthIssue]) -> Fix:
    """Return the options to postpone the member's change, or to apply the known fixes by hand.

    An interrupted change of VMs cannot be postponed: its revert replaces the other VMs.
    """
    if any(issue.fix for issue in issues):
        return _postpone_option(member), _repair_by_hand_option(issues)
    return (_postpone_option(member),)


def _repair_by_hand_option(issues: Iterable[HealthIssue]) -> FixOption:
    return fix_option(repair_action(issues), AGAIN, when="no repair needs 'pulumi up'")


def _postpone_option(member: DesiredMember) -> FixOption:
    """Return the fix option that reverts this member's change, to repair other members first.

    `pulumi up` removes a member from its old machine before it repairs any member. The repair
    therefore needs a separate run without that change.
    """
    note = f"That run repairs the cluster, or shows how to. Change {member.name} again after it."
    if member.data_volume:  # this VM may already have the change
        note += (
            " If you have reverted an interrupted change, make it again and finish it first."
            " If a broken member prevents that, increment its `rebuild`, which replaces it first."
        )
    return fix_option(set_back_action(member), UP, note=note)
