"""Opens the live etcd keys, and those of a backup, a file or an earlier revision."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace

from etcd_cluster.advice.actions import Again, ByHand
from etcd_cluster.advice.errors import InvalidInputError, RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.names import known_spelling
from etcd_cluster.etcd import paths
from etcd_cluster.keys.earlier import backups_before, refuse_time
from etcd_cluster.keys.refusals import refuse_without_quorum
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.cluster import observe
from etcd_cluster.plan.planner import refuse_foreign
from etcd_cluster.plan.restore.unfinished import refuse_during_restore
from etcd_cluster.snapshot.contents import read_on_host
from etcd_cluster.ssh.interface import Hosts, Session
from etcd_cluster.ssh.key_store import KeyStore, NoRevisionError
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.backups.reports import Backup
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.workflows.backups.store import is_corrupt, is_healthy_voter, members_with_backups
from etcd_cluster.workflows.keys.selection import KeySelection
from etcd_cluster.workflows.restore.request import LATEST
from etcd_cluster.workflows.restore.sources import (
    ID,
    SnapshotSource,
    choose_source,
    deliver_snapshot,
)

SNAPSHOT = str(paths.ROOT / "key-source/etcd.db")
SILENCE = 120  # seconds without a request, after which the host removes the sandbox
HEARTBEAT = 20.0
LONGEST = 24 * 3600  # the maximum lifetime of a sandbox, in seconds
# Shows a proposal. Returns whether it waited for an answer, so that the cluster may have changed.
Confirm = Callable[[str, Session], Awaitable[bool]]


@dataclass(frozen=True, kw_only=True)
class OpenSource:
    """Access to the etcd keys of a backup or earlier revision, and to the live keys."""

    description: str
    keys: KeyStore
    live: KeyStore
    observation: Observation
    is_of_other_cluster: bool = False
    earlier: tuple[Backup, ...] = ()  # the backups older than this one, newest first


async def observe_serving(desired: Desired, hosts: Hosts) -> Observation:
    """Observe the cluster, and raise RefusalError if its etcd keys cannot be used safely.

    That is the case during a restore, without quorum, or if a host is in another stack's cluster.
    """
    observation = await observe(desired, hosts)
    refusal = (
        refuse_foreign(observation, desired)
        or refuse_during_restore(observation, desired)
        or refuse_without_quorum(observation, desired)
    )
    if refusal:
        raise refusal.error()
    return observation


@asynccontextmanager
async def open_live(
    observation: Observation, desired: Desired, hosts: Hosts, snapshot: str = ""
) -> AsyncIterator[KeyStore]:
    """Yield a KeyStore for the running cluster, preferably connected through a healthy follower."""
    host = min(
        observation.hosts_with_quorum,
        key=lambda one: (
            not is_healthy_voter(one),
            is_corrupt(one),
            not one.backups,
            one.is_leader,
        ),
    )
    values = {
        "ENDPOINT": desired.member(host.name).loopback_client_url,
        "FILE": snapshot,
        "SILENCE": str(SILENCE),
        "LONGEST": str(LONGEST),
    }
    session = await hosts.open_session(host.name, Script("keys", values))
    try:
        yield KeyStore(name=host.name, session=session, hosts=hosts)
    finally:
        await session.end()


@asynccontextmanager
async def kept_open(session: Session) -> AsyncIterator[None]:
    """Send heartbeats during this context, so that the host does not close the idle session."""

    async def send_heartbeats() -> None:
        while True:
            await asyncio.sleep(HEARTBEAT)
            session.keepalive()

    heartbeats = asyncio.create_task(send_heartbeats())
    try:
        yield
    finally:
        heartbeats.cancel()


@asynccontextmanager
async def open_source(
    selection: KeySelection, desired: Desired, hosts: Hosts
) -> AsyncIterator[OpenSource]:
    """Yield the live etcd keys together with those of the --from snapshot or revision."""
    observation = await observe_serving(desired, hosts)
    if selection.revision is not None:
        async with open_live(observation, desired, hosts) as live:
            keys = replace(live, revision=selection.revision)
            try:
                await keys.at_current_revision()
                yield OpenSource(
                    description=f"revision {keys.revision}",
                    keys=keys,
                    live=live,
                    observation=observation,
                )
            except NoRevisionError:
                raise _no_revision_error(keys.revision, observation, desired) from None
        return
    async with open_live(observation, desired, hosts, SNAPSHOT) as live:
        yield await _start_sandbox(selection, live, observation, desired)


async def _start_sandbox(
    selection: KeySelection, live: KeyStore, observation: Observation, desired: Desired
) -> OpenSource:
    if known_spelling(selection.source.strip(), desired.names) in desired.names:
        raise InvalidInputError(
            f"{selection.source} is a member, so it has the same keys as the cluster.",
            fix_option(Again(add=("--from", LATEST)), when="you want the newest backup"),
        )
    is_backup = selection.time or ID.fullmatch(selection.source.strip().lower())
    if is_backup and not members_with_backups(observation):
        other = ByHand(task="choose_source", text="name a file, or a revision such as rev:4711")
        raise RefusalError(f"{desired.cluster} has no backups.", fix_option(other))
    hosts = live.hosts
    async with kept_open(live.session):
        source = await _choose_snapshot(selection, desired, observation, hosts)
        try:
            await deliver_snapshot(source, [live.name], hosts, SNAPSHOT)
        finally:
            source.close()
        contents = await read_on_host(live.name, SNAPSHOT, hosts)
    print_progress(f"{live.name} opens the snapshot in a sandbox")
    await live.session.ask(f"start\n{contents.auth_switch}", desired.limits.whole)
    # Pin the revision: later ones lack the keys whose leases expire in the sandbox.
    keys = await replace(live, place="sandbox").at_current_revision()
    return OpenSource(
        description=source.description,
        keys=keys,
        live=live,
        observation=observation,
        is_of_other_cluster=source.other_cluster,
        earlier=backups_before(source.backup, source.store),
    )


async def _choose_snapshot(
    selection: KeySelection, desired: Desired, observation: Observation, hosts: Hosts
) -> SnapshotSource:
    typed = selection.source
    if time := selection.time:
        latest = await choose_source(LATEST, desired, observation, hosts)
        typed = next((backup.id for backup in latest.store if backup.time < time), "")
        if not typed:
            raise refuse_time(time, latest.store, latest.others).error()
        if typed == latest.backup:
            return latest
    return await choose_source(
        typed, desired, observation, hosts, no_checksum=selection.no_checksum
    )


def _no_revision_error(revision: int, observation: Observation, desired: Desired) -> RefusalError:
    newest = max(status.revision for status in observation.statuses.values())
    problem = (
        f"{desired.cluster} has compacted revision {revision}, so it no longer has these values."
    )
    if revision > newest:
        problem = f"{desired.cluster} has no revision {revision}: its newest one is {newest}."
    return RefusalError(problem, fix_option(Again(add=("--from", LATEST)), when="you have backups"))
