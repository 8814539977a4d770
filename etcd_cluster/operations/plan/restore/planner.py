"""Replaces the data of all members by a snapshot. Pure.

A restore loses writes. So only the command `restore` plans one, after a person has agreed, and every other command
refuses to change a cluster whose restore has begun. Until the first client port opens, a restore can be given up.
"""

from collections.abc import Collection, Iterable

from etcd_cluster.operations.invocation import manual_page
from etcd_cluster.operations.plan.firewall import restore_firewall
from etcd_cluster.operations.plan.lost_quorum import install_before_restore, restore_ways
from etcd_cluster.operations.plan.refusals import comma_list, refusal
from etcd_cluster.operations.plan.restore.steps import (
    BeginAbort,
    BeginRestore,
    CheckRestored,
    FinishAbort,
    FinishRestore,
    PrepareRestore,
    ReplaceData,
    ReturnFormerData,
    Snapshot,
    StartRestored,
    SwitchRestored,
)
from etcd_cluster.operations.plan.steps import Plan, Refusal, Step
from etcd_cluster.operations.state.alarms import reported_alarms
from etcd_cluster.operations.state.desired import Desired, DesiredMember
from etcd_cluster.operations.state.fixes import (
    AGAIN,
    Again,
    BringBack,
    ByHand,
    Command,
    Fix,
    SwitchOff,
    way,
)
from etcd_cluster.operations.state.health import health_issues, is_outdated
from etcd_cluster.operations.state.member_list import without_members
from etcd_cluster.operations.state.observed import Observation, ObservedHost
from etcd_cluster.operations.state.restores import RestoreRecord, Undo
from etcd_cluster.operations.state.unreachable import OTHER_HOST_KEY, bring_back_way

BY_HAND = manual_page("recovery-by-hand")
LEAST_BUMP = 10**9  # revisions that etcd skips: more than a cluster writes in a week


def skipped_revisions(known: int, revision: int, clusters: int = 1) -> int:
    """How many revisions etcd skips after the restore of a snapshot with this revision.

    `known` is the newest revision of the cluster that is known. A client that has seen it must find only newer ones. If
    no member answers, the snapshot can be older than all former restores of these `clusters`, which skipped some too.
    """
    return LEAST_BUMP * max(1, clusters) + max(0, known - revision)


def participants(seen: Observation, desired: Desired, lost: Collection[str]) -> Desired | Refusal:
    """The desired state with the members that get the snapshot, without those whose hosts are `lost` or bare.

    Without quorum, the member of a reinstalled host cannot leave, so `pulumi up` installs nothing there. Such a host
    has no data that could become a second cluster: it is left out, and joins after the restore.

    If a restore has begun, it has the members from its beginning. A host that was rebuilt since then has lost its part,
    and joins again after the restore.
    """
    names = {target.name for target in desired.members}
    begun = begun_restore(seen)
    if _is_aborted(seen):
        return _refuse_aborted(seen, desired)
    first = _first_members(begun) if begun else names
    former = {name for host in seen.hosts for name in host.peers} - names - set(lost)
    if former and begun is None:
        return _former_members(former | {*seen.why_unreachable}, lost)
    able = {host.name for host in seen.hosts if begun is None or _has_part(host, begun.token)}
    bare = set(reinstalled_members(seen))
    if refused := _refuse_lost(seen, desired, first, able - bare, lost):
        return refused
    if begun is None:
        left = _only(desired, names - set(lost) - bare)
        return left if left.members else _no_host(seen, desired, lost)
    if not _has_majority(seen, begun):
        return _too_few(first - able, seen, desired)
    return without_members(seen, _only(desired, first), frozenset(first - able))


def reinstalled_members(seen: Observation) -> tuple[str, ...]:
    """The members that a restore leaves out, although their hosts answer."""
    return _sorted(host for host in seen.hosts if host.is_bare)


def begun_restore(seen: Observation) -> RestoreRecord | None:
    """The record of a restore that has begun, and is neither finished nor given up."""
    return next((host.restore for host in _begun_hosts(seen)), None)


