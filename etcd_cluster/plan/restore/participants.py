"""Decides which members take part in a restore, and refuses if others could return. Pure.

Two of three hosts with the previous data would form a quorum of the previous cluster.
"""

from collections.abc import Collection, Iterable

from etcd_cluster.advice.actions import (
    AGAIN,
    Again,
    BringBack,
    ByHand,
    Command,
    MoveAway,
    SwitchOff,
)
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.plan.lost_quorum import install_before_restore, restore_options
from etcd_cluster.plan.questions import (
    members_in_firewalls,
    members_with_data,
    names_of,
    quorum_of,
    read_only_members,
    restoring_members,
    voting_entries,
    with_only,
)
from etcd_cluster.plan.refusals import RESTORE, after_repair, comma_list, mixed_up_hosts, refusal
from etcd_cluster.plan.restore.lost_hosts import refuse_unfenced
from etcd_cluster.plan.restore.unfinished import (
    abort_obstacle,
    begun_restore,
    has_restored_majority,
    is_committed,
    original_members,
    refuse_during_abort,
    restore_command,
    restore_participants,
)
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.causes import writable_cause
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import is_down, issue_of
from etcd_cluster.state.member_list import without_members
from etcd_cluster.state.observed import Observation, Unreachable
from etcd_cluster.state.restores import RestoreRecord
from etcd_cluster.state.subject import is_in_program
from etcd_cluster.state.unreachable import RECORD_LOGIN, bring_back_option, switch_off_actions

BY_HAND_PAGE = manual_page("recovery-by-hand")


def participants(
    observation: Observation, desired: Desired, lost: Collection[str]
) -> Desired | Refusal:
    """Return the desired state limited to the members that get the snapshot, or a refusal.

    `lost` contains the names given with --lost.
    """
    usable = without_broken_hosts(observation, lost)
    if aborting := refuse_during_abort(usable, desired):
        return aborting
    if begun := begun_restore(usable):
        return _participants_of_begun(usable, desired, lost, begun)
    taking_part = _participants_of_new(usable, desired, lost)
    if isinstance(taking_part, Refusal):
        return taking_part
    return refuse_unfenced(observation, desired, lost) or taking_part


def _participants_of_new(
    observation: Observation, desired: Desired, lost: Collection[str]
) -> Desired | Refusal:
    """Return `desired` limited to the members that take part in a new restore, or a refusal.

    The `lost` members and those on reinstalled hosts are skipped. A reinstalled host has no etcd:
    `pulumi up` installs it only after removing the old member, which needs quorum. Skipping such a
    host is safe, because it has no data that could form a second cluster. It joins after the
    restore.
    """
    configured = set(desired.names)
    peers = {name for host in observation.hosts for name in host.peers}
    if unconfigured := peers - configured - set(lost):
        return _refuse_removed_members(unconfigured.union(observation.why_unreachable), lost)
    bare = set(reinstalled_members(observation))
    usable = set(observation.reached) - bare
    if wrong_lost := refuse_wrong_lost(
        observation, desired, lost, expected=configured, usable=usable
    ):
        return wrong_lost
    if running := _refuse_running(observation, desired, set(lost) - bare):
        return running
    if read_only := _refuse_read_only(observation, lost):
        return read_only
    if remaining := configured - set(lost) - bare:
        return with_only(desired, remaining)
    return _refuse_no_host(observation, desired, lost)


def _participants_of_begun(
    observation: Observation, desired: Desired, lost: Collection[str], begun: RestoreRecord
) -> Desired | Refusal:
    """Return the participants of an unfinished restore: the members that it started with.

    A host that was rebuilt since then no longer takes part, and rejoins after the restore.
    """
    original = original_members(begun)
    with_part = restore_participants(observation, begun.token)
    usable = with_part.difference(reinstalled_members(observation))
    if wrong_lost := refuse_wrong_lost(
        observation, desired, lost, expected=original, usable=usable
    ):
        return wrong_lost
    without_part = frozenset(original - with_part)
    if not has_restored_majority(observation, begun):
        return _refuse_too_few(observation, desired, without_part)
    return without_members(observation, with_only(desired, original), without_part)


