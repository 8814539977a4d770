"""Keeps the promise of `pause_after`, on every path that changes members. Pure.

A successful run has changed no more members than the setting allows, or its plan names the rule
that overrode it. The desired state of a waiting member is the release and the settings that it has.
So the other planners know nothing of the pause, and renew, repair and restart it like any member.
"""

from collections.abc import Collection

from etcd_cluster.advice.actions import UP, RemoveKey, RevertKeys
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.questions import names_of, quorum_of, reached_members, unhealthy_members
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.rollout.down_members import members_for_quorum
from etcd_cluster.plan.rollout.rollout import restart_order
from etcd_cluster.plan.steps import Pause, Plan, Refusal, Roll, StartLearner, Step, SwitchFileSet
from etcd_cluster.state.alarms import ended_alarms
from etcd_cluster.state.desired import Desired, DesiredMember, FileSet, with_certificates
from etcd_cluster.state.observed import Observation, ObservedHost

WITHOUT_PAUSE = fix_option(
    RemoveKey(key=("pause_after",)), UP, when="all members may get the change"
)


def waiting_members(observation: Observation, desired: Desired) -> tuple[str, ...]:
    """Return the sorted names of the members that `pause_after` keeps from getting the change."""
    if not desired.pause_after or not observation.identities:
        return ()
    changed, unchanged = _changed_and_unchanged(observation, desired)
    if _is_majority(changed, desired):
        return ()
    # The members that have tried the last change try this one too, also if their hosts are down.
    first = set(desired.names).difference(desired.were_waiting) if desired.were_waiting else set()
    allowed = max(0, desired.pause_after - len(changed | (first - observation.reached.keys())))
    order = restart_order(observation, unchanged, unhealthy_members(observation, desired))
    order.sort(key=lambda name: name not in first)
    crashed = _crashed_members(observation, desired)
    later = [desired.target(name) for name in sorted(order[allowed:]) if name not in crashed]
    return names_of(
        one for one in later if _own_files(observation[one.name], one, desired) != one.file_set
    )


def held_back(observation: Observation, desired: Desired, waiting: Collection[str]) -> Desired:
    """Return the desired state in which the `waiting` members keep their release and settings."""
    if not waiting:
        return desired
    members = [
        copy_with(target, file_set=_own_files(observation[target.name], target, desired))
        if target.name in waiting
        else target
        for target in desired.members
    ]
    return copy_with(
        desired, members=tuple(members), waiting=tuple(waiting), paused_version=desired.version
    )


def as_planned(steps: Plan, observation: Observation, desired: Desired) -> Desired:
    """Return the desired state with which these steps must be applied."""
    return held_back(observation, desired, paused_in(steps))


def paused_in(steps: Plan | Refusal) -> tuple[str, ...]:
    """Return the members that wait when this plan is done."""
    if isinstance(steps, Refusal) or not steps or not isinstance(steps[-1], Pause):
        return ()
    return steps[-1].members


def _own_files(host: ObservedHost, target: DesiredMember, desired: Desired) -> FileSet:
    """Return the files of a waiting member: its own, with the configured certificates if possible.

    Other trust bundles need a restart. They wait, unless they revoke keys or end an outage.
    """
    own = host.file_set
    if host.trust == target.trust:
        return copy_with(own, credentials=target.file_set.credentials)
    return with_certificates(own, target.file_set) if _is_revoking(desired) or host.expired else own


def with_pause(
    steps: Plan | Refusal, observation: Observation, desired: Desired, waiting: Collection[str] = ()
) -> Plan | Refusal:
    """Return the steps and the pause, each step with the rule that overrides it, or refuse them."""
    if not desired.pause_after or isinstance(steps, Refusal):
        return steps
    changed, unchanged = _changed_and_unchanged(observation, desired)
    rule, crashed = _overriding_rule(desired, changed), _crashed_members(observation, desired)

    def with_rule(step: Step) -> Step:
        is_forced = isinstance(step, SwitchFileSet) or not crashed.isdisjoint(step.members)
        why = "these members are down" if is_forced else rule
        names = set(step.members).difference(waiting)
        is_change = isinstance(step, Roll | SwitchFileSet) and unchanged & names
        is_join = isinstance(step, StartLearner) and unchanged and names
        if not (why and (is_join or (is_change and (is_forced or not waiting)))):
            return step
        reasons = filter(None, (step.reason, f"pause_after does not apply, because {why}"))
        return copy_with(step, reason="; ".join(reasons))

    joining = {step.members[0] for step in steps if isinstance(step, StartLearner)}
    pause = (Pause(members=tuple(waiting)),) if waiting else ()
    return refuse_joins_in_pause(observation, desired, joining.difference(waiting)) or (
        *map(with_rule, steps),
        *pause,
    )


