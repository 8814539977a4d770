"""Restores a snapshot next to the data of the running members, without affecting clients."""

import secrets
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import replace
from datetime import UTC, datetime

from etcd_cluster.advice.errors import OperationError, ScriptError
from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.accounts import read_accounts
from etcd_cluster.observe.last_good import read_last_good
from etcd_cluster.plan.client_hosts.restore import refuse_manifest_copies
from etcd_cluster.plan.planner import refuse_foreign
from etcd_cluster.plan.restore.clients import lines_before, may_have_kubernetes
from etcd_cluster.plan.restore.file_sets import not_as_configured, with_healthy_file_sets
from etcd_cluster.plan.restore.installation import refuse_restore_without_files
from etcd_cluster.plan.restore.obstacles import refuse_expired_certificates, refuse_masked_units
from etcd_cluster.plan.restore.participants import reinstalled_members, running_among
from etcd_cluster.plan.restore.planner import is_restored, plan_preparation, skipped_revisions
from etcd_cluster.plan.restore.quota import quota_warning, refuse_full_database, starting_quota
from etcd_cluster.plan.restore.snapshot import (
    refuse_authentication,
    refuse_disabling,
    refuse_distant_minors,
    refuse_later_data,
    refuse_losing_authentication,
)
from etcd_cluster.plan.restore.steps import Snapshot
from etcd_cluster.snapshot.clients import read_snapshot_clients
from etcd_cluster.snapshot.contents import SnapshotContents, read_on_host
from etcd_cluster.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.accounts import Accounts, describe_limits
from etcd_cluster.state.backups.history import recorded_cluster_ids
from etcd_cluster.state.backups.reports import Backup
from etcd_cluster.state.client_hosts.hosts import without_client_hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.restores import Origin
from etcd_cluster.workflows.backups.store import is_corrupt, is_store_read_only
from etcd_cluster.workflows.backups.transfer import RESTORED
from etcd_cluster.workflows.restore.client_hosts import declared_servers
from etcd_cluster.workflows.restore.clients import connected_clients
from etcd_cluster.workflows.restore.finish import (
    PreparedRestore,
    confirm_earlier_restore,
    untried_members,
)
from etcd_cluster.workflows.restore.patroni import check_patroni
from etcd_cluster.workflows.restore.proposal import Proposal
from etcd_cluster.workflows.restore.request import RestoreRequest
from etcd_cluster.workflows.restore.result import RestoreOutcome
from etcd_cluster.workflows.restore.script_errors import with_fix
from etcd_cluster.workflows.restore.snapshot_file import another_source
from etcd_cluster.workflows.restore.sources import SnapshotSource, choose_source, deliver_snapshot


