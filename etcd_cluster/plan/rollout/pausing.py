"""Keeps the promise of `pause_after`, on every path that changes members. Pure.

A successful run has changed no more members than the setting allows, or its plan names the rule
that overrode it.
"""

from collections.abc import Collection, Sequence

from etcd_cluster.advice.actions import UP, RemoveKey, RevertKeys
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.questions import names_of, quorum_of, reached_members
from etcd_cluster.plan.refusals import comma_list, refusal
from etcd_cluster.plan.steps import Plan, Refusal, Roll, StartLearner, Step, SwitchFileSet
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.health import is_outdated, is_restart_needed
from etcd_cluster.state.observed import Observation, ObservedHost

WITHOUT_PAUSE = fix_option(
    RemoveKey(key=("pause_after",)), UP, when="all members may get the change"
)


def paused_members(desired: Desired, restarts: Sequence[str]) -> set[str]:
    """Return the members in `restarts` that must wait because of the setting `pause_after`.

    `restarts` lists, in order, the members that still need a change. `pause_after` is the number of
    members that get it before the rollout pauses.
    """
    changed = len(desired.members) - len(restarts)
    if not desired.pause_after or _overriding_rule(desired, changed):
        return set()
    allowed = max(0, desired.pause_after - changed)
    return set(restarts[allowed:])


def within_pause(
    steps: Plan | Refusal, observation: Observation, desired: Desired
) -> Plan | Refusal:
    """Return the steps, each with the rule that lets it ignore `pause_after`, or refuse them."""
    if not desired.pause_after or isinstance(steps, Refusal):
        return steps
    unchanged = _unchanged_members(observation, desired)
    rule = _overriding_rule(desired, len(desired.members) - len(unchanged))

    def with_rule(step: Step) -> Step:
        why = "these members are down" if isinstance(step, SwitchFileSet) else rule
        is_change = isinstance(step, Roll | SwitchFileSet) and unchanged & {*step.members}
        if not (why and (is_change or (unchanged and isinstance(step, StartLearner)))):
            return step
        reasons = filter(None, (step.reason, f"pause_after does not apply, because {why}"))
        return copy_with(step, reason="; ".join(reasons))

    joining = [step.members[0] for step in steps if isinstance(step, StartLearner)]
    return refuse_joins_in_pause(observation, desired, joining) or tuple(map(with_rule, steps))


def refuse_joins_in_pause(
    observation: Observation, desired: Desired, joining: Collection[str]
) -> Refusal | None:
    """Return a refusal if these joins would give a change to more members than `pause_after`.

    A member can join only with the configured files, because a new host has no others.
    """
    if not desired.pause_after:
        return None
    unchanged = _unchanged_members(observation, desired)
    changed = {host.name for host in observation.hosts if host.current} - unchanged
    # It is not known whether other certificates of a member that is down are a change.
    changed -= {
        name
        for name in changed.intersection(joining)
        if is_outdated(observation[name], desired.target(name))
    }
    waiting = unchanged & observation.statuses.keys()
    if not waiting or _overriding_rule(desired, len(changed)):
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


def _overriding_rule(desired: Desired, changed: int) -> str:
    """Return why no member waits if `changed` members have the change, or "" if the pause holds."""
    if desired.revokes_clients:
        return "a revocation must reach all members"
    if changed >= quorum_of(len(desired.members)):  # so undoing a paused change is never paused
        return "a majority has the configured files"
    return ""


def _unchanged_members(observation: Observation, desired: Desired) -> set[str]:
    """Return the members that lack the change. New certificates alone are not a change."""
    targets = reached_members(observation, desired)
    return {*names_of(one for one in targets if _lacks_change(observation[one.name], one))}


def _lacks_change(host: ObservedHost, target: DesiredMember) -> bool:
    if host.running or not host.current:
        return is_restart_needed(host, target)
    return (host.release, host.settings) != (target.file_set.release, target.file_set.settings)