def reinstalled_members(observation: Observation) -> tuple[str, ...]:
    """Return the members that a restore skips because their hosts are new, and not installed.

    A new VM can have only the certificates of a pending change, which no run can record without
    quorum. It is skipped if another member has data.
    """
    names = {host.name for host in observation.hosts if host.is_bare}
    if members_with_data(observation) and not observation.has_quorum:
        new = (host for host in observation.hosts if host.is_empty and not host.restore)
        names.update(host.name for host in new if host.missing)
    return tuple(sorted(names))


def refuse_wrong_lost(
    observation: Observation,
    desired: Desired,
    lost: Collection[str],
    *,
    expected: set[str],
    usable: set[str],
) -> Refusal | None:
    """Return a refusal if --lost names a `usable` host or omits an unreachable `expected` one."""
    if answering := usable.intersection(lost):
        return refusal(
            f"the hosts of {comma_list(answering)} answer, so they are not lost.",
            fix_option(_again_with_only(set(lost) - answering)),
        )
    needed = expected.difference(lost)
    if unreachable := tuple(host for host in observation.unreachable if host.name in needed):
        relevant = Observation(hosts=observation.hosts, unreachable=unreachable)
        return refuse_unreachable_hosts(relevant, desired, lost)
    return None


def without_broken_hosts(observation: Observation, lost: Collection[str]) -> Observation:
    """Return the observation as if those `lost` hosts were unreachable that cannot take part.

    They answer, but etcd is down because its disk is read-only or missing.
    """
    unmounted = [host.name for host in observation.hosts if host.unmounted and is_down(host)]
    broken = sorted({*read_only_members(observation), *unmounted}.intersection(lost))
    skipped = [Unreachable(name=name, reason="its disk has failed", vote="down") for name in broken]
    return copy_with(
        observation,
        hosts=tuple(host for host in observation.hosts if host.name not in broken),
        unreachable=(*observation.unreachable, *skipped),
    )


def _refuse_read_only(observation: Observation, lost: Collection[str]) -> Refusal | None:
    """Return a refusal if a host cannot take part, because its file system is read-only."""
    hosts = [host for host in observation.hosts if host.read_only]
    if not hosts:
        return None
    names = names_of(hosts)
    issues = [issue_of(host, writable_cause(host)) for host in hosts]
    # A host whose etcd runs is not lost.
    running = tuple(name for name in names if name not in read_only_members(observation))
    switch_off = [SwitchOff(members=running)] if running else []
    return after_repair(
        f"a restore cannot write to the disk of {comma_list(names)}.",
        issues,
        fix_option(*switch_off, _again_with_lost(names, lost), when="the disk cannot be repaired"),
    )


def _refuse_running(
    observation: Observation, desired: Desired, lost: Collection[str]
) -> Refusal | None:
    """Return a refusal if the `lost` members are a majority, and etcd may still run on any of them.

    It does if the cluster has quorum, even if nothing else shows it.
    """
    listed = {entry.name for entry in voting_entries(observation.member_list)}
    voters = listed or members_in_firewalls(observation) or set(desired.names)
    left_out = voters.intersection(lost)
    members = running_among(observation, left_out) or tuple(sorted(left_out & listed))
    if not members or len(left_out) < quorum_of(len(voters)):
        return None
    evidence = f"{desired.cluster} still has quorum" if listed else "a host or its etcd answers"
    return refusal(
        f"{evidence}, so etcd may still run on {comma_list(members)}. "
        "After a restore without them, two clusters could accept writes.",
        fix_option(BringBack(members=members), _again_with_only(set(lost) - set(members))),
        fix_option(SwitchOff(members=members), AGAIN, when="you want to restore without them"),
    )


def running_among(observation: Observation, lost: Collection[str]) -> tuple[str, ...]:
    """Return those of the `lost` members whose etcd or host answers, unless they are down."""
    departed = observation.departed.unreachable if observation.departed else ()
    running = {host.name for host in (*observation.unreachable, *departed) if host.may_be_running}
    return tuple(sorted(running.intersection(lost)))


