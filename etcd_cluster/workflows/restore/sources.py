"""Finds and delivers the snapshot for a restore: from the backup store, a file or a member."""

import asyncio
import re
import stat
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path

from etcd_cluster.advice.actions import AGAIN, Again, ByHand, Command, OnHost
from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError, ScriptError
from etcd_cluster.advice.fixes import Fix, FixOption, fix_option
from etcd_cluster.common.names import known_spelling
from etcd_cluster.local.progress import print_progress
from etcd_cluster.plan.lost_quorum import newest_member, restore_from_damaged
from etcd_cluster.plan.refusals import from_database
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.stack import recovery_files
from etcd_cluster.stack.folders import Folders
from etcd_cluster.state.accounts import UNLOCK, is_denial
from etcd_cluster.state.backups.history import BackupHistories, split_backups
from etcd_cluster.state.backups.reports import CLOCK_TOLERANCE, SHORT_ID_LENGTH, Backup
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.subject import is_in_program
from etcd_cluster.state.unreachable import RECORD_LOGIN
from etcd_cluster.workflows.backups.program import run_program
from etcd_cluster.workflows.backups.store import members_with_backups, stored_backups
from etcd_cluster.workflows.backups.transfer import send_snapshot, snapshot_parts
from etcd_cluster.workflows.restore.request import LATEST
from etcd_cluster.workflows.restore.script_errors import with_fix
from etcd_cluster.workflows.restore.snapshot_file import (
    SizeLimit,
    SnapshotFile,
    another_source,
    open_snapshot,
)

ID = re.compile(f"{LATEST}|[0-9a-f]{{1,64}}")  # of a backup
_CORRECT_OR_CHOOSE = (
    fix_option(ByHand(task="correct", text="correct this"), AGAIN),
    another_source(when="the backup is damaged"),
)


@dataclass(frozen=True, kw_only=True)
class SnapshotSource:
    """A selected snapshot that has not been copied to the hosts yet."""

    description: str
    sha256: str
    revision: int = 0  # of the snapshot; 0 if it is not known yet
    newest: int = 0  # the highest revision of all backups in the store
    backup: str = ""  # its ID in the store
    store: tuple[Backup, ...] = ()  # the backups of the same history, most recent first
    beside: tuple[Backup, ...] = ()  # the newest backup of each other history in the store
    others: tuple[Backup, ...] = ()  # all backups of those histories, most recent first
    other_cluster: bool = False  # the backup is from neither this cluster nor a predecessor
    login: str = field(default="", repr=False)  # store credentials; empty: each host's own
    member: str = ""  # the member that has just saved it
    size: int = 0  # bytes of a backup
    file: SnapshotFile | None = None  # set if the snapshot is on this machine
    rescued: bool = False  # from a member that does not answer, or from a copy of its database

    def close(self) -> None:
        """Close the local file, if any, which frees the space of a temporary copy."""
        if self.file:
            self.file.content.close()


async def choose_source(
    typed: str,
    desired: Desired,
    observation: Observation,
    hosts: Hosts,
    *,
    no_checksum: bool = False,
) -> SnapshotSource:
    """Return the snapshot for `typed`: a member, "latest", a backup ID or a local file.

    A member first saves a new snapshot to this machine. Raise OperationError if there is none.
    """
    typed = typed.strip()
    if not typed:  # for example, from an unset shell variable
        latest = fix_option(Again(add=("--from", LATEST)), when="you want the newest backup")
        raise InvalidInputError("--from is empty.", latest)
    names = sorted({*desired.names, *observation.reached, *observation.why_unreachable})
    member = known_spelling(typed, names)
    if member in names:
        return await _from_member(member, desired, observation, hosts)
    if ID.fullmatch(typed.lower()):  # a whole ID wins over a file name: use ./NAME for the file
        return await _from_store(typed, desired, observation, hosts)
    return _from_file(_find_file(typed, desired), _size_limit(observation), no_checksum=no_checksum)


async def deliver_snapshot(
    source: SnapshotSource, names: Iterable[str], hosts: Hosts, path: str
) -> None:
    """Copy the snapshot to `path` on these members' hosts. The first error cancels all copies."""
    print_progress(f"copying to the hosts: {source.description}")
    tasks = [asyncio.create_task(_deliver_to_host(source, name, path, hosts)) for name in names]
    try:
        await asyncio.gather(*tasks)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


def _find_file(typed: str, desired: Desired) -> Path:
    try:
        path = Path(typed).expanduser()
        # is_file() hides every error, also "Permission denied".
        with suppress(FileNotFoundError, NotADirectoryError):
            if stat.S_ISREG(path.stat().st_mode):
                return path
    except (OSError, RuntimeError) as error:  # RuntimeError: ~NAME, but there is no such user
        reason = getattr(error, "strerror", error)
        raise InvalidInputError(f"{typed} cannot be read: {reason}.", another_source()) from None
    if "/" in typed or path.exists():
        raise InvalidInputError(f"{typed} is not a file on this machine.", another_source())
    raise InvalidInputError(
        f"'{typed}' is not a member, not a file on this machine, and not the ID of a backup.",
        another_source("a member or a file"),
        _list_backups_option(desired, when="you want a backup"),
    )


