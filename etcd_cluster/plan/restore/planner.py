"""Plans a restore, which replaces the data of all members with a snapshot. Pure.

A restore loses writes. So only the `restore` command plans one, after the user confirms, and every
other command refuses to change a cluster with an unfinished restore. A restore can be aborted until
the first client port opens.

The snapshot is restored next to the data of the running member. After the confirmation, each host
saves what it needs for an abort, closes the client port and stops etcd. Then the data directories
are swapped, and identity.json is written last, so that a member without its data does not start.
During the restore only 127.0.0.1 reaches the client port, since an API server may share the host.
"""

from collections.abc import Collection

from etcd_cluster.plan.accounts.order import plan_restored_accounts
from etcd_cluster.plan.accounts.steps import CompareAccounts
from etcd_cluster.plan.firewall import restore_firewall
from etcd_cluster.plan.forced_cluster import refuse_forced_cluster
from etcd_cluster.plan.lost_quorum import newest_member
from etcd_cluster.plan.questions import restoring_members
from etcd_cluster.plan.restore.participants import refuse_unreachable_hosts
from etcd_cluster.plan.restore.steps import (
    BeginRestore,
    CheckRestored,
    FinishRestore,
    PrepareRestore,
    ReplaceData,
    Snapshot,
    StartRestored,
    SwitchRestored,
)
from etcd_cluster.plan.restore.unfinished import (
    begun_restore,
    is_committed,
    is_finished_somewhere,
    refuse_during_abort,
)
from etcd_cluster.plan.steps import Plan, Refusal, Step
from etcd_cluster.state.alarms import cluster_alarms
from etcd_cluster.state.causes import damage_cause
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues, is_outdated
from etcd_cluster.state.observed import Observation, ObservedHost
from etcd_cluster.state.restores import RestoreRecord

LEAST_BUMP = 10**9  # revisions that etcd skips: more than a cluster writes in a week


def plan_restore(
    observation: Observation, desired: Desired, snapshot: Snapshot | None = None
) -> Plan | Refusal:
    """Plan to restore a snapshot on the members in `desired`, or refuse.

    If a restore is unfinished, return its remaining steps and ignore `snapshot`. Otherwise, the
    plan is empty without a snapshot, or if it is already restored and no repeat was requested.
    """
    if observation.unreachable:
        return refuse_unreachable_hosts(observation, desired)
    if aborting := refuse_during_abort(observation, desired):
        return aborting
    begun = begun_restore(observation)
    if begun and (
        is_finished_somewhere(observation, begun.token) or _is_damaged_after_check(observation)
    ):
        # Clients may already be writing. A member that has lost its data since then rejoins without
        # data, like any other.
        return (FinishRestore(members=restoring_members(observation)),)
    if begun:
        snapshot = _recorded_snapshot(begun)
    elif snapshot is None or (
        not snapshot.again and is_restored(observation, snapshot.origin.sha256)
    ):
        return ()
    replaced = {host.name for host in observation.hosts if _is_replaced(host, snapshot.token)}
    waiting = tuple(sorted(observation.reached.keys() - replaced))
    if not waiting and not begun:
        return ()
    steps = (
        *_replace_steps(observation, desired, waiting, snapshot),
        *_start_steps(observation, desired, replaced),
    )
    return refuse_forced_cluster(observation) or _with_last_steps(steps, observation, desired)


def plan_preparation(
    observation: Observation, desired: Desired, snapshot: Snapshot
) -> Plan | Refusal:
    """Plan only to unpack the snapshot next to the live data; no steps if that is done."""
    planned = plan_restore(observation, desired, snapshot)
    if isinstance(planned, Refusal):
        return planned
    if planned and isinstance(planned[0], PrepareRestore):
        return (planned[0],)
    return ()


def is_restored(observation: Observation, sha256: str) -> bool:
    """Return whether every reachable host has data restored from the snapshot with this hash.

    Another restore would lose what was written since then.
    """
    if not newest_member(observation):  # no host has data that etcd can read
        return False
    return all(
        host.data and host.origin and host.origin.sha256 == sha256 for host in observation.hosts
    )


