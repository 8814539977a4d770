"""Replaces the data of all members by a snapshot. Pure.

A restore loses writes. So only the command `restore` plans one, after a person has agreed, and
every other command refuses to change a cluster whose restore has begun. Until the first client port
opens, a restore can be given up.

The snapshot is restored beside the data of the running member. After the question, each host saves
what it needs to go back, closes the client port and stops etcd. Then the data change places, and
identity.json is written last, so that a member without its data does not start. Meanwhile only
127.0.0.1 reaches the client port, because an API server can run on the same host.
"""

from collections.abc import Collection

from etcd_cluster.operations.plan.accounts.order import plan_restored_accounts
from etcd_cluster.operations.plan.accounts.steps import CompareAccounts
from etcd_cluster.operations.plan.firewall import restore_firewall
from etcd_cluster.operations.plan.lost_quorum import newest_member
from etcd_cluster.operations.plan.questions import restoring_members
from etcd_cluster.operations.plan.restore.participants import (
    refuse_unreachable_hosts,
)
from etcd_cluster.operations.plan.restore.steps import (
    BeginRestore,
    CheckRestored,
    FinishRestore,
    PrepareRestore,
    ReplaceData,
    Snapshot,
    StartRestored,
    SwitchRestored,
)
from etcd_cluster.operations.plan.restore.unfinished import (
    begun_restore,
    is_committed,
    is_finished_somewhere,
    refuse_during_abort,
)
from etcd_cluster.operations.plan.steps import Plan, Refusal, Step
from etcd_cluster.operations.state.alarms import cluster_alarms
from etcd_cluster.operations.state.causes import damage_cause
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.health import health_issues, is_outdated
from etcd_cluster.operations.state.observed import Observation, ObservedHost
from etcd_cluster.operations.state.restores import RestoreRecord

LEAST_BUMP = 10**9  # revisions that etcd skips: more than a cluster writes in a week


def plan_restore(
    seen: Observation, desired: Desired, snapshot: Snapshot | None = None
) -> Plan | Refusal:
    """All steps of a restore. `desired` has only the participants.

    If a restore has begun, these are the steps that are left of it, and `snapshot` does not count.
    Otherwise, there are none without a snapshot.
    """
    if seen.unreachable:
        return refuse_unreachable_hosts(seen, desired)
    if aborting := refuse_during_abort(seen, desired):
        return aborting
    begun = begun_restore(seen)
    if begun and (is_finished_somewhere(seen, begun.token) or _is_damaged_after_check(seen)):
        # Clients may write already.
        # A member that lost its data since then joins again without data, like any other one.
        return (FinishRestore(members=restoring_members(seen)),)
    if begun:
        snapshot = _recorded_snapshot(begun)
    elif snapshot is None or (not snapshot.again and is_restored(seen, snapshot.origin.sha256)):
        return ()
    replaced = {host.name for host in seen.hosts if _is_replaced(host, snapshot.token)}
    waiting = tuple(sorted(seen.reached.keys() - replaced))
    if not waiting and not begun:
        return ()
    steps = (
        *_replace_steps(seen, desired, waiting, snapshot),
        *_start_steps(seen, desired, replaced),
    )
    return _with_last_steps(steps, seen, desired)


def plan_preparation(seen: Observation, desired: Desired, snapshot: Snapshot) -> Plan | Refusal:
    """The steps of a restore that change nothing for the cluster."""
    planned = plan_restore(seen, desired, snapshot)
    if isinstance(planned, Refusal):
        return planned
    if planned and isinstance(planned[0], PrepareRestore):
        return (planned[0],)
    return ()


def is_restored(seen: Observation, sha256: str) -> bool:
    """Whether the cluster was restored from this snapshot.

    Another restore would lose what was written since then.
    """
    if not newest_member(seen):  # etcd can read these data on no host
        return False
    return all(host.data and host.origin and host.origin.sha256 == sha256 for host in seen.hosts)