def members_still_restoring(
    seen: Observation, former: Iterable[DesiredMember]
) -> tuple[DesiredMember, ...]:
    """Those of the former members with which an unfinished restore has begun. They cannot leave before its end."""
    begun = begun_restore(seen)
    return tuple(target for target in former if begun and target.name in _first_members(begun))


def plan_restore(
    seen: Observation, desired: Desired, snapshot: Snapshot | None = None
) -> Plan | Refusal:
    """All steps of a restore. Without a snapshot: what is left of one that has begun; none if there is none.

    `desired` has only the participants.
    """
    if seen.unreachable:
        return _unreachable(seen, desired)
    if _is_aborted(seen):
        return _refuse_aborted(seen, desired)
    begun = _begun_hosts(seen)
    snapshot = next((_recorded(host.restore) for host in begun if host.restore), snapshot)
    if snapshot is None or (
        not begun and not snapshot.again and is_restored(seen, snapshot.origin.sha256)
    ):
        return ()
    replaced = {host.name for host in seen.hosts if _is_replaced(host, snapshot.token)}
    if begun and _is_open(seen, snapshot.token):
        # Clients write already. A member that lost its data since then joins again without data, like any other one.
        return (FinishRestore(members=_sorted(begun)),)
    waiting = [host for host in seen.hosts if host.name not in replaced]
    steps: list[Step] = []
    if missing := _sorted(host for host in waiting if not _is_prepared(host, snapshot.token)):
        steps.append(PrepareRestore(members=missing, snapshot=snapshot))
    closed = restore_firewall(desired, closed=True).digest
    if ready := _sorted(host for host in waiting if not _has_begun(host, closed)):
        steps.append(BeginRestore(members=ready))
    if waiting:
        steps.append(ReplaceData(members=_sorted(waiting)))
    return (*steps, *_started(seen, desired, replaced)) if waiting or begun else ()


def plan_preparation(seen: Observation, desired: Desired, snapshot: Snapshot) -> Plan | Refusal:
    """The steps of a restore that change nothing for the cluster."""
    steps = plan_restore(seen, desired, snapshot)
    return (
        steps
        if isinstance(steps, Refusal)
        else tuple(one for one in steps[:1] if isinstance(one, PrepareRestore))
    )


def abort_participants(
    seen: Observation, desired: Desired, lost: Collection[str]
) -> Desired | Refusal:
    """The desired state with the members on whose hosts the restore is given up."""
    begun = begun_restore(seen)
    if begun is None:
        unread = (
            f" These hosts are unreachable: {seen.unreachable_text}." if seen.unreachable else ""
        )
        fix = [bring_back_way(seen, desired)] if seen.unreachable else []
        return refusal(
            f"{desired.cluster} has no unfinished restore, so there is nothing to give up.{unread}",
            *fix,
        )
    able = {host.name for host in seen.hosts if _has_part(host, begun.token)}
    return _refuse_lost(seen, desired, _first_members(begun), able, lost) or _only(desired, able)


def plan_abort(seen: Observation, desired: Desired) -> Plan | Refusal:
    """The steps that give up a restore that has begun; none if there is none. `desired` has only the participants."""
    if seen.unreachable:
        return _unreachable(seen, desired)
    if obstacle := _abort_obstacle(seen):
        return refusal(
            f"the restore of {desired.cluster} cannot be given up: {obstacle}.",
            way(_restore(desired), note="This finishes the restore."),
        )
    begun = _begun_hosts(seen)
    waiting = [host for host in begun if _undo(host) != "returned"]
    steps: list[Step] = []
    if running := _sorted(host for host in waiting if _undo(host) != "begun" or host.unit.started):
        steps.append(BeginAbort(members=running))
    if waiting:
        steps.append(ReturnFormerData(members=_sorted(waiting)))
    return (*steps, FinishAbort(members=_sorted(begun))) if begun else ()


def is_restored(seen: Observation, sha256: str) -> bool:
    """Whether the cluster was restored from this snapshot. Another restore would lose what was written since then."""
    origins = [host.identity.origin for host in seen.hosts if host.identity and host.data]
    return len(origins) == len(seen.hosts) and all(
        origin and origin.sha256 == sha256 for origin in origins
    )