async def prepare_restore(
    request: RestoreRequest, desired: Desired, observation: Observation, hosts: Hosts
) -> PreparedRestore | RestoreOutcome:
    """Stage the snapshot on all hosts while etcd runs. Return the outcome if already restored."""
    _check_request(request, observation, desired)
    servers = declared_servers(observation, desired)
    connected = await connected_clients(desired, hosts)
    source = await choose_source(
        request.source, desired, observation, hosts, no_checksum=request.no_checksum
    )
    reinstalled = reinstalled_members(observation)
    with_clients = observation
    observation = Observation(
        hosts=tuple(host for host in observation.hosts if host.name not in reinstalled)
    )
    if is_restored(observation, source.sha256) and not request.again:
        source.close()
        return await confirm_earlier_restore(source.description, desired, observation, hosts)
    async with _abandoned_on_error(source, desired, hosts):
        await deliver_snapshot(source, desired.names, hosts, RESTORED)
        contents = await read_on_host(desired.members[0].name, RESTORED, hosts)
        restored = await choose_file_sets(request, desired, observation, contents.minor, hosts)
        keeps_switch = not _starts_without_authentication(request, desired)
        accounts = contents.accounts if keeps_switch else None
        _check_snapshot(contents.minor, accounts, observation, desired, restored)
        if keeps_switch and accounts is None:
            await _check_authentication_is_off(observation, desired, hosts)
        quota = await _check_file_sets(contents.size, observation, restored, hosts)
        clients = await read_snapshot_clients(
            desired.names[0], RESTORED, hosts, desired.limits.whole
        )
        clients = copy_with(clients, keeps_users=accounts is not None)
        patroni = await check_patroni(request, clients, with_clients, desired, hosts)
        snapshot = describe_snapshot(request, desired, observation, source, contents)
        snapshot = copy_with(snapshot, clients=clients)
        ready = await follow_plan(
            lambda observation, desired: plan_preparation(observation, desired, snapshot),
            without_client_hosts(restored),
            hosts,
        )

    [revision] = {host.restore.revision for host in ready.hosts if host.restore}
    proposal = Proposal(
        cluster=desired.cluster,
        stack=desired.stack.rpartition("/")[2],
        addresses={member.name: member.address for member in desired.members},
        snapshot=snapshot,
        revision=revision,
        member_revisions={name: status.revision for name, status in ready.statuses.items()},
        members=desired.names,
        lost=request.lost,
        running=running_among(with_clients, request.lost),
        reinstalled=reinstalled,
        clients=tuple(lines_before(clients, desired, connected)),
        patroni=patroni,
        has_kubernetes=may_have_kubernetes(clients, desired),
        servers=servers,
        kept=not_as_configured(restored, desired),
        untried=untried_members(observation, restored),
        auth_limits=tuple(describe_limits(accounts, desired)) if accounts else None,
        sets_users=bool(desired.authentication),
        keeps_other_users=bool(desired.adopt),
        quota_warning=quota_warning(contents.size, quota, desired),
        corrupt=contents.corrupt,
        releases=_changed_releases(observation, restored),
    )
    proposal = _with_source(proposal, source, observation)
    return PreparedRestore(
        observation=with_clients, desired=desired, restored=restored, proposal=proposal
    )


@asynccontextmanager
async def _abandoned_on_error(
    source: SnapshotSource, desired: Desired, hosts: Hosts
) -> AsyncIterator[None]:
    """Close `source` after this context. On an error, also delete the staged files on the hosts."""
    try:
        yield
    except BaseException as error:  # also an interrupt
        await abandon_restore(desired, hosts)
        if isinstance(error, ScriptError):
            raise with_fix(error, (another_source(),)) from None
        raise
    finally:
        source.close()


def _with_source(proposal: Proposal, source: SnapshotSource, observation: Observation) -> Proposal:
    """Return `proposal` with the origin of the snapshot, and the backups that may be better."""
    disagreeing = _disagreeing_backup(source)
    return replace(
        proposal,
        rescued=source.rescued,
        from_file=source.file is not None and not source.member,
        other_cluster=source.other_cluster,
        shares_store=source.other_cluster and not is_store_read_only(observation),
        beside=source.beside,
        newer=_newer_backup(observation, source, proposal.revision, disagreeing),
        disagreeing=disagreeing,
        blamed=source.member if source.member and is_corrupt(observation[source.member]) else "",
    )


async def choose_file_sets(
    request: RestoreRequest,
    desired: Desired,
    observation: Observation,
    snapshot_minor: str,
    hosts: Hosts,
) -> Desired:
    """Return `desired` with the release, settings and certificates to start restored members with.

    A member may get the last ones with which it was healthy, unless --as-configured is given.
    """
    if request.as_configured:
        return desired
    # For a removed member, even the desired file set can predate the tools' root role in etcd.
    names = desired.names if desired.authentication else untried_members(observation, desired)
    last_good = await read_last_good(names, hosts)
    return with_healthy_file_sets(observation, desired, last_good, snapshot_minor)


async def abandon_restore(desired: Desired, hosts: Hosts) -> None:
    """Delete the files of a restore that was prepared but not started."""
    with suppress(OperationError):  # an unreachable host keeps them until the next restore
        await hosts.lock(desired.names)  # the error may have been a broken connection
        await run_on_hosts(hosts, desired.names, lambda _: Script("abandon_restore"))


def describe_snapshot(
    request: RestoreRequest,
    desired: Desired,
    observation: Observation,
    source: SnapshotSource,
    contents: SnapshotContents,
) -> Snapshot:
    """Return the snapshot's details for the restore steps, with a new cluster token."""
    previous_ids = recorded_cluster_ids(observation, desired)
    revisions = [status.revision for status in observation.statuses.values()]
    highest_revision = max([source.newest, *revisions])
    time = f"{datetime.now(UTC):%Y%m%dT%H%M%SZ}"
    token_parts = [desired.token_prefix, "restored", time, secrets.token_hex(4)]
    return Snapshot(
        token="-".join(filter(None, token_parts)),
        origin=Origin(former=previous_ids, sha256=source.sha256, lost=request.lost),
        source=source.description,
        bump=skipped_revisions(highest_revision, source.revision, len(previous_ids)),
        minor=contents.minor,
        auth_switch=contents.auth_switch if _starts_without_authentication(request, desired) else 0,
        again=request.again,
    )


