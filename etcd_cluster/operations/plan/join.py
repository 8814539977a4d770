"""The steps with which a member joins a running cluster, or joins it again. Pure."""

from collections.abc import Collection

from etcd_cluster.operations.plan import membership_refusals, refusals
from etcd_cluster.operations.plan.down_members import plan_owner_repair, refuse_alarms
from etcd_cluster.operations.plan.installation import refuse_missing_files
from etcd_cluster.operations.plan.lost_quorum import restore_ways
from etcd_cluster.operations.plan.ownership import refuse_hosts
from etcd_cluster.operations.plan.restore.planner import refuse_during_restore
from etcd_cluster.operations.plan.steps import (
    AddLearner,
    ArchiveData,
    Plan,
    PromoteLearner,
    RecordNewMember,
    Refusal,
    RemoveMember,
    Start,
    StartLearner,
    Step,
    SwitchRevision,
)
from etcd_cluster.operations.plan.upgrade import refuse_other_minor
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import health_issues
from etcd_cluster.operations.state.member_list import (
    has_lost_data,
    has_started_to_join,
    is_entry_of,
    leaving_urls,
    listed_entry,
    matches_entry,
    other_peer_urls,
    with_other_members,
)
from etcd_cluster.operations.state.observed import Entry, Observation, ObservedHost
from etcd_cluster.operations.state.unreachable import unreachable_fix


def plan_join(seen: Observation, desired: Desired, name: str) -> Plan | Refusal:
    """The steps until the member is a recorded voter; none if it is one already, or if no member was ever recorded.

    A failed member is removed before its replacement is added. Members join one at a time, and each step is planned
    only if the other members keep their quorum.
    """
    if not any(host.identity for host in seen.hosts):
        return ()
    if (
        refusal := refuse_during_restore(seen, desired)
        or refuse_hosts(seen, desired)
        or refuse_missing_files(seen, [name])
    ):
        return refusal
    if name not in seen.reached:
        reason = seen.why_unreachable.get(name, "not checked")
        return membership_refusals.unreachable_newcomer(
            name, reason, unreachable_fix(seen, desired, [name])
        )
    host, entries = seen[name], seen.entries
    if entries is None:
        return (
            ()
            if host.has_member_files
            else plan_owner_repair(seen, desired) or _without_quorum(seen, desired, name)
        )
    entry = listed_entry(seen, desired, name)
    if (
        entry is not None
        and is_entry_of(entry, name)
        and not entry.learner
        and (matches_entry(host, entry) or _initial_member(host))
    ):
        return ()
    gone = entry is not None and has_lost_data(seen, host, entry)
    votes = entry is not None and not entry.learner and not gone
    outdated = host.current != desired.target(name).revision.id
    # etcd allows one learner at a time. A learner that is not in the configuration any more blocks the next one.
    left = leaving_urls(seen, desired)
    failed = tuple(
        one
        for one in entries
        if one.peer_url in seen.failed or (one.learner and one.peer_url in left)
    )
    return (
        refuse_moved(seen, desired)
        or refuse_renamed(seen, desired)
        or _foreign(seen, desired, name)
        or (
            None if votes else refuse_other_minor(seen, desired, name)
        )  # a voter has joined already, and only its record is missing
        or plan_owner_repair(seen, desired)
        or refuse_weak_join(seen, desired, name)
        or _steps(
            host,
            entry,
            failed,
            outdated=outdated,
            lost=gone,
            entered=has_started_to_join(seen, host),
        )
    )


def _without_quorum(seen: Observation, desired: Desired, name: str) -> Refusal:
    return membership_refusals.joining_without_quorum(
        name, health_issues(seen, desired), restore_ways(seen, desired)
    )


def refuse_moved(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal if a member has another peer URL in the member list than in the configuration.

    If it were treated as a new member, it would lose data that the cluster needs.
    """
    places = other_peer_urls(seen, desired)
    return refusals.moved_members(places) if places else None


def refuse_renamed(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal if a peer URL has another name in the configuration. etcd identifies members by their peer URL."""
    wanted = {member.peer_url: member.name for member in desired.voters}
    other = [
        entry
        for entry in seen.entries or ()
        if not is_entry_of(entry, wanted.get(entry.peer_url, entry.name))
    ]
    pairs = [f"{entry.name} is {wanted[entry.peer_url]} in the configuration" for entry in other]
    return refusals.renamed_members(pairs) if pairs else None


def _initial_member(host: ObservedHost) -> bool:
    """Whether its data are from the bootstrap, and not recorded yet. One step records all initial members at once."""
    return (
        host.data
        and host.identity is None
        and host.initial is not None
        and host.initial.state == "new"
    )


def _foreign(seen: Observation, desired: Desired, name: str) -> Refusal | None:
    """The refusal if the host of a new member has data that this program did not create for this cluster.

    Data on a data volume are never foreign: they are the member's own, from before its machine was recreated.
    """
    host = seen[name]
    tokens = {other.token for other in seen.hosts if other.identity and other.name != name}
    if host.token is None:
        strange = host.data and not desired.target(name).data_volume
    else:
        strange = host.has_member_files and bool(tokens) and host.token not in tokens
    return refusals.other_bootstrap([name]) if strange else None


def refuse_weak_join(
    seen: Observation, desired: Desired, name: str, back: Collection[str] = ()
) -> Refusal | None:
    """The refusal if the cluster could lose its quorum when the member joins. Members in `back` count as healthy.

    A member may join while another one is down, if the healthy members are a majority of the larger cluster: if every
    unhealthy member blocked a join, several lost members would wait for each other. etcd has the same rule.
    """
    rest = with_other_members(seen, desired, name)
    issues = [issue for issue in health_issues(seen, rest) if issue.member not in back]
    voters = [entry.peer_url for entry in seen.entries or () if not entry.learner]
    leaving = set(voters) & set(leaving_urls(seen, desired)) - set(seen.failed)
    size = len(set(voters) | {desired.member(name).peer_url})
    enough = len(rest.members) - len(issues) + len(leaving) > size // 2
    if enough or not issues:
        return None
    return refuse_alarms(seen, desired) or membership_refusals.joining_a_weak_cluster(name, issues)


def _steps(
    host: ObservedHost,
    entry: Entry | None,
    gone: tuple[Entry, ...],
    *,
    outdated: bool,
    lost: bool,
    entered: bool,
) -> Plan:
    names = (host.name,)
    steps: list[Step] = [
        RemoveMember(
            members=(one.name or one.peer_url,),
            peer_url=one.peer_url,
            reason="it never became a voter"
            if one.learner
            else "it is down, and not in the configuration",
        )
        for one in gone
    ]
    if lost and entry:
        steps.append(
            RemoveMember(members=names, peer_url=entry.peer_url, reason="its data are missing")
        )
    if entry is None or lost:
        if host.has_member_files:
            steps.append(
                ArchiveData(members=names, has_data=host.data, reason="this member was removed")
            )
        steps.append(AddLearner(members=names))
    if entry is None or lost or not (host.data or (entered and not outdated)):
        steps.append(StartLearner(members=names))
    elif outdated and entry.learner and host.identity is None:
        steps.append(SwitchRevision(members=names))
    elif not host.unit.started:
        steps.append(Start(members=names, reason="it is stopped"))
    if entry is None or lost or entry.learner:
        steps.append(PromoteLearner(members=names))
    return (*steps, RecordNewMember(members=names))
