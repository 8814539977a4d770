"""Replaces the data of all members by a snapshot. Pure.

A restore loses writes. So only the command `restore` plans one, after a person has agreed, and every other command
refuses to change a cluster whose restore has begun.
"""

from collections.abc import Collection, Iterable

from etcd_cluster.operations.invocation import command_line
from etcd_cluster.operations.plan.firewall import restored
from etcd_cluster.operations.plan.refusals import listed, refusal
from etcd_cluster.operations.plan.restore_steps import (
    BeginRestore,
    CheckRestored,
    FinishRestore,
    PrepareRestore,
    ReplaceData,
    Snapshot,
    StartRestored,
)
from etcd_cluster.operations.plan.steps import Plan, Refusal, Step
from etcd_cluster.operations.state.alarms import raised
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import health_issues
from etcd_cluster.operations.state.member_list import without
from etcd_cluster.operations.state.observed import Host, Observation
from etcd_cluster.operations.state.restores import Restore

BY_HAND = "docs/recovery-by-hand.md"
LEAST_BUMP = 10**9  # revisions that etcd skips: more than a cluster writes in a week


def skipped_revisions(known: int, revision: int, clusters: int = 1) -> int:
    """How many revisions etcd skips after the restore of a snapshot with this revision.

    `known` is the newest revision of the cluster that is known. A client that has seen it must find only newer ones. If
    no member answers, the snapshot can be older than all former restores of these `clusters`, which skipped some too.
    """
    return LEAST_BUMP * max(1, clusters) + max(0, known - revision)


def participants(seen: Observation, desired: Desired, lost: Collection[str]) -> Desired | Refusal:
    """The desired state with the members that get the snapshot, without those whose hosts are `lost`.

    If a restore has begun, it has the members from its beginning. A host that was rebuilt since then has lost its part,
    and joins again after the restore.
    """
    names = {target.name for target in desired.members}
    begun = next((host.restore for host in seen.hosts if host.restore and host.restore.begun), None)
    first = {one.partition("=")[0] for one in begun.members.split(",")} if begun else names
    former = {name for host in seen.hosts for name in host.peers} - names - set(lost)
    if former and begun is None:
        return _former_members(former | {*seen.why_unreachable}, desired)
    able = {host.name for host in seen.hosts if begun is None or _has_part(host, begun.token)}
    if there := set(lost) & able:
        return refusal(f"the hosts of {listed(there)} answer, so they are not lost. Remove them from --lost.")
    if away := tuple(one for one in seen.unreachable if one.name in first - set(lost)):
        return _unreachable(Observation(hosts=seen.hosts, unreachable=away), lost)
    if begun is None:
        left = _only(desired, names - set(lost))
        return left if left.members else refusal(f"a restore needs one of the hosts ({listed(names)}) at least.")
    if 2 * len(first & able) <= len(first):
        return _too_few(first - able, desired)
    return without(seen, _only(desired, first), frozenset(first - able))


def restoring(seen: Observation, desired: Desired, snapshot: Snapshot | None = None) -> Plan | Refusal:
    """All steps of a restore. Without a snapshot: what is left of one that has begun; none if there is none.

    `desired` has only the participants.
    """
    if seen.unreachable:
        return _unreachable(seen)
    begun = [host for host in seen.hosts if host.restore and host.restore.begun]
    snapshot = next((_recorded(host.restore) for host in begun if host.restore), snapshot)
    if snapshot is None or (not begun and not snapshot.again and is_restored(seen, snapshot.origin.sha256)):
        return ()
    replaced = {host.name for host in seen.hosts if _is_replaced(host, snapshot.token)}
    if begun and any(host.restore is None and _has_part(host, snapshot.token) for host in seen.hosts):
        # Clients write already. A member that lost its data since then joins again without data, like any other one.
        return (FinishRestore(members=_sorted(begun)),)
    waiting = [host for host in seen.hosts if host.name not in replaced]
    steps: list[Step] = []
    if missing := _sorted(host for host in waiting if not _is_prepared(host, snapshot.token)):
        steps.append(PrepareRestore(members=missing, snapshot=snapshot))
    closed = restored(desired, closed=True).digest
    if ready := _sorted(host for host in waiting if not _has_begun(host, closed)):
        steps.append(BeginRestore(members=ready))
    if waiting:
        steps.append(ReplaceData(members=_sorted(waiting)))
    return (*steps, *_started(seen, desired, replaced)) if waiting or begun else ()


