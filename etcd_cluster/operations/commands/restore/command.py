"""`restore`: replaces the data of a cluster by a snapshot.

Everything that can fail is tried first, beside the running members. Then a person has to agree. Only after that, the
restore begins, and from then on the same command finishes it, or gives it up with --abort.
"""

import asyncio
import json
import secrets
import sys
from collections.abc import Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Any, TypeVar

from etcd_cluster.operations.apply.reconcile import follow_plan
from etcd_cluster.operations.commands.backups.store import is_corrupt
from etcd_cluster.operations.commands.restore import sources
from etcd_cluster.operations.commands.restore.abort import abort_restore
from etcd_cluster.operations.commands.restore.clients import connected_clients
from etcd_cluster.operations.commands.restore.consent import (
    ask_for_consent,
    is_unattended,
    no_terminal_refusal,
)
from etcd_cluster.operations.commands.restore.result import (
    Proposal,
    RestoreResult,
    client_test_error,
    disagreeing_backup,
    restore_result,
    revision_advice,
)
from etcd_cluster.operations.commands.restore.script_errors import with_fix
from etcd_cluster.operations.commands.restore.snapshot_file import another_source
from etcd_cluster.operations.commands.shared.arguments import Answer, Arguments
from etcd_cluster.operations.commands.shared.transfer import RESTORED
from etcd_cluster.operations.errors import (
    InvalidInputError,
    NotHealthyError,
    OperationError,
    ScriptError,
)
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.observe.last_good import read_last_good
from etcd_cluster.operations.observe.snapshot import SnapshotContents, read_on_host
from etcd_cluster.operations.plan.installation import refuse_missing_files
from etcd_cluster.operations.plan.ownership import refuse_foreign
from etcd_cluster.operations.plan.refusals import refusal
from etcd_cluster.operations.plan.restore.planner import (
    begun_restore,
    is_restored,
    members_still_restoring,
    participants,
    plan_preparation,
    plan_restore,
    reinstalled_members,
    skipped_revisions,
    ways_to_end_restore,
)
from etcd_cluster.operations.plan.restore.revisions import not_as_configured, with_healthy_revisions
from etcd_cluster.operations.plan.restore.snapshot import (
    refuse_authentication,
    refuse_distant_minors,
    refuse_later_data,
)
from etcd_cluster.operations.plan.restore.steps import Snapshot
from etcd_cluster.operations.plan.steps import Plan, Refusal
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.connections import Connections
from etcd_cluster.operations.ssh.etcdctl import TEST_KEY
from etcd_cluster.operations.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.stack.lock import run_signature
from etcd_cluster.operations.state.accounts import describe_limits
from etcd_cluster.operations.state.backups import Backup
from etcd_cluster.operations.state.desired import Desired, DesiredMember
from etcd_cluster.operations.state.fixes import AGAIN, ByHand, way
from etcd_cluster.operations.state.inventory import MISSING_USER
from etcd_cluster.operations.state.names import known_spelling
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.restores import Origin

Result = TypeVar("Result")


@dataclass(frozen=True, kw_only=True)
class Prepared:
    """A snapshot that was restored on every host, beside the data of the member."""

    seen: Observation  # before that
    restored: Desired  # with the revision that each member starts with
    snapshot: Snapshot
    proposal: Proposal


def answer(asked: Arguments, desired: Desired, former: tuple[DesiredMember, ...] = ()) -> Answer:
    """The result; OperationError if nothing was restored. The `former` members have left the configuration."""
    print_progress(f"checking the hosts of {desired.cluster}")
    desired, prepared = _connected(
        desired.with_members(former), lambda hosts: _look(asked, desired, former, hosts)
    )
    if isinstance(prepared, Answer):
        return prepared
    try:
        ask_for_consent(prepared.proposal.questions)
    except OperationError:
        _connected(desired, lambda hosts: _abandon(desired, hosts))
        raise
    return _connected(
        desired, lambda hosts: _restore(asked, desired, prepared.restored, prepared, hosts)
    )


