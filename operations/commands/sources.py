"""Where the snapshot of a restore comes from: the backup store, a file on this machine, or a member."""

import asyncio
import hashlib
import re
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path

from etcd_cluster.operations.commands import backup_program
from etcd_cluster.operations.commands.backups import installed, stored
from etcd_cluster.operations.commands.transfer import RESTORED, send, snapshot
from etcd_cluster.operations.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.operations.progress import say
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.stack import recovery_files
from etcd_cluster.operations.state.backups import AHEAD, SHORT, Backup
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.names import spelled
from etcd_cluster.operations.state.observed import Observation

LATEST = "latest"
PAGE, CHECKSUM = 512, 32  # bytes: a snapshot has whole pages, and then its SHA-256
NO_SNAPSHOT = (
    "{} is no complete snapshot: its checksum is wrong or missing. Name a file that 'etcdctl snapshot save' has "
    "written. A copy of member/snap/db has no checksum"
)
ID = re.compile(f"{LATEST}|[0-9a-f]{{1,64}}")  # of a backup


@dataclass(frozen=True, kw_only=True)
class Source:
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
    file: Path | None = None  # or its place on this machine
    rescued: bool = False  # from a member that does not answer


async def choose(asked: str, desired: Desired, seen: Observation, hosts: Hosts) -> Source:
    """The snapshot that --from names; OperationError if there is none."""
    asked = asked.strip()
    if not asked:  # for example, a variable of a script is not set
        raise InvalidInputError("--from is empty. Write --from latest for the newest backup")
    names = [target.name for target in desired.members]
    if (member := spelled(asked, names)) in names:
        return await _from_member(member, desired, seen, hosts)
    if ID.fullmatch(asked.lower()):  # also if a file has this name: its path is ./NAME
        backups, login = await _backups(desired, seen, hosts)
        return replace(_from_store(asked.lower(), backups, desired, seen.clock), login=login)
    return _from_file(_file(asked))


async def deliver(source: Source, names: Iterable[str], hosts: Hosts) -> None:
    """Puts the snapshot on all these hosts. After the first error, the other hosts stop too."""
    say(f"copying to the hosts: {source.words}")
    work = [
        asyncio.create_task(
            _fetch(source, name, hosts) if source.file is None else send(source.file, source.sha256, name, hosts)
        )
        for name in names
    ]
    try:
        await asyncio.gather(*work)
    finally:
        for one in work:
            one.cancel()
        await asyncio.gather(*work, return_exceptions=True)


def _file(asked: str) -> Path:
    """The file of that name on this machine; InvalidInputError if there is none."""
    try:
        path = Path(asked).expanduser()
        if path.is_file():
            return path
    except (OSError, RuntimeError) as error:  # RuntimeError: ~NAME, but there is no such user
        raise InvalidInputError(f"{asked} cannot be read: {getattr(error, 'strerror', error)}") from None
    if "/" in asked or path.exists():
        raise InvalidInputError(f"{asked} is not a file on this machine")
    raise InvalidInputError(
        f"'{asked}' is not a member, not a file on this machine, and not the ID of a backup. The command 'backups' "
        "lists all backups"
    )


async def _fetch(source: Source, name: str, hosts: Hosts) -> None:
    arguments = (source.backup, RESTORED, source.sha256, str(source.size))
    done = await backup_program.run(name, "fetch", hosts, *arguments, login=source.login)
    if done.code:
        raise OperationError(f"{name}: {done.cause}")


async def _backups(desired: Desired, seen: Observation, hosts: Hosts) -> tuple[list[Backup], str]:
    """The backups in the store, and the login that has read them."""
    others = [host.name for host in seen.hosts if host.data]
    member = f", or a member that has data: {', '.join(others)}" if others else ""
    names = installed(seen)
    if not names:
        raise RefusalError(f"{desired.cluster} has no backup store. Name a snapshot file with --from{member}")
    try:
        return await _read_store(names, desired.store_login.get_secret_value(), hosts)
    except OperationError as error:
        raise OperationError(f"{error}\nWithout the store, name a snapshot file with --from{member}") from None