async def _deliver_to_host(source: SnapshotSource, name: str, path: str, hosts: Hosts) -> None:
    if source.file:
        await send_snapshot(source.file.content, source.sha256, name, hosts, path)
        return
    arguments = (source.backup, path, source.sha256, str(source.size))
    result = await run_program(name, "fetch", hosts, *arguments, login=source.login)
    if result.code:
        raise OperationError(f"{name}: {result.cause}", *_CORRECT_OR_CHOOSE)


async def _from_store(
    typed: str, desired: Desired, observation: Observation, hosts: Hosts
) -> SnapshotSource:
    names = members_with_backups(observation)
    if not names:
        raise RefusalError(
            f"{desired.cluster} has no backup store.", *_options_without_store(observation)
        )
    try:
        backups, login = await _read_store(names, desired.store_login.get_secret_value(), hosts)
    except OperationError as error:
        other_options = _options_without_store(observation, "the store cannot be repaired")
        record_login = (
            [RECORD_LOGIN] if is_in_program(desired) and not observation.has_quorum else []
        )
        raise OperationError(
            f"{error.problem}\n", *record_login, *error.fix, *other_options
        ) from None
    histories = split_backups(backups, observation, desired)
    if typed.lower() == LATEST:
        backup = _latest_backup(histories, desired, observation)
    else:
        backup = _backup_by_id(typed, backups, desired)
    history = dict.fromkeys(histories.history_of(backup))
    time = _time_text(backup.time)
    return SnapshotSource(
        description=f"backup {backup.short_id}, which {backup.member} made at {time}",
        sha256=backup.sha256,
        revision=backup.revision or 0,
        newest=max(other.revision or 0 for other in backups),
        backup=backup.id,
        store=tuple(history),
        beside=histories.newest_beside(backup),
        others=tuple(one for one in backups if one not in history),
        other_cluster=backup.cluster_id in histories.others,
        login=login,
        size=backup.size or 0,
    )


async def _read_store(names: list[str], login: str, hosts: Hosts) -> tuple[list[Backup], str]:
    """Return the backups in the backup store, and the credentials that could read them.

    Try the configured credentials (`login`) first, because `pulumi up` may be unable to update the
    hosts while the cluster is down. Then try the credentials on the first host, and return "" for
    them: the store may not accept the configured ones yet, or they may be for another store.
    """
    try:
        return await stored_backups(names, hosts, login), login
    except OperationError as error:
        if not login:
            raise
        print_progress("trying the backup store credentials that the hosts have")
        with suppress(OperationError):
            return await stored_backups(names[:1], hosts), ""
        raise error from None


def _latest_backup(
    histories: BackupHistories, desired: Desired, observation: Observation
) -> Backup:
    backups = histories.latest_candidates(has_identity=bool(observation.identities))
    if len(backups) > 1:
        raise RefusalError(
            f"the store has backups of {len(backups)} clusters with the name {desired.cluster}, "
            "and nothing shows which one has the right data.",
            *map(_choose_cluster_option, backups),
        )
    if not backups:
        raise RefusalError(
            f"the store of {desired.cluster} has no backup yet.",
            *_options_without_store(observation),
            *restore_from_damaged(observation, desired),
        )
    backup = backups[0]
    if backup.time.timestamp() > observation.clock + CLOCK_TOLERANCE.total_seconds():
        short_id = backup.short_id
        raise RefusalError(
            f"the newest backup, {short_id}, has a time in the future: {_time_text(backup.time)}. "
            "A clock was wrong, so another backup can be newer.",
            _list_backups_option(desired, f"name the right one, for example --from {short_id}"),
        )
    return backup


def _choose_cluster_option(newest: Backup) -> FixOption:
    return fix_option(
        Again(add=("--from", newest.short_id)),
        when=f"you want the data of cluster {newest.cluster_id}",
        note=f"{newest.member} made this backup at {_time_text(newest.time)}, "
        f"at revision {newest.revision}.",
    )


def _backup_by_id(typed: str, backups: list[Backup], desired: Desired) -> Backup:
    matches = [
        backup for backup in backups if backup.id.startswith(typed[:SHORT_ID_LENGTH].lower())
    ]
    as_file = fix_option(Again(add=("--from", f"./{typed}")), when="you mean the file of this name")
    fix_options = [as_file] if Path(typed).is_file() else []
    if len(matches) == 1 and fix_options and len(typed) < SHORT_ID_LENGTH:
        as_backup = fix_option(
            Again(add=("--from", matches[0].short_id)), when="you mean the backup"
        )
        raise InvalidInputError(
            f"'{typed}' is a file, and the start of a backup's ID.", as_file, as_backup
        )
    if len(matches) == 1:
        return matches[0]
    problem = "several backups whose IDs start with" if matches else "no backup"
    fix_options.append(_list_backups_option(desired))
    raise RefusalError(f"the store of {desired.cluster} has {problem} '{typed}'.", *fix_options)