def skipped_revisions(newest: int, revision: int, clusters: int = 1) -> int:
    """Return by how much to increase etcd's revision when restoring a snapshot at `revision`.

    The restored cluster must continue above every revision that a client has seen. `newest` is the
    highest known revision, but it can be too low if no member responds. `clusters` counts the
    cluster IDs that the cluster has had. A safety margin is added for each, because the snapshot
    may predate earlier restores, which increased the revision too.
    """
    return LEAST_BUMP * max(1, clusters) + max(0, newest - revision)


def _replace_steps(
    observation: Observation, desired: Desired, waiting: tuple[str, ...], snapshot: Snapshot
) -> Plan:
    """Plan the steps that give the `waiting` members the restored data."""
    if not waiting:
        return ()
    steps: list[Step] = []
    unprepared = tuple(
        name for name in waiting if not _is_prepared(observation[name], snapshot.token)
    )
    if unprepared:
        steps.append(PrepareRestore(members=unprepared, snapshot=snapshot))
    closed_digest = restore_firewall(desired, closed=True).digest
    serving = tuple(name for name in waiting if not _is_closed(observation[name], closed_digest))
    if serving:
        steps.append(BeginRestore(members=serving))
    return (*steps, ReplaceData(members=waiting))


def _start_steps(observation: Observation, desired: Desired, replaced: Collection[str]) -> Plan:
    """Plan to start and check all members. The `replaced` ones already have the restored data."""
    names = desired.names
    outdated = []
    stopped = []
    for name in names:
        if name not in replaced:
            stopped.append(name)
        elif is_outdated(observation[name], desired.target(name)):
            outdated.append(name)
            stopped.append(name)
        elif _needs_start(observation[name]):
            stopped.append(name)
    steps: list[Step] = []
    if outdated:
        steps.append(SwitchRestored(members=tuple(outdated)))
    if stopped:
        steps.append(StartRestored(members=tuple(stopped)))
    if stopped or not _has_passed_check(observation, desired):
        steps.append(CheckRestored(members=names))
    return tuple(steps)


def _needs_start(host: ObservedHost) -> bool:
    """Return whether etcd is stopped, or fails because its files have the wrong owner.

    The start step repairs the owner, but cannot if the system user `etcd` is missing. That failure
    is left to the health check, which advises running `pulumi up` to create the user.
    """
    can_get_its_files = host.fails_for_its_owner and not host.lacks_user
    return not host.unit.is_started or can_get_its_files


def _with_last_steps(steps: Plan, observation: Observation, desired: Desired) -> Plan | Refusal:
    """Append a restore's final steps: set up the configured users, then open the client ports."""
    finish = FinishRestore(members=desired.names)
    if steps:  # so the observation does not have the users of the snapshot
        return (*steps, CompareAccounts(), finish) if desired.authentication else (*steps, finish)
    accounts = plan_restored_accounts(observation, desired)
    return accounts if isinstance(accounts, Refusal) else (*accounts, finish)


def _has_passed_check(observation: Observation, desired: Desired) -> bool:
    """Return whether all restored members are healthy, alarm-free and marked as such on disk."""
    is_recorded = all(host.last_good == host.current for host in observation.hosts)
    return (
        is_recorded and not cluster_alarms(observation) and not health_issues(observation, desired)
    )


def _is_damaged_after_check(observation: Observation) -> bool:
    """Return whether a member's data was damaged after the restore passed its health check.

    The restore must then finish without another health check. It is too late to abort it, the
    damaged member would never pass the check, and a member can be rebuilt only after the restore.
    """
    return is_committed(observation) and any(
        damage_cause(host, observation) for host in observation.hosts
    )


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
    """Return whether the restore has started on this host, its port is closed and etcd is down."""
    return host.has_begun_restore and host.files == closed_digest and not host.unit.is_started


def _is_replaced(host: ObservedHost, token: str) -> bool:
    return host.identity is not None and host.identity.token == token and host.data
