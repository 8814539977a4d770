"""Where the snapshot of a restore comes from: the backup store, a file on this machine, or a member."""

import asyncio
import re
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path

from etcd_cluster.operations.commands.backups import program
from etcd_cluster.operations.commands.backups.store import members_with_backups, stored_backups
from etcd_cluster.operations.commands.restore.script_errors import with_fix
from etcd_cluster.operations.commands.restore.snapshot_file import (
    SizeLimit,
    SnapshotFile,
    another_source,
    open_snapshot,
)
from etcd_cluster.operations.commands.shared.transfer import RESTORED, send_snapshot, snapshot_parts
from etcd_cluster.operations.errors import (
    InvalidInputError,
    OperationError,
    RefusalError,
    ScriptError,
)
from etcd_cluster.operations.plan.lost_quorum import newest_member, restore_from_damaged
from etcd_cluster.operations.plan.refusals import from_database
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.stack import recovery_files
from etcd_cluster.operations.state.backups import CLOCK_TOLERANCE, SHORT_ID_LENGTH, Backup
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, Again, ByHand, Command, Fix, Way, way
from etcd_cluster.operations.state.names import known_spelling
from etcd_cluster.operations.state.observed import Observation

LATEST = "latest"
ID = re.compile(f"{LATEST}|[0-9a-f]{{1,64}}")  # of a backup
_CORRECT_OR_CHOOSE = (
    way(ByHand(task="correct", words="correct this"), AGAIN),
    another_source(when="the backup is damaged"),
)


@dataclass(frozen=True, kw_only=True)
class SnapshotSource:
    """A snapshot, before the hosts have it."""

    words: str
    sha256: str
    revision: int = 0  # of the snapshot; 0 if it is not known yet
    newest: int = 0  # the highest revision of all backups in the store
    backup: str = ""  # its ID in the store
    store: tuple[Backup, ...] = ()  # all backups, the one that was made last first
    login: str = field(default="", repr=False)  # to the store; empty: that of each host
    member: str = ""  # who has just saved it
    size: int = 0  # bytes of a backup
    file: SnapshotFile | None = None  # or its place on this machine
    rescued: bool = False  # from a member that does not answer, or from a copy of its database

    def close(self) -> None:
        """Frees the space of a temporary file."""
        if self.file:
            self.file.content.close()


async def choose_source(
    asked: str, desired: Desired, seen: Observation, hosts: Hosts, *, no_checksum: bool = False
) -> SnapshotSource:
    """The snapshot that --from names; OperationError if there is none."""
    asked = asked.strip()
    if not asked:  # for example, a variable of a script is not set
        raise InvalidInputError(
            "--from is empty.",
            way(Again(add=("--from", LATEST)), when="you want the newest backup"),
        )
    names = sorted(
        {*(target.name for target in desired.members), *seen.reached, *seen.why_unreachable}
    )
    if (member := known_spelling(asked, names)) in names:
        return await _from_member(member, desired, seen, hosts)
    if ID.fullmatch(asked.lower()):  # also if a file has this name: its path is ./NAME
        backups, login = await _backups(desired, seen, hosts)
        return replace(_from_store(asked.lower(), backups, desired, seen), login=login)
    return _from_file(_file(asked, desired), _room(seen), no_checksum=no_checksum)


async def deliver_snapshot(source: SnapshotSource, names: Iterable[str], hosts: Hosts) -> None:
    """Puts the snapshot on all these hosts. After the first error, the other hosts stop too."""
    print_progress(f"copying to the hosts: {source.words}")
    work = [
        asyncio.create_task(
            _fetch(source, name, hosts)
            if source.file is None
            else send_snapshot(source.file.content, source.sha256, name, hosts)
        )
        for name in names
    ]
    try:
        await asyncio.gather(*work)
    finally:
        for one in work:
            one.cancel()
        await asyncio.gather(*work, return_exceptions=True)


def _file(asked: str, desired: Desired) -> Path:
    """The file of that name on this machine; InvalidInputError if there is none."""
    try:
        path = Path(asked).expanduser()
        if path.is_file():
            return path
    except (OSError, RuntimeError) as error:  # RuntimeError: ~NAME, but there is no such user
        raise InvalidInputError(
            f"{asked} cannot be read: {getattr(error, 'strerror', error)}.", another_source()
        ) from None
    if "/" in asked or path.exists():
        raise InvalidInputError(f"{asked} is not a file on this machine.", another_source())
    raise InvalidInputError(
        f"'{asked}' is not a member, not a file on this machine, and not the ID of a backup.",
        another_source("a member or a file"),
        _list_backups(desired, when="you want a backup"),
    )


async def _fetch(source: SnapshotSource, name: str, hosts: Hosts) -> None:
    arguments = (source.backup, RESTORED, source.sha256, str(source.size))
    done = await program.run_program(name, "fetch", hosts, *arguments, login=source.login)
    if done.code:
        raise OperationError(f"{name}: {done.cause}", *_CORRECT_OR_CHOOSE)


async def _backups(desired: Desired, seen: Observation, hosts: Hosts) -> tuple[list[Backup], str]:
    """The backups in the store, and the login that has read them."""
    names = members_with_backups(seen)
    if not names:
        raise RefusalError(f"{desired.cluster} has no backup store.", *_without_store(seen))
    try:
        return await _read_store(names, desired.store_login.get_secret_value(), hosts)
    except OperationError as error:
        raise OperationError(
            f"{error.problem}\n", *error.fix, *_without_store(seen, "the store cannot be repaired")
        ) from None