def preparing(seen: Observation, desired: Desired, snapshot: Snapshot) -> Plan | Refusal:
    """The steps of a restore that change nothing for the cluster."""
    steps = restoring(seen, desired, snapshot)
    return steps if isinstance(steps, Refusal) else tuple(one for one in steps[:1] if isinstance(one, PrepareRestore))


def is_restored(seen: Observation, sha256: str) -> bool:
    """Whether the cluster was restored from this snapshot. Another restore would lose what was written since then."""
    origins = [host.identity.origin for host in seen.hosts if host.identity and host.data]
    return len(origins) == len(seen.hosts) and all(origin and origin.sha256 == sha256 for origin in origins)


def refuse_restoring(seen: Observation, desired: Desired) -> Refusal | None:
    """The refusal of every other change while a restore is not finished."""
    if begun := [host.name for host in seen.hosts if host.restore and host.restore.begun]:
        return refusal(
            f"the restore of {desired.cluster} is not finished on {listed(begun)}, so nothing else is changed.",
            f"Finish it: {command_line('restore', desired.stack)}",
        )
    return None


def _started(seen: Observation, desired: Desired, replaced: set[str]) -> Plan:
    names = tuple(target.name for target in desired.members)
    idle = tuple(name for name in names if name not in replaced or not seen[name].unit.started)
    recorded = all(host.last_good == host.current and not (host.status and raised(host.status)) for host in seen.hosts)
    healthy = not idle and recorded and not health_issues(seen, desired)
    return (
        *([StartRestored(members=idle)] if idle else []),
        *([] if healthy else [CheckRestored(members=names)]),
        FinishRestore(members=names),
    )


def _has_begun(host: Host, closed: str) -> bool:
    """Whether the record is there, no client can connect, and etcd is stopped."""
    return host.restore is not None and host.restore.begun and host.files == closed and not host.unit.started


def _recorded(known: Restore) -> Snapshot:
    return Snapshot(token=known.token, origin=known.origin, source=known.source, bump=known.bump)


def _is_prepared(host: Host, token: str) -> bool:
    return host.restore is not None and host.restore.token == token and host.restore.beside


def _is_replaced(host: Host, token: str) -> bool:
    return host.identity is not None and host.identity.token == token and host.data


def _sorted(hosts: Iterable[Host]) -> tuple[str, ...]:
    return tuple(sorted(host.name for host in hosts))


def _only(desired: Desired, names: Collection[str]) -> Desired:
    return desired.model_copy(update={"members": tuple(one for one in desired.members if one.name in names)})


def _has_part(host: Host, token: str) -> bool:
    """Whether the host has its part of this restore: the record, or the identity of the restored member."""
    return token in {host.restore and host.restore.token, host.identity and host.identity.token}


def _unreachable(seen: Observation, lost: Iterable[str] = ()) -> Refusal:
    """Two of three hosts with the old data are a quorum of the old cluster when they return."""
    return refusal(
        f"a restore needs the hosts of all members, and these are unreachable: {seen.unreachable_text}.",
        "If they return later with their old data, they can become a second cluster that accepts writes.",
        "Make these hosts reachable, then run the command again. If they are lost for good, add this to",
        f"the command: --lost {','.join(sorted({*lost, *seen.why_unreachable}))}",
    )


def _former_members(names: Iterable[str], desired: Desired) -> Refusal:
    return refusal(
        f"the cluster has members that are unreachable, or not in the configuration any more: {listed(names)}.",
        "With their data, they can become a second cluster that accepts writes.",
        "Switch these hosts off until they are reinstalled, then name them:",
        f"{command_line('restore', desired.stack)} --lost {','.join(sorted(names))}",
    )


def _too_few(names: Iterable[str], desired: Desired) -> Refusal:
    return refusal(
        f"the restore of {desired.cluster} that has begun cannot be finished: {listed(names)} lost the restored data,",
        f"and the other members are no majority. Restore the snapshot by hand, as {BY_HAND} describes.",
    )