def _connected(desired: Desired, work: Callable[[Hosts], Coroutine[Any, Any, Result]]) -> Result:
    async def run() -> Result:
        signed = run_signature("restore", desired.stack)
        async with Connections(desired.members, desired.limits, patience=0, run=signed) as hosts:
            return await work(hosts)

    return asyncio.run(run())


async def _look(
    asked: Arguments, desired: Desired, former: tuple[DesiredMember, ...], hosts: Hosts
) -> tuple[Desired, Prepared | Answer]:
    """The desired state with the members that get the snapshot, and what needs an agreement, or else the result."""
    if former:
        desired = desired.with_members(
            members_still_restoring(await observe(desired.with_members(former), hosts), former)
        )
    seen = await observe(desired, hosts)
    names = {
        *(target.name for target in desired.members),
        *(name for host in seen.hosts for name in host.peers),
    }
    asked = replace(asked, lost=tuple(known_spelling(name, names) for name in asked.lost))
    if unknown := set(asked.lost) - names:
        raise InvalidInputError(
            f"--lost: {desired.cluster} has no member {', '.join(sorted(unknown))}. Its members are "
            f"{', '.join(sorted(names))}",
            way(ByHand(task="correct_option", words="correct --lost"), AGAIN),
        )
    if asked.abort:
        return desired, await abort_restore(asked, desired, seen, hosts)
    members = participants(seen, desired, asked.lost)
    if isinstance(members, Refusal):
        raise members.error()
    asked = replace(
        asked, lost=tuple(name for name in asked.lost if name not in reinstalled_members(seen))
    )
    if begun := begun_restore(seen):
        print_progress(
            f"a restore of {desired.cluster} from {begun.source} is not finished. Continuing it"
        )
        restored = await _choose_revisions(asked, members, seen, begun.minor, hosts)
        return members, await _restore(
            asked, members, restored, None, hosts, reinstalled_members(seen)
        )
    if not asked.yes and is_unattended():
        raise no_terminal_refusal()
    prepared = await _prepare(asked, members, seen, hosts)
    if isinstance(prepared, Answer):
        return members, prepared
    sys.stderr.write(f"{prepared.proposal}\n")
    return members, await _restore(
        asked, members, prepared.restored, prepared, hosts
    ) if asked.yes else prepared


async def _prepare(
    asked: Arguments, desired: Desired, seen: Observation, hosts: Hosts
) -> Prepared | Answer:
    """Restores the snapshot beside the data of the members; an Answer if the cluster was restored from it before."""
    without_user = [
        target.name for target in desired.members if MISSING_USER in seen[target.name].missing
    ]
    if refused := refuse_foreign(seen, desired) or refuse_missing_files(seen, without_user):
        raise refused.error()
    clients = await connected_clients(desired, hosts)
    await hosts.lock(target.name for target in desired.members)
    source = await sources.choose_source(
        asked.source, desired, seen, hosts, no_checksum=asked.no_checksum
    )
    bare = reinstalled_members(seen)
    seen = Observation(hosts=tuple(host for host in seen.hosts if host.name not in bare))
    if is_restored(seen, source.sha256) and not asked.again:
        source.close()
        return await _restored_already(asked, desired, seen, hosts)
    try:
        await sources.deliver_snapshot(source, [target.name for target in desired.members], hosts)
        contents = await read_on_host(desired.members[0].name, RESTORED, hosts)
        restored = await _choose_revisions(asked, desired, seen, contents.minor, hosts)
        accounts = None if asked.disable_auth else contents.accounts
        unfit = refuse_later_data(contents.minor, restored) or refuse_distant_minors(restored)
        configured = {target.name for target in desired.members} - set(
            not_as_configured(restored, desired)
        )
        if (
            refused := unfit
            or refuse_missing_files(seen, configured)
            or refuse_authentication(accounts, desired)
        ):
            raise refused.error()
        snapshot = _snapshot(asked, desired, seen, source, contents)
        ready = await follow_plan(
            lambda seen, desired: plan_preparation(seen, desired, snapshot), restored, hosts
        )
    except BaseException as error:  # also an interrupt
        await _abandon(desired, hosts)
        if isinstance(error, ScriptError):
            raise with_fix(error, (another_source(),)) from None
        raise
    finally:
        source.close()
    [revision] = {host.restore.revision for host in ready.hosts if host.restore}
    disagreeing = disagreeing_backup(source.store, source.backup)
    proposal = Proposal(
        cluster=desired.cluster,
        snapshot=snapshot,
        revision=revision,
        known={host.name: host.status.revision for host in ready.hosts if host.status},
        members=tuple(target.name for target in desired.members),
        lost=tuple(asked.lost),
        reinstalled=bare,
        clients=clients,
        rescued=source.rescued,
        from_file=source.file is not None and not source.member,
        other_cluster=_is_of_other_cluster(source, snapshot),
        newer=_newer(seen, source, revision, disagreeing),
        disagreeing=disagreeing,
        kept=not_as_configured(restored, desired),
        untried=_untried(seen, restored),
        auth_limits=tuple(describe_limits(accounts, desired)) if accounts else None,
        corrupt=contents.corrupt,
        blamed=source.member if source.member and is_corrupt(seen[source.member]) else "",
        releases=_releases(seen, restored),
    )
    return Prepared(seen=seen, restored=restored, snapshot=snapshot, proposal=proposal)


