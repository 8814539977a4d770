"""The backups and drills that hosts report, and what is wrong with them. Pure.

The scripts for backups on a host can be newer than this program. So unknown keys are no error here.
"""

from collections.abc import Iterator, Mapping
from datetime import UTC, datetime, timedelta
from typing import Literal

from pydantic import AwareDatetime, BaseModel, ConfigDict, Field, ValidationError

from etcd_cluster.etcd.quantities import format_duration
from etcd_cluster.operations.state.fixes import Fix
from etcd_cluster.operations.state.store_causes import cause_named_in
from etcd_cluster.operations.state.units import duration_text, size_text

SHORT_ID_LENGTH = 8  # characters of an ID that people see, and that restic accepts
LATE = 2  # a backup is too old after so many intervals
DRILL_LATE = timedelta(weeks=3)  # one is due every week
FIRST_DRILL_LATE = timedelta(days=3)  # each host tries daily
CLOCK_TOLERANCE = timedelta(minutes=5)  # clocks of hosts may differ so much
UNREADABLE = "the host does not report its backups. Run '/opt/etcd/backup/bin/state' on the host: it prints the reason"


class Reported(BaseModel):
    """Frozen; unknown keys are ignored."""

    model_config = ConfigDict(frozen=True, extra="ignore", coerce_numbers_to_str=True)


class Backup(Reported):
    """One backup in the store."""

    id: str
    time: AwareDatetime
    member: str = ""
    revision: int | None = None
    size: int | None = None  # bytes
    version: str = ""  # of etcd
    cluster_id: str = ""
    sha256: str = ""
    order: AwareDatetime | None = (
        None  # its time, but later than the order of all backups before it
    )

    @property
    def rank(self) -> datetime:
        """Greater for a backup that was made later, also if a clock was wrong. Earlier releases stored no order."""
        return self.order or self.time


class BackupAttempt(Reported):
    """The last time when a host made a backup, or looked for one."""

    time: AwareDatetime
    ended: Literal["done", "skipped", "failed"]
    reason: str = ""
    newest: Backup | None = None  # in the store; other members may have made it
    awaits_restore: bool = (
        False  # the cluster is empty, and the store has the backups of a former one
    )


class Drill(Reported):
    """The last drill of a host: a backup was restored and compared."""

    id: str = ""  # of the backup; empty if the drill found none
    time: AwareDatetime
    ended: Literal["passed", "failed"]
    seconds: float | None = None
    reason: str = ""


class HostBackups(Reported):
    """What one host knows of the backups of its cluster."""

    every: int = 0  # seconds between two backups; 0: the host does not report its backups
    since: AwareDatetime | None = None  # the host has the timers since this time
    restored: bool = False  # the data of the cluster came from a restore
    backup: BackupAttempt | None = None
    drill: Drill | None = None


class BackupSummary(BaseModel):
    """What all hosts know of the backups of their cluster."""

    model_config = ConfigDict(frozen=True)

    newest: Backup | None
    age: float | None  # of the newest backup, in seconds
    drill: Drill | None  # the newest one
    drill_age: float | None  # in seconds
    warnings: tuple[str, ...]
    fixes: Mapping[str, Fix] = Field(
        default={}
    )  # by cause, for each cause that a host has named for its last backup

    def __str__(self) -> str:
        """The newest backup and the newest drill in one line."""
        backup = drill = "none yet"
        if self.newest:
            backup = f"{duration_text(self.age)} ago, {size_text(self.newest.size)}, by {self.newest.member}"
        if self.drill:
            drill = f"{self.drill.ended} {duration_text(self.drill_age)} ago"
        return f"newest backup: {backup}; newest drill: {drill}"


def parse_host_backups(printed: str) -> HostBackups | None:
    """Parses the output of bin/state. None if the host makes no backups. Never an error: no plan depends on backups."""
    if not printed:
        return None
    try:
        return HostBackups.model_validate_json(printed)
    except ValidationError:
        return HostBackups()