def skipped_revisions(newest: int, revision: int, clusters: int = 1) -> int:
    """How many revisions etcd skips after the restore of a snapshot with this revision.

    `newest` is the newest revision of the cluster that is known. A client that has seen it must
    find only newer ones. If no member answers, the snapshot can be older than all previous restores
    of these `clusters`, which skipped some too.
    """
    return LEAST_BUMP * max(1, clusters) + max(0, newest - revision)


def _replace_steps(
    seen: Observation, desired: Desired, waiting: tuple[str, ...], snapshot: Snapshot
) -> Plan:
    """The steps until the `waiting` members have the restored data."""
    if not waiting:
        return ()
    steps: list[Step] = []
    unprepared = tuple(name for name in waiting if not _is_prepared(seen[name], snapshot.token))
    if unprepared:
        steps.append(PrepareRestore(members=unprepared, snapshot=snapshot))
    closed_digest = restore_firewall(desired, closed=True).digest
    serving = tuple(name for name in waiting if not _is_closed(seen[name], closed_digest))
    if serving:
        steps.append(BeginRestore(members=serving))
    return (*steps, ReplaceData(members=waiting))


def _start_steps(seen: Observation, desired: Desired, replaced: Collection[str]) -> Plan:
    """The steps until all members are healthy. The `replaced` ones have the restored data now."""
    names = desired.names
    outdated = []
    stopped = []
    for name in names:
        if name not in replaced:
            stopped.append(name)
        elif is_outdated(seen[name], desired.target(name)):
            outdated.append(name)
            stopped.append(name)
        elif _needs_start(seen[name]):
            stopped.append(name)
    steps: list[Step] = []
    if outdated:
        steps.append(SwitchRestored(members=tuple(outdated)))
    if stopped:
        steps.append(StartRestored(members=tuple(stopped)))
    if stopped or not _has_passed_check(seen, desired):
        steps.append(CheckRestored(members=names))
    return tuple(steps)


def _needs_start(host: ObservedHost) -> bool:
    """If the user etcd is missing, the check names `pulumi up`, which creates it."""
    can_get_its_files = host.fails_for_its_owner and not host.lacks_user
    return not host.unit.is_started or can_get_its_files


def _with_last_steps(steps: Plan, seen: Observation, desired: Desired) -> Plan | Refusal:
    """No client connects before the users are those of the configuration."""
    finish = FinishRestore(members=desired.names)
    if steps:  # so the observation does not have the users of the snapshot
        return (*steps, CompareAccounts(), finish) if desired.authentication else (*steps, finish)
    accounts = plan_restored_accounts(seen, desired)
    return accounts if isinstance(accounts, Refusal) else (*accounts, finish)


def _has_passed_check(seen: Observation, desired: Desired) -> bool:
    """Whether the step CheckRestored has nothing left to do."""
    is_recorded = all(host.last_good == host.current for host in seen.hosts)
    return is_recorded and not cluster_alarms(seen) and not health_issues(seen, desired)


def _is_damaged_after_check(seen: Observation) -> bool:
    """Whether data were damaged after all members were healthy, when there is no way back.

    Such a member never passes another check, and can be rebuilt only after the restore.
    """
    return is_committed(seen) and any(damage_cause(host, seen) for host in seen.hosts)


def _recorded_snapshot(record: RestoreRecord) -> Snapshot:
    return Snapshot(
        token=record.token,
        origin=record.origin,
        source=record.source,
        bump=record.bump,
        minor=record.minor,
        auth_switch=record.auth_switch,
        clients=record.clients,
    )


def _is_prepared(host: ObservedHost, token: str) -> bool:
    return host.restore is not None and host.restore.token == token and host.restore.beside


def _is_closed(host: ObservedHost, closed_digest: str) -> bool:
    """Whether the restore is recorded as begun, no client can connect, and etcd is stopped."""
    return host.has_begun_restore and host.files == closed_digest and not host.unit.is_started


def _is_replaced(host: ObservedHost, token: str) -> bool:
    return host.identity is not None and host.identity.token == token and host.data
