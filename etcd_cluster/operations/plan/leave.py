"""The steps with which a member leaves a running cluster. Pure."""

from etcd_cluster.operations.plan import membership_refusals
from etcd_cluster.operations.plan.lost_quorum import restore_ways
from etcd_cluster.operations.plan.refusals import FOREIGN
from etcd_cluster.operations.plan.restore.planner import refuse_during_restore
from etcd_cluster.operations.plan.steps import ArchiveData, Plan, Refusal, RemoveMember
from etcd_cluster.operations.plan.upgrade import refuse_other_minor
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import HealthIssue, health_issues
from etcd_cluster.operations.state.member_list import (
    find_entry,
    is_entry_of,
    listed_entry,
    without_members,
)
from etcd_cluster.operations.state.observed import Entry, Observation
from etcd_cluster.operations.state.unreachable import OTHER_HOST_KEY, bring_back_way


def plan_leave(seen: Observation, desired: Desired, name: str) -> Plan | Refusal:
    """The steps until the member is removed and its data are archived. The other members keep their quorum."""
    if refusal := refuse_during_restore(seen, desired):
        return refusal
    unknown = {other: reason for other, reason in seen.why_unreachable.items() if other != name}
    if unknown and seen.entries is None and not _others(seen, name):
        return membership_refusals.leaving_unseen_cluster(
            name, unknown, bring_back_way(seen, desired, unknown), desired.stack
        )
    if why_nothing_to_leave(seen, desired, name):
        return ()
    if seen.entries is None:
        issues = _to_repair(seen, desired, name)
        restore = (
            restore_ways(seen, desired) if _is_reinstalled(seen, name) else ()
        )  # `status` knows only the former key
        return membership_refusals.leaving_without_quorum(
            name, _others(seen, name), issues, desired.stack, restore
        )
    aside = ArchiveData(members=(name,), reason="this member was removed")
    entry = listed_entry(seen, desired, name)
    if entry is None:
        return (aside,)
    # Without a preview, only this check stops a member from leaving that could not join again with its new release.
    late = refuse_other_minor(seen, desired, name, desired.returning) if desired.returning else None
    weak = None if entry.learner else _weak(seen, seen.entries, desired, name)
    remove = RemoveMember(
        members=(name,), peer_url=entry.peer_url, reason="its host is removed or replaced"
    )
    return late or weak or (remove, *([aside] if name in seen.reached else []))


def why_nothing_to_leave(seen: Observation, desired: Desired, name: str) -> str:
    """Why the member does not have to leave a cluster; empty if it does."""
    if name in seen.foreign(desired.token_prefix, desired.known_cluster):
        return f"{name} {FOREIGN}"
    if seen.entries is None and not _others(seen, name):
        why = f" ({seen.unreachable_text})" if seen.unreachable_text else ""
        return f"no reachable host reports a cluster that {name} could leave{why}"
    entry = listed_entry(seen, desired, name)
    if entry and not is_entry_of(entry, name):
        return (
            f"{name} is not a member of the cluster: the member at {entry.peer_url} is {entry.name}"
        )
    if seen.entries is None or entry or _was_removed(seen, name):
        return ""
    return f"{name} is not a member of the cluster"


def _is_reinstalled(seen: Observation, name: str) -> bool:
    """Whether a new machine has the address. The member leaves its former one, so the key is no issue."""
    return seen.why_unreachable.get(name, "").startswith(OTHER_HOST_KEY)


def _to_repair(seen: Observation, desired: Desired, name: str) -> list[HealthIssue]:
    return [
        issue
        for issue in health_issues(seen, desired)
        if issue.member != name or not _is_reinstalled(seen, name)
    ]


def _others(seen: Observation, name: str) -> tuple[str, ...]:
    return tuple(host.name for host in seen.hosts if host.identity and host.name != name)


def _was_removed(seen: Observation, name: str) -> bool:
    """Whether the host still has the token of this cluster. The member list does not have the member any more."""
    live = {host.token for host in seen.hosts if host.entries is not None and host.name != name}
    host = seen.reached.get(name)
    return host is not None and host.token is not None and host.token in live


def _weak(
    seen: Observation, entries: tuple[Entry, ...], desired: Desired, name: str
) -> Refusal | None:
    """The refusal if the cluster could lose its quorum without this voter.

    A voter that is down may leave if the healthy members are a majority of the rest: the cluster is safer without it.
    """
    others = [host for host in seen.hosts if host.name != name and host.entries is not None]
    healthy = [host for host in others if host.status and not host.status.learner]
    if not healthy:
        return membership_refusals.leaving_last(name)
    rest = sum(1 for entry in entries if not entry.learner) - 1
    down = name not in seen.reached or seen[name].status is None
    if down and len(healthy) > rest // 2:
        return None
    # `desired` may be older than some members: the stack recorded it when this member was created.
    absent = frozenset(
        target.name
        for target in desired.members
        if listed_entry(seen, desired, target.name) is None
    )
    issues = _to_repair(seen, without_members(seen, desired, absent), name)
    issues = [
        issue for issue in issues if issue.member != name or name not in seen.reached
    ]  # it may still vote
    issues += [
        HealthIssue(member=_named(entries, url), words="etcd does not answer")
        for url in seen.failed
    ]
    missing = absent if rest + 1 < len(desired.members) else ()
    return (
        membership_refusals.leaving_a_weak_cluster(name, missing, issues)
        if missing or issues
        else None
    )


def _named(entries: tuple[Entry, ...], peer_url: str) -> str:
    entry = find_entry(entries, peer_url)
    return entry.name if entry and entry.name else peer_url