async def _restored_already(
    asked: Arguments, desired: Desired, seen: Observation, hosts: Hosts
) -> Answer:
    words = (
        f"{desired.cluster} was restored from this snapshot already, so nothing was changed. To lose what was "
        "written since then, add --again"
    )
    try:
        await _try_as_client(
            desired, hosts
        )  # the run that restored it may have been killed before this
    except OperationError as error:
        raise OperationError(f"{words}.\n{error.problem}", *error.fix) from None
    return _answer(asked, restore_result(seen, desired), words)


async def _choose_revisions(
    asked: Arguments, desired: Desired, seen: Observation, snapshot_minor: str, hosts: Hosts
) -> Desired:
    """The desired state with the revision that each member starts with."""
    if asked.as_configured:
        return desired
    others = [
        target.name
        for target in desired.members
        if seen[target.name].last_good != target.revision.id
    ]
    return with_healthy_revisions(
        seen, desired, await read_last_good(others, hosts), snapshot_minor
    )


def _untried(seen: Observation, restored: Desired) -> tuple[str, ...]:
    """The members that start with another revision than their last good one."""
    return tuple(
        target.name
        for target in restored.members
        if seen[target.name].last_good != target.revision.id
    )


def _is_of_other_cluster(source: sources.SnapshotSource, snapshot: Snapshot) -> bool:
    cluster_id = next(
        (backup.cluster_id for backup in source.store if backup.id == source.backup), ""
    )
    return bool(cluster_id) and cluster_id not in snapshot.origin.former


def _newer(
    seen: Observation, source: sources.SnapshotSource, revision: int, disagreeing: Backup | None
) -> Backup | None:
    """The last backup in the store, if it has a higher revision than the snapshot."""
    reported = seen.backups.newest if seen.backups else None
    last = source.store[0] if source.store else reported
    return last if last and last != disagreeing and (last.revision or 0) > revision else None


def _releases(seen: Observation, desired: Desired) -> dict[str, tuple[str, str]]:
    """The members that get another version of etcd, with their version and the new one."""
    versions = {
        target.name: ((seen[target.name].release or "").partition("-")[0], target.revision.version)
        for target in desired.members
    }
    return {name: both for name, both in versions.items() if both[0] and both[0] != both[1]}