def summarize_backups(
    hosts: Mapping[str, HostBackups | None], clock: float
) -> BackupSummary | None:
    """The newest backup and drill, and all warnings; None if no host makes backups."""
    known = {name: host for name, host in hosts.items() if host}
    if not known:
        return None
    now = datetime.fromtimestamp(clock, UTC)
    stored = [host.backup.newest for host in known.values() if host.backup and host.backup.newest]
    newest = max(stored, key=lambda one: one.rank, default=None)
    drills = [(host.drill.time, name, host.drill) for name, host in known.items() if host.drill]
    _, at, drill = max(drills, key=lambda one: one[:2], default=(now, "", None))
    every = max(host.every for host in known.values())
    return BackupSummary(
        newest=newest,
        age=_age(newest.time, now) if newest else None,
        drill=drill,
        drill_age=_age(drill.time, now) if drill else None,
        warnings=(
            *_of_awaited_restore(known),
            *_of_age(newest, every, now),
            *_of_hosts(known, now),
            *(_of_drill(at, drill, now) if drill else _of_no_drill(known, now)),
        ),
        fixes={
            cause.name: cause.fix
            for one in _problems(known).values()
            if (cause := cause_named_in(one.reason))
        },
    )


def _of_awaited_restore(known: Mapping[str, HostBackups]) -> list[str]:
    """The reason why an empty cluster makes no backups. A report can be older than the restore."""
    attempts = [host.backup for host in known.values() if host.backup and not host.restored]
    return sorted({one.reason for one in attempts if one.awaits_restore})


def _of_age(newest: Backup | None, every: int, now: datetime) -> Iterator[str]:
    """A warning if the newest backup is too old."""
    if newest is None or not every:
        return
    if newest.time > now + CLOCK_TOLERANCE:
        yield (
            f"the newest backup has a time in the future, {newest.time:%Y-%m-%d %H:%M} UTC. "
            f"Correct the clock of {newest.member or 'the member that made it'}"
        )
    elif now - newest.time > LATE * timedelta(seconds=every):
        yield (
            f"the newest backup is {_ago(newest.time, now)} old, but one is due every "
            f"{format_duration(timedelta(seconds=every))}. The command 'backup' makes one now"
        )


def _of_hosts(known: Mapping[str, HostBackups], now: datetime) -> Iterator[str]:
    """A warning for each problem; hosts with the same one share a line."""
    if unreadable := sorted(name for name, host in known.items() if not host.every):
        yield f"{', '.join(unreadable)}: {UNREADABLE}"
    groups: dict[tuple[bool, str], dict[str, BackupAttempt]] = {}
    for name, one in _problems(known).items():
        groups.setdefault((one.ended == "failed", reason_kind(one.reason)), {})[name] = one
    for (failed, _), same in sorted(groups.items()):
        ended = "failed" if failed else "ended with a problem"
        last = max(same.values(), key=lambda one: one.time)
        yield f"{', '.join(same)}: the last backup {ended} {_ago(last.time, now)} ago: {last.reason or 'no reason'}"


def _problems(known: Mapping[str, HostBackups]) -> dict[str, BackupAttempt]:
    """A backup can be in the store although something else went wrong, such as the removal of old ones."""
    attempts = {name: host.backup for name, host in sorted(known.items()) if host.backup}
    return {
        name: one
        for name, one in attempts.items()
        if one.ended == "failed" or (one.ended == "done" and one.reason)
    }


def reason_kind(reason: str) -> str:
    """Equal for reasons with the same cause. The errors in them differ by ports, times and names of files."""
    cause = cause_named_in(reason)
    return cause.problem if cause and reason.startswith(cause.problem) else reason


def _of_drill(name: str, drill: Drill, now: datetime) -> Iterator[str]:
    """A warning if the newest drill failed or is too old; `name` is the host that did it."""
    if drill.ended == "failed":
        backup = f" of backup {drill.id[:SHORT_ID_LENGTH]}" if drill.id else ""
        yield f"{name}: the last drill{backup} failed {_ago(drill.time, now)} ago: {drill.reason or 'no reason'}"
    elif now - drill.time > DRILL_LATE:
        yield (
            f"the last drill was {_ago(drill.time, now)} ago, but one is due every week. Run 'journalctl -u "
            "etcd-drill' on the hosts: it prints the reason"
        )


def _of_no_drill(known: Mapping[str, HostBackups], now: datetime) -> Iterator[str]:
    """A warning if the hosts have had time for their first drill."""
    since = min((host.since for host in known.values() if host.since), default=now)
    if now - since > FIRST_DRILL_LATE:
        yield (
            f"no host reports a drill, although backups were configured {_ago(since, now)} ago. The command 'drill' "
            "tests the newest backup now. 'journalctl -u etcd-drill' on the hosts prints why the timer ran no drill"
        )


def _age(time: datetime, now: datetime) -> float:
    return max(0, (now - time).total_seconds())


def _ago(time: datetime, now: datetime) -> str:
    return duration_text(_age(time, now))