def _again_with_only(lost: Collection[str]) -> Again:
    return Again(remove=("--lost",), add=("--lost", ",".join(sorted(lost))) if lost else ())


def refuse_unreachable_hosts(
    observation: Observation, desired: Desired, lost: Collection[str] = ()
) -> Refusal:
    """Refuse a restore because unreachable hosts could return and form a second cluster."""
    if mixed_up := mixed_up_hosts(observation.mixed_up):
        return mixed_up
    # The new host key of a member cannot be configured if the member itself is not.
    if reinstalled := [
        name for name in desired.unconfigured if observation.has_other_host_key(name)
    ]:
        return _refuse_removed_members(reinstalled, lost)
    return refusal(
        "a restore needs the hosts of all members, "
        f"and these are unreachable: {observation.unreachable_text}. "
        "If they return later with their old data, "
        "they can become a second cluster that accepts writes.",
        *_options_to_reach(observation, desired, lost),
        fix_option(
            *switch_off_actions(observation, observation.why_unreachable),
            _again_with_lost(observation.why_unreachable, lost),
            when="they are lost for good",
        ),
    )


def _options_to_reach(observation: Observation, desired: Desired, lost: Collection[str]) -> Fix:
    """Return the fix options for reaching the unreachable hosts during a restore.

    A restore cannot read the user's Pulumi program, and without quorum the preview stops `up`.
    """
    if not is_in_program(desired):
        return (bring_back_option(observation, desired),)
    reinstalled = [host.name for host in observation.unreachable if host.has_other_host_key]
    if reinstalled and observation.hosts:
        note = "Their members join after the restore."
        when = f"you have reinstalled {comma_list(reinstalled)}"
        return (fix_option(_again_with_lost(reinstalled, lost), when=when, note=note),)
    fix_options = [bring_back_option(observation, desired)]
    if any(host.refused for host in observation.unreachable):
        fix_options.append(RECORD_LOGIN)
    return tuple(fix_options)


def _again_with_lost(names: Iterable[str], lost: Collection[str]) -> Again:
    all_lost = ",".join(sorted({*lost, *names}))
    return Again(remove=("--lost",) if lost else (), add=("--lost", all_lost))


def _refuse_removed_members(names: Iterable[str], lost: Collection[str]) -> Refusal:
    members = tuple(sorted(names))
    return refusal(
        "the cluster has members that are unreachable, "
        f"or not in the configuration any more: {comma_list(members)}. "
        "With their data, they can become a second cluster that accepts writes.",
        fix_option(SwitchOff(members=members), _again_with_lost(members, lost)),
    )


def _refuse_no_host(observation: Observation, desired: Desired, lost: Collection[str]) -> Refusal:
    if bare := reinstalled_members(observation):
        return refusal(
            f"a restore needs a host with etcd, and etcd is not installed on {comma_list(bare)}.",
            install_before_restore(observation),
        )
    return refusal(
        f"a restore needs at least one of the hosts ({comma_list(desired.names)}).",
        fix_option(BringBack(members=tuple(sorted(lost))), Again(remove=("--lost",))),
        *restore_options(observation, desired),
    )


def _refuse_too_few(
    observation: Observation, desired: Desired, without_part: Iterable[str]
) -> Refusal:
    problem = (
        f"the restore of {desired.cluster} that has started cannot be finished: "
        f"{comma_list(without_part)} lost the restored data, "
        "and the other members are not a majority."
    )
    if not abort_obstacle(observation):
        return refusal(problem, fix_option(restore_command(desired, "--abort"), AGAIN))
    if is_committed(observation):  # so the restored data is in place on the remaining hosts
        forget = MoveAway(members=restoring_members(observation), paths=(RESTORE,))
        status = Command(arguments=("status",), stack=desired.stack)
        note = "It shows how the cluster can continue with the restored data."
        return refusal(problem, fix_option(forget, status, note=note))
    text = f"restore the snapshot by hand, as {BY_HAND_PAGE} describes"
    return refusal(problem, fix_option(ByHand(task="restore_by_hand", text=text)))
