"""Starts members that are down and do not have the desired revision, before anything else changes. Pure."""

from etcd_cluster.operations.plan import refusals
from etcd_cluster.operations.plan.steps import Plan, Refusal, Start, SwitchRevision
from etcd_cluster.operations.state import alarms
from etcd_cluster.operations.state.desired import Desired, DesiredMember
from etcd_cluster.operations.state.health import health_issues, is_outdated
from etcd_cluster.operations.state.member_list import listed_entry, matches_entry
from etcd_cluster.operations.state.observed import Observation, ObservedHost


def down_and_outdated(seen: Observation, desired: Desired) -> list[DesiredMember]:
    """The members of the cluster that are down and have another revision than the desired one."""
    return [
        target
        for target in desired.members
        if target.name in seen.reached and _down(seen, desired, target)
    ]


def plan_start_outdated(seen: Observation, down: list[DesiredMember]) -> Plan:
    """The step that starts them without a health check, because they cannot become healthy before the others are back.

    An interrupted run may have left a member on a revision that was never healthy. This may be why the member is down,
    so it switches to the desired revision. A stopped member starts with the revision that it has, but only if the
    cluster has quorum: without quorum nothing is changed.
    """
    not_recorded = tuple(target.name for target in down if _on_trial(seen[target.name]))
    if not_recorded:
        return (SwitchRevision(members=not_recorded, reason="down since an interrupted change"),)
    stopped = tuple(target.name for target in down if not seen[target.name].unit.started)
    if stopped and seen.entries is not None:
        return (Start(members=stopped, reason="not running"),)
    return ()


def has_member_data(seen: Observation, desired: Desired, target: DesiredMember) -> bool:
    """Whether the host has the data of the member in the member list."""
    host, entry = seen[target.name], listed_entry(seen, desired, target.name)
    member = seen.entries is None or (
        entry is not None and (host.identity is None or matches_entry(host, entry))
    )
    return host.data and member


def _down(seen: Observation, desired: Desired, target: DesiredMember) -> bool:
    host = seen[target.name]
    return (
        host.status is None and has_member_data(seen, desired, target) and is_outdated(host, target)
    )


def _on_trial(host: ObservedHost) -> bool:
    """Whether neither its current nor its running revision is the last good one."""
    return host.last_good is None or host.last_good not in {host.current, host.running}


def plan_owner_repair(seen: Observation, desired: Desired) -> Plan:
    """The step for members that cannot open their files: a start repairs their owner, which systemd never does.

    It comes before every step that needs healthy members, because these may need the quorum that it brings back.
    """
    failed = tuple(
        target.name
        for target in desired.members
        if (host := seen.reached.get(target.name))
        and host.has_wrong_owner
        and host.unit.has_failed
        and has_member_data(seen, desired, target)
    )
    return (Start(members=failed, reason="the user etcd gets its files back"),) if failed else ()


def refuse_alarms(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal if the cause of an alarm lasts. All members are unhealthy then, and none has a fix of its own."""
    raised = alarms.lasting_alarms(seen, desired)
    return refusals.lasting_alarms(raised, desired.stack) if raised else None


def can_start(seen: Observation, desired: Desired, target: DesiredMember) -> bool:
    """Whether a member of the cluster is stopped, and has the desired revision and its data."""
    return (
        not seen[target.name].unit.started
        and has_member_data(seen, desired, target)
        and not is_outdated(seen[target.name], target)
    )


def members_to_renew(seen: Observation, desired: Desired) -> tuple[str, ...]:
    """The running members that do not answer and need only other certificates.

    Members with expired certificates still vote over connections that are open, and a restart would end this. If their
    certificates were changed one at a time, no member would pass its health check. Without quorum these are all running
    members with other certificates than desired, because then the expired ones cannot be told from the others.
    """
    there = [
        target
        for target in desired.members
        if target.name in seen.reached and seen[target.name].unit.started
    ]
    same = [target for target in there if seen[target.name].restart == target.revision.restart]
    other = [target.name for target in same if is_outdated(seen[target.name], target)]
    if seen.entries is None and lacks_quorum(seen, desired):
        return tuple(other)
    return tuple(
        name
        for name in other
        if seen[name].status is None and any(port.is_wrong for port in seen[name].served)
    )


def lacks_quorum(seen: Observation, desired: Desired) -> bool:
    """Whether too few members are healthy for a quorum."""
    size = len(desired.members)
    return size - len(health_issues(seen, desired)) < size // 2 + 1