def _snapshot(
    asked: Arguments,
    desired: Desired,
    seen: Observation,
    source: sources.SnapshotSource,
    contents: SnapshotContents,
) -> Snapshot:
    identities = [host.identity for host in seen.hosts if host.identity]
    former = {desired.known_cluster, *(one.cluster_id for one in identities)} - {""}
    former |= {known for one in identities if one.origin for known in one.origin.former}
    known = max([source.newest, *(host.status.revision for host in seen.hosts if host.status)])
    time = f"{datetime.now(UTC):%Y%m%dT%H%M%SZ}"
    return Snapshot(
        token="-".join(
            filter(None, [desired.token_prefix, "restored", time, secrets.token_hex(4)])
        ),
        origin=Origin(former=tuple(sorted(former)), sha256=source.sha256, lost=asked.lost),
        source=source.words,
        bump=skipped_revisions(known, source.revision, len(former)),
        minor=contents.minor,
        auth_switch=contents.auth_switch if asked.disable_auth else 0,
        again=asked.again,
    )


async def _abandon(desired: Desired, hosts: Hosts) -> None:
    """Deletes the files of a restore that has not begun. An unreachable host keeps them until the next restore."""
    with suppress(OperationError):
        await hosts.lock(target.name for target in desired.members)
        await run_on_hosts(
            hosts, [target.name for target in desired.members], lambda _: Script("abandon_restore")
        )


async def _restore(
    asked: Arguments,
    desired: Desired,
    restored: Desired,
    prepared: Prepared | None,
    hosts: Hosts,
    bare: tuple[str, ...] = (),
) -> Answer:
    """Does the restore, or the rest of it. `restored` is `desired` with the revisions that the members start with."""

    def planner(seen: Observation, desired: Desired) -> Plan | Refusal:
        if prepared and _is_outdated(prepared, seen):
            return refusal("another run changed the cluster in the meantime.", way(AGAIN))
        return plan_restore(seen, desired, prepared.snapshot if prepared else None)

    kept = not_as_configured(restored, desired)
    try:
        seen = await follow_plan(planner, restored, hosts)
    except (NotHealthyError, ScriptError) as error:
        seen = await observe(restored, hosts)
        if begun_restore(seen) is None:
            raise
        unhealthy = error.unhealthy if isinstance(error, NotHealthyError) else frozenset()
        revisions = (
            revision_advice(desired.stack, kept, unhealthy & {*_untried(seen, restored)})
            if unhealthy
            else ()
        )
        fix = (*error.fix, *revisions, *ways_to_end_restore(seen, desired))
        problem = f"{error.problem.rstrip()}\nThe restore is not finished."
        raise OperationError(problem, *fix, issues=error.issues) from None
    await _try_as_client(desired, hosts)
    result = restore_result(
        seen, desired, kept, prepared.proposal.reinstalled if prepared else bare
    )
    return _answer(asked, result, str(result))


async def _try_as_client(desired: Desired, hosts: Hosts) -> None:
    """Writes and reads at the address of each member; OperationError if that fails. Health says nothing about this."""

    def trial(name: str) -> Script:
        return Script(
            "try_client", {"ENDPOINT": desired.member(name).client_url, "KEY": f"{TEST_KEY}/{name}"}
        )

    try:
        await run_on_hosts(hosts, [target.name for target in desired.members], trial)
    except ScriptError as error:
        raise client_test_error(error.name, error.stderr, desired) from None


def _answer(asked: Arguments, result: RestoreResult, words: str) -> Answer:
    return Answer(json.dumps(result.as_json, indent=2) if asked.json else words)


def _is_outdated(prepared: Prepared, seen: Observation) -> bool:
    """Whether another run restored or changed the cluster after the user was asked."""
    begun = {host.restore.token for host in seen.hosts if host.restore and host.restore.begun}
    tokens = begun | {host.identity.token for host in seen.hosts if host.identity}
    return prepared.snapshot.token not in tokens and (
        bool(begun) or seen.cluster_ids != prepared.seen.cluster_ids
    )
