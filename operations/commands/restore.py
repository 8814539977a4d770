"""`restore`: replaces the data of a cluster by a snapshot.

Everything that can fail is tried first, beside the running members. Then a person has to agree. Only after that, the
restore begins, and from then on the same command finishes it.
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

from etcd_cluster.operations.apply.reconcile import follow
from etcd_cluster.operations.commands import sources
from etcd_cluster.operations.commands.arguments import Answer, Arguments
from etcd_cluster.operations.commands.clients import connected
from etcd_cluster.operations.commands.consent import NO_TERMINAL, agree, nobody_answers
from etcd_cluster.operations.commands.restore_texts import Proposal, Restored, finished
from etcd_cluster.operations.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.plan.ownership import refuse_foreign
from etcd_cluster.operations.plan.refusals import refusal
from etcd_cluster.operations.plan.restore import (
    is_restored,
    participants,
    preparing,
    restoring,
    skipped_revisions,
)
from etcd_cluster.operations.plan.restore_steps import Snapshot
from etcd_cluster.operations.plan.steps import Plan, Refusal
from etcd_cluster.operations.progress import say
from etcd_cluster.operations.ssh.connections import Connections
from etcd_cluster.operations.ssh.interface import Hosts, side_by_side
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.stack.lock import signature
from etcd_cluster.operations.state.backups import Backup
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.names import spelled
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.restores import Origin

Result = TypeVar("Result")


@dataclass(frozen=True, kw_only=True)
class Prepared:
    """A snapshot that was restored on every host, beside the data of the member."""

    seen: Observation  # before that
    snapshot: Snapshot
    proposal: Proposal


def answer(asked: Arguments, desired: Desired) -> Answer:
    """The result; OperationError if nothing was restored."""
    say(f"checking the hosts of {desired.cluster}")
    desired, prepared = _connected(desired, lambda hosts: _look(asked, desired, hosts))
    if isinstance(prepared, Answer):
        return prepared
    try:
        agree(prepared.proposal.questions)
    except OperationError:
        _connected(desired, lambda hosts: _abandon(desired, hosts))
        raise
    return _connected(desired, lambda hosts: _restore(asked, desired, prepared, hosts))


def _connected(desired: Desired, work: Callable[[Hosts], Coroutine[Any, Any, Result]]) -> Result:
    async def run() -> Result:
        signed = signature("restore", desired.stack)
        async with Connections(desired.members, desired.limits, patience=0, run=signed) as hosts:
            return await work(hosts)

    return asyncio.run(run())


async def _look(asked: Arguments, desired: Desired, hosts: Hosts) -> tuple[Desired, Prepared | Answer]:
    """The desired state with the members that get the snapshot, and what needs an agreement, or else the result."""
    seen = await observe(desired, hosts)
    names = {*(target.name for target in desired.members), *(name for host in seen.hosts for name in host.peers)}
    asked = replace(asked, lost=tuple(spelled(name, names) for name in asked.lost))
    if unknown := set(asked.lost) - names:
        raise InvalidInputError(
            f"--lost: {desired.cluster} has no member {', '.join(sorted(unknown))}. Its members are "
            f"{', '.join(sorted(names))}"
        )
    members = participants(seen, desired, asked.lost)
    if isinstance(members, Refusal):
        raise RefusalError(str(members))
    if begun := next((host.restore for host in seen.hosts if host.restore and host.restore.begun), None):
        say(f"a restore of {desired.cluster} from {begun.source} is not finished. Continuing it")
        return members, await _restore(asked, members, None, hosts)
    if not asked.yes and nobody_answers():
        raise RefusalError(NO_TERMINAL)
    prepared = await _prepare(asked, members, seen.model_copy(update={"unreachable": ()}), hosts)
    if isinstance(prepared, Answer):
        return members, prepared
    sys.stderr.write(f"{prepared.proposal}\n")
    return members, await _restore(asked, members, prepared, hosts) if asked.yes else prepared


async def _prepare(asked: Arguments, desired: Desired, seen: Observation, hosts: Hosts) -> Prepared | Answer:
    """Restores the snapshot beside the data of the members; an Answer if the cluster was restored from it before."""
    if refused := refuse_foreign(seen, desired):
        raise RefusalError(str(refused))
    clients = await connected(desired, hosts)
    await hosts.lock(target.name for target in desired.members)
    source = await sources.choose(asked.source, desired, seen, hosts)
    if is_restored(seen, source.sha256) and not asked.again:
        words = (
            f"{desired.cluster} was restored from this snapshot already, so nothing was changed. To lose what was "
            "written since then, add --again"
        )
        return _answer(asked, finished(seen, desired, ()), words)
    snapshot = _snapshot(asked, desired, seen, source)
    try:
        await sources.deliver(source, [target.name for target in desired.members], hosts)
        ready = await follow(lambda seen, desired: preparing(seen, desired, snapshot), desired, hosts)
    except BaseException:  # also an interrupt
        await _abandon(desired, hosts)
        raise
    [revision] = {host.restore.revision for host in ready.hosts if host.restore}
    proposal = Proposal(
        cluster=desired.cluster,
        snapshot=snapshot,
        revision=revision,
        known={host.name: host.status.revision for host in ready.hosts if host.status},
        members=tuple(target.name for target in desired.members),
        lost=tuple(asked.lost),
        clients=clients,
        rescued=source.rescued,
        newer=_newer(seen, revision),
        releases=_releases(seen, desired),
    )
    return Prepared(seen=seen, snapshot=snapshot, proposal=proposal)


def _newer(seen: Observation, revision: int) -> Backup | None:
    """The newest backup in the store, if it has more changes than a snapshot with this revision."""
    newest = seen.backups.newest if seen.backups else None
    return newest if newest and (newest.revision or 0) > revision else None


def _releases(seen: Observation, desired: Desired) -> dict[str, tuple[str, str]]:
    """The members that get another version of etcd, with their version and the new one."""
    versions = {
        target.name: ((seen[target.name].release or "").partition("-")[0], target.revision.version)
        for target in desired.members
    }
    return {name: both for name, both in versions.items() if both[0] and both[0] != both[1]}


def _snapshot(asked: Arguments, desired: Desired, seen: Observation, source: sources.Source) -> Snapshot:
    identities = [host.identity for host in seen.hosts if host.identity]
    former = {desired.known_cluster, *(one.cluster_id for one in identities)} - {""}
    former |= {known for one in identities if one.origin for known in one.origin.former}
    known = max([source.newest, *(host.status.revision for host in seen.hosts if host.status)])
    time = f"{datetime.now(UTC):%Y%m%dT%H%M%SZ}"
    return Snapshot(
        token="-".join(filter(None, [desired.token_prefix, "restored", time, secrets.token_hex(4)])),
        origin=Origin(former=tuple(sorted(former)), sha256=source.sha256),
        source=source.words,
        bump=skipped_revisions(known, source.revision, len(former)),
        again=asked.again,
    )


async def _abandon(desired: Desired, hosts: Hosts) -> None:
    """Deletes the files of a restore that has not begun. An unreachable host keeps them until the next restore."""
    with suppress(OperationError):
        await hosts.lock(target.name for target in desired.members)
        await side_by_side(hosts, [target.name for target in desired.members], lambda _: Script("abandon_restore"))


async def _restore(asked: Arguments, desired: Desired, prepared: Prepared | None, hosts: Hosts) -> Answer:
    def planner(seen: Observation, desired: Desired) -> Plan | Refusal:
        if prepared and _is_outdated(prepared, seen):
            return refusal("another run changed the cluster in the meantime. Run the command again")
        return restoring(seen, desired, prepared.snapshot if prepared else None)

    seen = await follow(planner, desired, hosts)
    result = finished(seen, desired, prepared.proposal.lost if prepared else ())
    return _answer(asked, result, str(result))


def _answer(asked: Arguments, result: Restored, words: str) -> Answer:
    return Answer(json.dumps(result.as_json, indent=2) if asked.json else words)


def _is_outdated(prepared: Prepared, seen: Observation) -> bool:
    """Whether another run restored or changed the cluster after the user was asked."""
    begun = {host.restore.token for host in seen.hosts if host.restore and host.restore.begun}
    tokens = begun | {host.identity.token for host in seen.hosts if host.identity}
    return prepared.snapshot.token not in tokens and (bool(begun) or seen.cluster_ids != prepared.seen.cluster_ids)