async def _read_store(names: list[str], login: str, hosts: Hosts) -> tuple[list[Backup], str]:
    """Uses the configured login: while a cluster is down, `pulumi up` may not get a new one to the hosts.

    The configuration can also be ahead of the store, or name another store than the hosts use.
    """
    try:
        return await stored(names, hosts, login), login
    except OperationError as error:
        if not login:
            raise
        say("trying the login to the backup store that the hosts have")
        with suppress(OperationError):
            return await stored(names[:1], hosts), ""
        raise error from None


def _from_store(asked: str, known: list[Backup], desired: Desired, now: float) -> Source:
    if asked == LATEST and not known:
        raise RefusalError(f"the store of {desired.cluster} has no backup yet. Name a file or a member with --from")
    wanted = known[:1] if asked == LATEST else [one for one in known if one.id.startswith(asked[:SHORT])]
    if len(wanted) != 1:
        problem = "several backups whose IDs begin with" if wanted else "no backup"
        file = f". For the file of this name, write ./{asked}" if Path(asked).is_file() else ""
        raise RefusalError(
            f"the store of {desired.cluster} has {problem} '{asked}'. The command 'backups' lists all of them{file}"
        )
    [backup] = wanted
    if asked == LATEST and backup.time.timestamp() > now + AHEAD.total_seconds():
        raise RefusalError(
            f"the newest backup, {backup.id[:SHORT]}, has a time in the future: {_shown(backup.time)}. A clock was "
            "wrong, so another backup can be newer. The command 'backups' lists all of them. Name the right one, for "
            f"example --from {backup.id[:SHORT]}"
        )
    words = f"backup {backup.id[:SHORT]}, which {backup.member} made at {_shown(backup.time)}"
    return Source(
        words=words,
        sha256=backup.sha256,
        revision=backup.revision or 0,
        newest=max(one.revision or 0 for one in known),
        backup=backup.id,
        store=tuple(known),
        size=backup.size or 0,
    )


async def _from_member(name: str, desired: Desired, seen: Observation, hosts: Hosts) -> Source:
    if not (host := seen.reached.get(name)) or not host.data:
        why = seen.why_unreachable.get(name, "its host has no data")
        raise RefusalError(f"{name} cannot save a snapshot: {why}. Name another member or a backup with --from")
    path = recovery_files.folder(desired.stack) / f"{name}-{datetime.now(UTC):%Y%m%dT%H%M%SZ}.db"
    say(f"{name} saves a snapshot of its data")
    await recovery_files.save(path, snapshot(name, desired, seen, hosts))
    say(f"the snapshot of {name}, with all secrets of the cluster, is in {path}")
    if host.status:
        return replace(_from_file(path, f"the data of {name}"), revision=host.status.revision, member=name)
    return replace(_from_file(path, f"a copy of the data of {name}"), rescued=True, member=name)


def _from_file(path: Path, words: str = "") -> Source:
    """The snapshot in this file; InvalidInputError if it is damaged."""
    try:
        sha256 = _checked(path)
        changed = datetime.fromtimestamp(path.stat().st_mtime, UTC)
    except OSError as error:
        raise InvalidInputError(f"{path} cannot be read: {error.strerror}") from None
    return Source(words=words or f"{path}, a file that was last changed at {_shown(changed)}", sha256=sha256, file=path)


def _checked(path: Path) -> str:
    """The SHA-256 of the file."""
    length, digest = path.stat().st_size, hashlib.sha256()
    with path.open("rb") as file:
        while part := file.read(max(0, min(1 << 20, length - CHECKSUM - file.tell()))):
            digest.update(part)
        before, end = digest.digest(), file.read()
    if length % PAGE != CHECKSUM or before != end:
        raise InvalidInputError(NO_SNAPSHOT.format(path))
    digest.update(end)
    return digest.hexdigest()


def _shown(time: datetime) -> str:
    return f"{time.astimezone(UTC):%Y-%m-%d %H:%M} UTC"
