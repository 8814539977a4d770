"""Decides which members take part in a restore, and refuses if others could return. Pure.

Two of three hosts with the previous data would form a quorum of the previous cluster.
"""

from collections.abc import Collection, Iterable

from etcd_cluster.operations.invocation import manual_page
from etcd_cluster.operations.plan.lost_quorum import install_before_restore, restore_ways
from etcd_cluster.operations.plan.questions import restoring_members, with_only
from etcd_cluster.operations.plan.refusals import RESTORE, comma_list, mixed_up_hosts, refusal
from etcd_cluster.operations.plan.restore.unfinished import (
    abort_obstacle,
    begun_restore,
    has_restored_majority,
    is_committed,
    members_with_part,
    original_members,
    refuse_during_abort,
    restore_command,
)
from etcd_cluster.operations.plan.steps import Refusal
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import (
    AGAIN,
    Again,
    BringBack,
    ByHand,
    Command,
    Fix,
    MoveAway,
    SwitchOff,
    way,
)
from etcd_cluster.operations.state.member_list import without_members
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.restores import RestoreRecord
from etcd_cluster.operations.state.subject import is_in_program
from etcd_cluster.operations.state.unreachable import RECORD_LOGIN, bring_back_way

BY_HAND_PAGE = manual_page("recovery-by-hand")


def participants(seen: Observation, desired: Desired, lost: Collection[str]) -> Desired | Refusal:
    """Return the desired state limited to the members that get the snapshot, or a refusal.

    `lost` contains the names given with --lost.
    """
    if aborting := refuse_during_abort(seen, desired):
        return aborting
    if begun := begun_restore(seen):
        return _participants_of_begun(seen, desired, lost, begun)
    return _participants_of_new(seen, desired, lost)


def _participants_of_new(
    seen: Observation, desired: Desired, lost: Collection[str]
) -> Desired | Refusal:
    """Return the participants of a new restore: all members except lost and reinstalled hosts.

    Without quorum, the member of a reinstalled host cannot leave, so `pulumi up` installs nothing
    there. Such a host has no data that could form a second cluster. It is skipped, and joins after
    the restore.
    """
    configured = set(desired.names)
    peers = {name for host in seen.hosts for name in host.peers}
    if unconfigured := peers - configured - set(lost):
        return _refuse_removed_members(unconfigured.union(seen.why_unreachable), lost)
    bare = set(reinstalled_members(seen))
    usable = set(seen.reached) - bare
    if wrong_lost := refuse_wrong_lost(seen, desired, lost, expected=configured, usable=usable):
        return wrong_lost
    if remaining := configured - set(lost) - bare:
        return with_only(desired, remaining)
    return _refuse_no_host(seen, desired, lost)


def _participants_of_begun(
    seen: Observation, desired: Desired, lost: Collection[str], begun: RestoreRecord
) -> Desired | Refusal:
    """Return the participants of an unfinished restore: the members that it started with.

    A host that was rebuilt since then no longer takes part, and rejoins after the restore.
    """
    original = original_members(begun)
    with_part = members_with_part(seen, begun.token)
    usable = with_part.difference(reinstalled_members(seen))
    if wrong_lost := refuse_wrong_lost(seen, desired, lost, expected=original, usable=usable):
        return wrong_lost
    without_part = frozenset(original - with_part)
    if not has_restored_majority(seen, begun):
        return _refuse_too_few(seen, desired, without_part)
    return without_members(seen, with_only(desired, original), without_part)


def reinstalled_members(seen: Observation) -> tuple[str, ...]:
    """Return the members that a restore skips because their hosts have no etcd installed."""
    return tuple(sorted(host.name for host in seen.hosts if host.is_bare))


def refuse_wrong_lost(
    seen: Observation,
    desired: Desired,
    lost: Collection[str],
    *,
    expected: set[str],
    usable: set[str],
) -> Refusal | None:
    """Return a refusal if `lost` names a `usable` host, or omits an unreachable `expected` one."""
    if answering := usable.intersection(lost):
        really_lost = sorted(set(lost) - answering)
        option = ("--lost", ",".join(really_lost)) if really_lost else ()
        return refusal(
            f"the hosts of {comma_list(answering)} answer, so they are not lost.",
            way(Again(remove=("--lost",), add=option)),
        )
    needed = expected.difference(lost)
    if unreachable := tuple(host for host in seen.unreachable if host.name in needed):
        relevant = Observation(hosts=seen.hosts, unreachable=unreachable)
        return refuse_unreachable_hosts(relevant, desired, lost)
    return None