async def _read_store(names: list[str], login: str, hosts: Hosts) -> tuple[list[Backup], str]:
    """Uses the configured login: while a cluster is down, `pulumi up` may not get a new one to the hosts.

    The configuration can also be ahead of the store, or name another store than the hosts use.
    """
    try:
        return await stored_backups(names, hosts, login), login
    except OperationError as error:
        if not login:
            raise
        print_progress("trying the login to the backup store that the hosts have")
        with suppress(OperationError):
            return await stored_backups(names[:1], hosts), ""
        raise error from None


def _from_store(
    asked: str, known: list[Backup], desired: Desired, seen: Observation
) -> SnapshotSource:
    if asked == LATEST and not known:
        last = restore_from_damaged(seen, desired)
        raise RefusalError(
            f"the store of {desired.cluster} has no backup yet.", *_without_store(seen), *last
        )
    wanted = (
        known[:1]
        if asked == LATEST
        else [one for one in known if one.id.startswith(asked[:SHORT_ID_LENGTH])]
    )
    if len(wanted) != 1:
        problem = "several backups whose IDs begin with" if wanted else "no backup"
        file = way(Again(add=("--from", f"./{asked}")), when="you mean the file of this name")
        fix = (*([file] if Path(asked).is_file() else []), _list_backups(desired))
        raise RefusalError(f"the store of {desired.cluster} has {problem} '{asked}'.", *fix)
    [backup] = wanted
    if asked == LATEST and backup.time.timestamp() > seen.clock + CLOCK_TOLERANCE.total_seconds():
        raise RefusalError(
            f"the newest backup, {backup.id[:SHORT_ID_LENGTH]}, has a time in the future: {_shown(backup.time)}. A clock was "
            "wrong, so another backup can be newer.",
            _list_backups(
                desired, f"name the right one, for example --from {backup.id[:SHORT_ID_LENGTH]}"
            ),
        )
    words = (
        f"backup {backup.id[:SHORT_ID_LENGTH]}, which {backup.member} made at {_shown(backup.time)}"
    )
    return SnapshotSource(
        words=words,
        sha256=backup.sha256,
        revision=backup.revision or 0,
        newest=max(one.revision or 0 for one in known),
        backup=backup.id,
        store=tuple(known),
        size=backup.size or 0,
    )


async def _from_member(
    name: str, desired: Desired, seen: Observation, hosts: Hosts
) -> SnapshotSource:
    if not (host := seen.reached.get(name)) or not host.data:
        why = seen.why_unreachable.get(name, "its host has no data")
        raise RefusalError(f"{name} cannot save a snapshot: {why}.", *_besides(name, seen))
    path = (
        recovery_files.recovery_folder(desired.stack)
        / f"{name}-{datetime.now(UTC):%Y%m%dT%H%M%SZ}.db"
    )
    print_progress(f"{name} saves a snapshot of its data")
    try:
        if host.has_wrong_owner and not host.status:  # the copy of its data runs as the user etcd
            await hosts.run(name, Script("repair_owner"))
        await recovery_files.save_snapshot(path, snapshot_parts(name, desired, seen, hosts))
    except ScriptError as error:
        # Only later ones of the members that do not answer: two that cannot start would name each other for ever.
        untried = Observation(
            hosts=tuple(one for one in seen.hosts if one.status or one.name >= name)
        )
        copy = way(
            *from_database(name, desired.stack), when="nothing else is left", loses_data=True
        )
        raise with_fix(error, (*_besides(name, untried), copy)) from None
    print_progress(f"the snapshot of {name}, with all secrets of the cluster, is in {path}")
    saved = replace(_from_file(path, SizeLimit()), member=name)
    if host.status:
        return replace(saved, words=f"the data of {name}", revision=host.status.revision)
    return replace(saved, words=f"a copy of the data of {name}", rescued=True)


def _from_file(path: Path, room: SizeLimit, *, no_checksum: bool = False) -> SnapshotSource:
    """The snapshot in this file; OperationError if it has none."""
    changed = datetime.fromtimestamp(path.stat().st_mtime, UTC)
    file = open_snapshot(path, room, no_checksum=no_checksum)
    kind = "a file without a checksum" if file.was_sealed else "a file"
    words = f"{path}, {kind} that was last changed at {_shown(changed)}"
    return SnapshotSource(words=words, sha256=file.sha256, file=file, rescued=file.was_sealed)


def _room(seen: Observation) -> SizeLimit:
    """Every host needs the whole snapshot."""
    rooms = [SizeLimit(host.disk_free, host.name) for host in seen.hosts if host.disk_size]
    return min([SizeLimit(), *rooms], key=lambda room: room.free)


def _without_store(seen: Observation, when: str = "") -> Fix:
    """The sources that need no store."""
    member = newest_member(seen)
    if not member:
        return (another_source("a snapshot file", when),)
    from_member = way(
        Again(add=("--from", member)), when=when, note=f"This restores the data of {member}."
    )
    return from_member, another_source("this file", "a snapshot file has better data")


def _besides(name: str, seen: Observation) -> Fix:
    """The sources other than this member."""
    others = Observation(hosts=tuple(host for host in seen.hosts if host.name != name))
    backup = way(Again(add=("--from", LATEST)), when="you want the newest backup", loses_data=True)
    *member, file = _without_store(others)
    return (*member, *([backup] if seen.backups else []), file)


def _list_backups(
    desired: Desired, words: str = "name one of them with --from", when: str = ""
) -> Way:
    listing = Command(arguments=("backups",), stack=desired.stack)
    return way(listing, ByHand(task="choose_source", words=words), when=when)


def _shown(time: datetime) -> str:
    return f"{time.astimezone(UTC):%Y-%m-%d %H:%M} UTC"