def refuse_pause_in_alarm(
    observation: Observation, desired: Desired, waiting: Collection[str]
) -> Refusal | None:
    """Return a refusal if the `waiting` members would prolong an alarm.

    etcd rejects writes during an alarm, which is disarmed only after all members have the change.
    """
    if not waiting or not ended_alarms(observation, desired):
        return None
    return refusal(
        "etcd reports an alarm, and accepts no writes until the change has reached all members. "
        f"But with pause_after, {comma_list(waiting)} would wait.",
        fix_option(RemoveKey(key=("pause_after",)), UP),
    )


def refuse_joins_in_pause(
    observation: Observation, desired: Desired, joining: Collection[str]
) -> Refusal | None:
    """Return a refusal if these joins would give a change to more members than `pause_after`.

    A member can join only with the configured files, because a new host has no others.
    """
    if not desired.pause_after or not joining:
        return None
    changed, unchanged = _changed_and_unchanged(observation, desired)
    if unchanged.isdisjoint(observation.statuses) or _overriding_rule(desired, changed):
        return None
    if len(changed.union(joining)) <= max(desired.pause_after, len(changed)):
        return None
    return refusal(
        f"pause_after is {desired.pause_after}, but {comma_list(joining)} would join with the "
        f"configured release and settings, so that {comma_list(changed.union(joining))} have them.",
        fix_option(
            RevertKeys(keys=(("release",), ("settings",))),
            RemoveKey(key=("pause_after",)),  # with a new host, the revert may have no majority
            UP,
            when="the change must not reach more members",
            note="Repeat the change and the pause after that run.",
        ),
        WITHOUT_PAUSE,
    )


def refuse_machines_in_pause(
    observation: Observation, desired: Desired, recreated: Collection[str]
) -> Refusal | None:
    """Return a refusal if Pulumi, which cannot pause, would replace too many working machines."""
    working = observation.statuses.keys() & recreated
    if not 0 < desired.pause_after < len(working) or desired.revokes_clients:
        return None
    return refusal(
        f"pause_after is {desired.pause_after}, but this run replaces the machines of "
        f"{comma_list(working)}, and cannot pause between them.",
        WITHOUT_PAUSE,
        fix_option(RevertKeys(), UP, when="you want to undo the change"),
    )


def _overriding_rule(desired: Desired, changed: Collection[str]) -> str:
    """Return why a member may get the configured files despite the pause, or "" if none may."""
    if _is_majority(changed, desired):
        return "a majority has the configured files"
    return "a revocation must reach all members" if _is_revoking(desired) else ""


def _crashed_members(observation: Observation, desired: Desired) -> set[str]:
    """Return the members that need the configured files for a quorum, or to end their crashes."""
    reverted = (
        target.name
        for target in reached_members(observation, desired)
        if observation[target.name].is_revert(target.file_set)
    )
    return {*members_for_quorum(observation, desired), *reverted}


def _is_revoking(desired: Desired) -> bool:
    return desired.is_revoking or desired.revokes_clients


def _is_majority(changed: Collection[str], desired: Desired) -> bool:
    """Return whether a majority has the change. So undoing a paused change is never paused."""
    return len(changed) >= quorum_of(len(desired.members))


def _changed_and_unchanged(observation: Observation, desired: Desired) -> tuple[set[str], set[str]]:
    """Return the members that have the change, and those that need a restart to get it."""
    changed, unchanged = set(), set()
    for target in reached_members(observation, desired):
        host, wanted = observation[target.name], target.file_set
        parts = (host.release, host.settings, host.trust)
        has_same_parts = parts == (wanted.release, wanted.settings, target.trust)
        if host.current == wanted.id or host.current_restart == wanted.restart or has_same_parts:
            changed.add(host.name)
        elif host.current:
            unchanged.add(host.name)
    return changed, unchanged