def refuse_unreachable_hosts(
    seen: Observation, desired: Desired, lost: Collection[str] = ()
) -> Refusal:
    """Refuse a restore because unreachable hosts could return and form a second cluster."""
    if mixed_up := mixed_up_hosts(seen.mixed_up):
        return mixed_up
    # The new host key of a member cannot be configured if the member itself is not.
    if reinstalled := [name for name in desired.unconfigured if seen.has_other_host_key(name)]:
        return _refuse_removed_members(reinstalled, lost)
    return refusal(
        "a restore needs the hosts of all members, "
        f"and these are unreachable: {seen.unreachable_text}. "
        "If they return later with their old data, "
        "they can become a second cluster that accepts writes.",
        *_ways_to_reach(seen, desired, lost),
        way(_again_with_lost(seen.why_unreachable, lost), when="they are lost for good"),
    )


def _ways_to_reach(seen: Observation, desired: Desired, lost: Collection[str]) -> Fix:
    """Return the fix options for reaching the unreachable hosts during a restore.

    A restore cannot read the user's Pulumi program, and without quorum the preview stops `up`.
    """
    if not is_in_program(desired):
        return (bring_back_way(seen, desired),)
    reinstalled = [host.name for host in seen.unreachable if host.has_other_host_key]
    if reinstalled and seen.hosts:
        note = "Their members join after the restore."
        when = f"you have reinstalled {comma_list(reinstalled)}"
        return (way(_again_with_lost(reinstalled, lost), when=when, note=note),)
    ways = [bring_back_way(seen, desired)]
    if any(host.refused for host in seen.unreachable):
        ways.append(RECORD_LOGIN)
    return tuple(ways)


def _again_with_lost(names: Iterable[str], lost: Collection[str]) -> Again:
    """Return the action that reruns the command with these names added to --lost."""
    all_lost = ",".join(sorted({*lost, *names}))
    return Again(remove=("--lost",) if lost else (), add=("--lost", all_lost))


def _refuse_removed_members(names: Iterable[str], lost: Collection[str]) -> Refusal:
    members = tuple(sorted(names))
    return refusal(
        "the cluster has members that are unreachable, "
        f"or not in the configuration any more: {comma_list(members)}. "
        "With their data, they can become a second cluster that accepts writes.",
        way(SwitchOff(members=members), _again_with_lost(members, lost)),
    )


def _refuse_no_host(seen: Observation, desired: Desired, lost: Collection[str]) -> Refusal:
    if bare := reinstalled_members(seen):
        return refusal(
            f"a restore needs a host with etcd, and etcd is not installed on {comma_list(bare)}.",
            install_before_restore(seen),
        )
    return refusal(
        f"a restore needs at least one of the hosts ({comma_list(desired.names)}).",
        way(BringBack(members=tuple(sorted(lost))), Again(remove=("--lost",))),
        *restore_ways(seen, desired),
    )


def _refuse_too_few(seen: Observation, desired: Desired, without_part: Iterable[str]) -> Refusal:
    problem = (
        f"the restore of {desired.cluster} that has started cannot be finished: "
        f"{comma_list(without_part)} lost the restored data, "
        "and the other members are not a majority."
    )
    if not abort_obstacle(seen):
        return refusal(problem, way(restore_command(desired, "--abort"), AGAIN))
    if is_committed(seen):  # so the restored data is in place on the remaining hosts
        forget = MoveAway(members=restoring_members(seen), paths=(RESTORE,))
        status = Command(arguments=("status",), stack=desired.stack)
        note = "It shows how the cluster can continue with the restored data."
        return refusal(problem, way(forget, status, note=note))
    words = f"restore the snapshot by hand, as {BY_HAND_PAGE} describes"
    return refusal(problem, way(ByHand(task="restore_by_hand", words=words)))