def _starts_without_authentication(request: RestoreRequest, desired: Desired) -> bool:
    """Return whether etcd's authentication is turned off in the restored data.

    If `authentication` is configured, the restore sets up the users before any client can connect.
    """
    return request.disable_auth or desired.authentication is not None


def _check_request(request: RestoreRequest, observation: Observation, desired: Desired) -> None:
    """Raise RefusalError if the hosts or the options rule out a restore from any snapshot."""
    without_user = [name for name in desired.names if observation[name].lacks_user]
    refusal = (
        refuse_foreign(observation, desired)
        or refuse_restore_without_files(observation, desired, without_user)
        or refuse_masked_units(observation, desired)
        or (refuse_disabling(desired) if request.disable_auth else None)
        or refuse_manifest_copies(observation, desired)
    )
    if refusal:
        raise refusal.error()


def _check_snapshot(
    minor: str,
    accounts: Accounts | None,
    observation: Observation,
    desired: Desired,
    restored: Desired,
) -> None:
    """Raise RefusalError if members cannot start from this snapshot, or clients cannot use it."""
    as_configured = set(desired.names) - set(not_as_configured(restored, desired))
    refusal = (
        refuse_later_data(minor, restored, has_quorum=observation.has_quorum)
        or refuse_distant_minors(restored)
        or refuse_restore_without_files(observation, desired, as_configured)
        or refuse_authentication(accounts, desired)
    )
    if refusal:
        raise refusal.error()


async def _check_authentication_is_off(
    observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    observed = await read_accounts(observation, desired, hosts)
    if refusal := refuse_losing_authentication(observed, desired):
        raise refusal.error()


async def _check_file_sets(
    size: int, observation: Observation, restored: Desired, hosts: Hosts
) -> int:
    """Return the database quota that members will have after the restore.

    Raise RefusalError if the snapshot's `size` is too large for that quota, or if a member would
    start with an expired certificate.
    """
    last_good = await read_last_good(restored.names, hosts)
    quota = starting_quota(restored, last_good)
    expired = refuse_expired_certificates(observation, restored, last_good)
    if refusal := expired or refuse_full_database(size, quota, observation, restored):
        raise refusal.error()
    return quota


def _disagreeing_backup(source: SnapshotSource) -> Backup | None:
    """Return a backup that is older than the chosen one but has a higher revision, or the reverse.

    Return None if there is none, or if `source` is not a backup.
    """
    backup_ids = [backup.id for backup in source.store]
    if source.backup not in backup_ids:
        return None
    place = backup_ids.index(source.backup)
    revision = _revision_of(source.store[place])
    earlier = [backup for backup in source.store[place + 1 :] if _revision_of(backup) > revision]
    if earlier:
        return max(earlier, key=_revision_of)
    later = (backup for backup in source.store[:place] if _revision_of(backup) < revision)
    return next(later, None)


def _newer_backup(
    observation: Observation, source: SnapshotSource, revision: int, disagreeing: Backup | None
) -> Backup | None:
    """Return the newest backup if its revision exceeds `revision`, else None.

    Also return None if the newest backup is the one in `disagreeing`, which the caller reports
    separately.
    """
    reported = observation.backups.newest if observation.backups else None
    last = source.store[0] if source.store else reported
    if last and last != disagreeing and _revision_of(last) > revision:
        return last
    return None


def _revision_of(backup: Backup) -> int:
    return backup.revision or 0


def _changed_releases(observation: Observation, restored: Desired) -> dict[str, tuple[str, str]]:
    """Return (current version, new version) for each member whose etcd version changes."""
    releases = {}
    for target in restored.members:
        version = (observation[target.name].release or "").partition("-")[0]
        if version and version != target.file_set.version:
            releases[target.name] = (version, target.file_set.version)
    return releases