async def _from_member(
    name: str, desired: Desired, observation: Observation, hosts: Hosts
) -> SnapshotSource:
    host = observation.reached.get(name)
    if not host or not (host.data or host.status):  # a running etcd keeps a deleted database open
        reason = observation.why_unreachable.get(name, "its host has no data")
        problem = f"{name} cannot save a snapshot: {reason}."
        raise RefusalError(problem, *_options_without_member(name, observation))
    folder = Folders.of(desired.stack, desired.cluster, by_name=desired.by_name).recovery
    path = folder / f"{name}-{datetime.now(UTC):%Y%m%dT%H%M%SZ}.db"
    print_progress(f"{name} saves a snapshot of its data")
    try:
        if host.has_wrong_owner and not host.status:  # the copy of its data runs as the user etcd
            print_progress(f"{name}: the user etcd must own its files for that; correcting this")
            await hosts.run(name, Script("repair_owner"))
        await recovery_files.save_snapshot(path, snapshot_parts(name, desired, observation, hosts))
    except ScriptError as error:
        if is_denial(error.stderr):
            raise _snapshot_denied(name, observation) from None
        raise with_fix(error, _options_after_failed_save(name, observation, desired)) from None
    print_progress(f"the snapshot of {name}, with all secrets of the cluster, is in {path}")
    saved = replace(_from_file(path, SizeLimit()), member=name)
    live, copy = member_source_names(name)
    if host.status:
        return replace(saved, description=live, revision=host.status.revision)
    return replace(saved, description=copy, rescued=True)


def member_source_names(name: str) -> tuple[str, str]:
    """Return how hosts record a snapshot from this member: if it answered, and if it did not."""
    return f"the data of {name}", f"a copy of the data of {name}"


def _from_file(path: Path, limit: SizeLimit, *, no_checksum: bool = False) -> SnapshotSource:
    changed_at = datetime.fromtimestamp(path.stat().st_mtime, UTC)
    file = open_snapshot(path, limit, no_checksum=no_checksum)
    kind = "a file without a checksum" if file.was_sealed else "a file"
    description = f"{path}, {kind} that was last changed at {_time_text(changed_at)}"
    return SnapshotSource(
        description=description, sha256=file.sha256, file=file, rescued=file.was_sealed
    )


def _size_limit(observation: Observation) -> SizeLimit:
    """Return the size limit for a snapshot: the least free space of any host, at most 100 GiB."""
    limits = [SizeLimit(host.disk_free, host.name) for host in observation.hosts if host.disk_size]
    return min([SizeLimit(), *limits], key=lambda limit: limit.free)


def _options_without_store(observation: Observation, when: str = "") -> Fix:
    """Return fixes that suggest restoring from somewhere other than the backup store."""
    member = newest_member(observation)
    if not member:
        return (another_source("a snapshot file", when),)
    from_member = fix_option(
        Again(add=("--from", member)), when=when, note=f"This restores the data of {member}."
    )
    return from_member, another_source("this file", "a snapshot file has better data")


def _options_without_member(name: str, observation: Observation) -> Fix:
    """Return fixes that suggest restoring from somewhere other than this member's data."""
    others = Observation(hosts=tuple(host for host in observation.hosts if host.name != name))
    *fix_options, from_file = _options_without_store(others)
    if observation.backups:
        latest = Again(add=("--from", LATEST))
        fix_options.append(fix_option(latest, when="you want the newest backup", loses_data=True))
    return (*fix_options, from_file)


def _snapshot_denied(name: str, observation: Observation) -> OperationError:
    """Return the error for 'permission denied' while saving a snapshot.

    Without quorum, etcd's permissions cannot be changed. The error then advises stopping the
    member, so that the restore copies its data files, which needs no etcd permissions.
    """
    stop = OnHost(members=(name,), command="systemctl stop etcd")
    note = "The restore then takes a copy of its data. The last writes can be missing there."
    fix_options = (
        UNLOCK if observation.has_quorum else (fix_option(stop, AGAIN, note=note, loses_data=True),)
    )
    return OperationError(
        f"{name} cannot save a snapshot: authentication is on in etcd, "
        "and the tools certificate of its host gets 'permission denied'.",
        *fix_options,
    )


def _options_after_failed_save(name: str, observation: Observation, desired: Desired) -> Fix:
    # Of the members that are down, suggest only those later by name. Otherwise two members that
    # cannot start would keep suggesting each other.
    untried = tuple(host for host in observation.hosts if host.status or host.name >= name)
    copy = fix_option(
        *from_database(name, desired.stack), when="nothing else is left", loses_data=True
    )
    return (*_options_without_member(name, Observation(hosts=untried)), copy)


def _list_backups_option(
    desired: Desired, text: str = "name one of them with --from", when: str = ""
) -> FixOption:
    listing = Command(arguments=("backups",), stack=desired.stack)
    return fix_option(listing, ByHand(task="choose_source", text=text), when=when)


def _time_text(time: datetime) -> str:
    return f"{time.astimezone(UTC):%Y-%m-%d %H:%M} UTC"