def refuse_during_restore(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal of every other change while a restore is not finished."""
    if _is_aborted(seen):
        return _refuse_aborted(seen, desired)
    if begun := _sorted(_begun_hosts(seen)):
        return refusal(
            f"the restore of {desired.cluster} is not finished on {comma_list(begun)}, so nothing else is changed.",
            *ways_to_end_restore(seen, desired),
        )
    return None


def ways_to_end_restore(seen: Observation, desired: Desired) -> Fix:
    """The commands that end a restore that has begun."""
    finish = way(_restore(desired), when="you want to finish it")
    give_up = way(
        _restore(desired, "--abort"), when="you want to give it up and get the former data back"
    )
    return (
        (way(_restore(desired), note="This finishes it."),)
        if _abort_obstacle(seen)
        else (finish, give_up)
    )


def _restore(desired: Desired, *options: str) -> Command:
    return Command(arguments=("restore", *options), stack=desired.stack)


def _abort_obstacle(seen: Observation) -> str:
    """Why the restore cannot be given up; empty if it can."""
    begun = begun_restore(seen)
    if begun is None:
        return ""
    if _is_open(seen, begun.token) or "impossible" in map(_undo, seen.hosts):
        return "it has begun to open the client ports, so clients may have written to the restored data"
    if not all(map(_undo, _begun_hosts(seen))):
        return "an earlier version of this program began it, and did not keep the former identities of the members"
    gone = [host.name for host in seen.hosts if host.restore and host.restore.former_data_lost]
    # If the restore cannot be finished either, the former data of the other hosts are all that is left.
    if gone and not _is_aborted(seen) and _has_majority(seen, begun):
        return f"the former data of {comma_list(gone)} do not exist any more"
    return ""


def _refuse_aborted(seen: Observation, desired: Desired) -> Refusal:
    return refusal(
        f"the restore of {desired.cluster} is being given up, and this is not finished on "
        f"{comma_list(_sorted(_begun_hosts(seen)))}, so nothing else is changed.",
        way(_restore(desired, "--abort")),
    )


def _refuse_lost(
    seen: Observation, desired: Desired, first: set[str], able: set[str], lost: Collection[str]
) -> Refusal | None:
    """The refusal if `lost` does not name exactly those of the members `first` whose hosts are unreachable."""
    if there := set(lost) & able:
        rest = ("--lost", ",".join(sorted(set(lost) - there))) if set(lost) - there else ()
        problem = f"the hosts of {comma_list(there)} answer, so they are not lost."
        return refusal(problem, way(Again(remove=("--lost",), add=rest)))
    if away := tuple(one for one in seen.unreachable if one.name in first - set(lost)):
        return _unreachable(Observation(hosts=seen.hosts, unreachable=away), desired, lost)
    return None


def _begun_hosts(seen: Observation) -> list[ObservedHost]:
    return [host for host in seen.hosts if host.restore and host.restore.begun]


def _undo(host: ObservedHost) -> Undo:
    return host.restore.undo if host.restore else ""


def _is_aborted(seen: Observation) -> bool:
    return any(_undo(host) in {"begun", "returned"} for host in seen.hosts)


def _is_open(seen: Observation, token: str) -> bool:
    """Whether the restore is finished on a host."""
    return any(host.restore is None and _has_part(host, token) for host in seen.hosts)


def _first_members(begun: RestoreRecord) -> set[str]:
    return {member.partition("=")[0] for member in begun.members.split(",")}


def _has_majority(seen: Observation, begun: RestoreRecord) -> bool:
    first = _first_members(begun)
    able = {host.name for host in seen.hosts if _has_part(host, begun.token)}
    return 2 * len(first & able) > len(first)


def _started(seen: Observation, desired: Desired, replaced: set[str]) -> Plan:
    names = tuple(target.name for target in desired.members)
    wrong = tuple(
        name for name in names if name in replaced and is_outdated(seen[name], desired.target(name))
    )
    idle = tuple(
        name
        for name in names
        if name not in replaced or name in wrong or not seen[name].unit.started
    )
    recorded = all(
        host.last_good == host.current and not (host.status and reported_alarms(host.status))
        for host in seen.hosts
    )
    healthy = not idle and recorded and not health_issues(seen, desired)
    return (
        *([SwitchRestored(members=wrong)] if wrong else []),
        *([StartRestored(members=idle)] if idle else []),
        *([] if healthy else [CheckRestored(members=names)]),
        FinishRestore(members=names),
    )


def _has_begun(host: ObservedHost, closed: str) -> bool:
    """Whether the record is there, no client can connect, and etcd is stopped."""
    return (
        host.restore is not None
        and host.restore.begun
        and host.files == closed
        and not host.unit.started
    )


def _recorded(known: RestoreRecord) -> Snapshot:
    return Snapshot(
        token=known.token,
        origin=known.origin,
        source=known.source,
        bump=known.bump,
        minor=known.minor,
        auth_switch=known.auth_switch,
    )


def _is_prepared(host: ObservedHost, token: str) -> bool:
    return host.restore is not None and host.restore.token == token and host.restore.beside


def _is_replaced(host: ObservedHost, token: str) -> bool:
    return host.identity is not None and host.identity.token == token and host.data


def _sorted(hosts: Iterable[ObservedHost]) -> tuple[str, ...]:
    return tuple(sorted(host.name for host in hosts))


def _only(desired: Desired, names: Collection[str]) -> Desired:
    return desired.model_copy(
        update={"members": tuple(one for one in desired.members if one.name in names)}
    )


def _has_part(host: ObservedHost, token: str) -> bool:
    """Whether the host has its part of this restore: the record, or the identity of the restored member."""
    return token in {host.restore and host.restore.token, host.identity and host.identity.token}


def _no_host(seen: Observation, desired: Desired, lost: Collection[str]) -> Refusal:
    if bare := reinstalled_members(seen):
        return refusal(
            f"a restore needs a host with etcd, and etcd is not installed on {comma_list(bare)}.",
            install_before_restore(seen),
        )
    names = [target.name for target in desired.members]
    back = way(BringBack(members=tuple(sorted(lost))), Again(remove=("--lost",)))
    return refusal(
        f"a restore needs one of the hosts ({comma_list(names)}) at least.",
        back,
        *restore_ways(seen, desired),
    )


def _unreachable(seen: Observation, desired: Desired, lost: Collection[str] = ()) -> Refusal:
    """Two of three hosts with the old data are a quorum of the old cluster when they return."""
    if keyless := [
        name
        for name in desired.unconfigured
        if seen.why_unreachable.get(name, "").startswith(OTHER_HOST_KEY)
    ]:
        return _former_members(keyless, lost)  # the configuration has no place for their new keys
    return refusal(
        f"a restore needs the hosts of all members, and these are unreachable: {seen.unreachable_text}. "
        "If they return later with their old data, they can become a second cluster that accepts writes.",
        bring_back_way(seen, desired),
        way(_also_lost(seen.why_unreachable, lost), when="they are lost for good"),
    )


def _also_lost(names: Iterable[str], lost: Collection[str]) -> Again:
    return Again(
        remove=("--lost",) if lost else (), add=("--lost", ",".join(sorted({*lost, *names})))
    )


def _former_members(names: Iterable[str], lost: Collection[str]) -> Refusal:
    members = tuple(sorted(names))
    return refusal(
        f"the cluster has members that are unreachable, or not in the configuration any more: {comma_list(members)}. "
        "With their data, they can become a second cluster that accepts writes.",
        way(SwitchOff(members=members), _also_lost(members, lost)),
    )


def _too_few(names: Iterable[str], seen: Observation, desired: Desired) -> Refusal:
    by_hand = way(
        ByHand(
            task="restore_by_hand", words=f"restore the snapshot by hand, as {BY_HAND} describes"
        )
    )
    return refusal(
        f"the restore of {desired.cluster} that has begun cannot be finished: {comma_list(names)} lost the restored data, "
        "and the other members are no majority.",
        by_hand if _abort_obstacle(seen) else way(_restore(desired, "--abort"), AGAIN),
    )
