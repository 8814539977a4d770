"""The backups and drills that hosts report, and the warnings about them. Pure.

Unknown keys are ignored, because the backup scripts on a host can be newer than this program.
"""

from collections.abc import Iterator, Mapping
from datetime import UTC, datetime, timedelta
from operator import not_
from typing import Literal

from pydantic import AwareDatetime, BaseModel, ConfigDict, Field, TypeAdapter, ValidationError

from etcd_cluster.advice.fixes import Fix
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.common.names import group_by_text
from etcd_cluster.common.quantities import format_duration
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.common.units import duration_text, size_text
from etcd_cluster.state.backups.store_causes import cause_named_in
from etcd_cluster.state.inspection import HostSetup

SHORT_ID_LENGTH = 8  # characters of an ID that people see, and that restic accepts
MAX_INTERVALS = 2  # a backup is too old after so many intervals
DRILL_LATE = timedelta(weeks=3)  # one is due every week
FIRST_DRILL_LATE = timedelta(days=3)  # each host tries daily
CLOCK_TOLERANCE = timedelta(minutes=5)  # clocks of hosts may differ so much
OTHER_ENDED = timedelta(days=1)  # minimum time without a backup until a cluster counts as stopped
READ_ONLY = (
    "backup.read_only is set, so this cluster makes no backups. "
    "If it needs them, set a backup.store that no other cluster uses, remove backup.read_only, "
    "and run {up}"
)
UNREADABLE = with_commands(
    "the host does not report its backups. To see the reason, run as root on the host",
    "/opt/etcd/backup/bin/state",
)


class HostReport(BaseModel):
    """Data that a script on a host has written. Frozen; unknown keys are ignored."""

    model_config = ConfigDict(frozen=True, extra="ignore", coerce_numbers_to_str=True)


class Backup(HostReport):
    """One backup in the store."""

    id: str
    time: AwareDatetime
    member: str = ""
    revision: int | None = None
    size: int | None = None  # bytes
    version: str = ""  # of etcd
    cluster_id: str = ""
    sha256: str = ""
    # The time, adjusted to be later than every earlier backup. Earlier releases stored none.
    order: AwareDatetime | None = None

    @property
    def short_id(self) -> str:
        """The abbreviated ID that users see and type."""
        return self.id[:SHORT_ID_LENGTH]

    @property
    def rank(self) -> datetime:
        """A sort key in order of creation, which is correct even if a clock was wrong."""
        return self.order or self.time


BACKUP_LIST: TypeAdapter[list[Backup]] = TypeAdapter(list[Backup])  # the output of bin/list


class BackupAttempt(HostReport):
    """A host's last attempt to make a backup, or to check whether one is due."""

    time: AwareDatetime
    ended: Literal["done", "skipped", "failed"]
    reason: str = ""
    newest: Backup | None = None  # in the store; other members may have made it
    # The cluster is empty, and the store has backups of a previous one.
    awaits_restore: bool = False

    @property
    def has_problem(self) -> bool:
        """Whether the backup failed, or a later step did, such as the removal of old backups."""
        return self.ended == "failed" or (self.ended == "done" and self.reason != "")


class Drill(HostReport):
    """The last drill of a host: a backup was restored and compared."""

    id: str = ""  # of the backup; empty if the drill found none
    time: AwareDatetime
    ended: Literal["passed", "failed"]
    seconds: float | None = None
    reason: str = ""


class HostBackups(HostReport):
    """What one host knows of the backups of its cluster."""

    every: int = 0  # seconds between two backups; 0: the host does not report its backups
    since: AwareDatetime | None = None  # the host has the timers since this time
    restored: bool = False  # the data of the cluster came from a restore
    read_only: bool = False  # the host writes nothing into the store
    setup: HostSetup | None = Field(default=None, exclude=True)  # it depends on a password
    other: Backup | None = None  # the newest backup of another cluster with the same name
    backup: BackupAttempt | None = None
    drill: Drill | None = None

    @property
    def awaits_restore(self) -> bool:
        """Whether the cluster is still empty while the store has an earlier cluster's backups."""
        return self.backup is not None and self.backup.awaits_restore and not self.restored


class BackupSummary(BaseModel):
    """What all hosts know of the backups of their cluster."""

    model_config = ConfigDict(frozen=True)

    newest: Backup | None
    age: float | None  # of the newest backup, in seconds
    drill: Drill | None  # the newest one
    drill_age: float | None  # in seconds
    warnings: tuple[str, ...]
    # The fix for each cause that a host reported for its last backup.
    fixes: Mapping[str, Fix] = Field(default={})
    doubt: str = Field(default="", exclude_if=not_)  # why the store has not confirmed `newest`

    def __str__(self) -> str:
        """Return the newest backup and the newest drill in one line."""
        backup = drill = "none yet"
        if self.newest:
            size = size_text(self.newest.size)
            backup = f"{duration_text(self.age)} ago, {size}, by {self.newest.member}"
        if self.drill:
            drill = f"{self.drill.ended} {duration_text(self.drill_age)} ago"
        return f"newest backup: {self.doubt or backup}; newest drill: {drill}"


Reports = Mapping[str, HostBackups]  # by member


def parse_host_backups(printed: str) -> HostBackups | None:
    """Parse a host's JSON backup report. Return None if empty, and a blank report if invalid."""
    if not printed:
        return None
    try:
        return HostBackups.model_validate_json(printed)
    except ValidationError:  # never an error: no plan depends on backups
        return HostBackups()


def summarize_backups(
    hosts: Mapping[str, HostBackups | None], clock: float
) -> BackupSummary | None:
    """Summarize the newest backup, drill and warnings. Return None if no host makes backups."""
    reports = {name: report for name, report in hosts.items() if report}
    if not reports:
        return None
    now = datetime.fromtimestamp(clock, UTC)
    backup = _newest_backup(reports)
    drill_host, drill = _newest_drill(reports)
    age = _age(backup.time, now) if backup else None
    drill_age = _age(drill.time, now) if drill else None
    warnings = [
        *_awaited_restore_warnings(reports),
        *_shared_store_warnings(reports, now),
        *_age_warnings(backup, reports, now),
        *_unreadable_warnings(reports),
        *_problem_warnings(reports, now),
    ]
    if all(report.read_only for report in reports.values()):
        # No timer runs, so other warnings would never clear.
        warnings = [READ_ONLY.format(up=quoted_pulumi("up"))]
    elif drill:
        warnings += _drill_warnings(drill_host, drill, now)
    else:
        warnings += _no_drill_warnings(reports, now)
    return BackupSummary(
        newest=backup,
        age=age,
        drill=drill,
        drill_age=drill_age,
        warnings=tuple(warnings),
        fixes=_fixes_by_cause(reports),
    )


def reason_kind(reason: str) -> str:
    """Return the known problem that a backup error starts with, or else the whole error."""
    cause = cause_named_in(reason)
    if cause and reason.startswith(cause.problem):
        return cause.problem
    return reason


def lines_by_cause(problems: Mapping[str, str]) -> list[str]:
    """Group the members' backup errors by cause, into lines such as "m1, m2: error"."""
    texts = {reason_kind(text): text for text in problems.values()}
    return group_by_text((name, texts[reason_kind(text)]) for name, text in problems.items())


def _newest_backup(reports: Reports) -> Backup | None:
    attempts = [report.backup for report in reports.values() if report.backup]
    backups = [attempt.newest for attempt in attempts if attempt.newest]
    return max(backups, key=lambda backup: backup.rank, default=None)


def _newest_drill(reports: Reports) -> tuple[str, Drill | None]:
    """Return the member that ran the newest restore test and its result, or ("", None)."""
    drills = {name: report.drill for name, report in reports.items() if report.drill}
    if not drills:
        return "", None
    member = max(drills, key=lambda name: (drills[name].time, name))
    return member, drills[member]


def _attempts_with_problems(reports: Reports) -> dict[str, BackupAttempt]:
    return {
        name: report.backup
        for name, report in sorted(reports.items())
        if report.backup and report.backup.has_problem
    }


def _fixes_by_cause(reports: Reports) -> dict[str, Fix]:
    fixes = {}
    for attempt in _attempts_with_problems(reports).values():
        if cause := cause_named_in(attempt.reason):
            fixes[cause.name] = cause.fix
    return fixes


def _awaited_restore_warnings(reports: Reports) -> list[str]:
    """Return the reasons why an empty cluster makes no backups."""
    reasons = set()
    for report in reports.values():
        if report.backup and report.awaits_restore:
            reasons.add(report.backup.reason)
    return sorted(reasons)


def _shared_store_warnings(reports: Reports, now: datetime) -> Iterator[str]:
    """Yield a warning if another cluster recently made a backup under the same name."""
    others = [report.other for report in reports.values() if report.other]
    other = max(others, key=lambda backup: backup.rank, default=None)
    interval = timedelta(seconds=max(report.every for report in reports.values()))
    ended = max(OTHER_ENDED, MAX_INTERVALS * interval)
    if other and now - other.time < ended:
        yield (
            f"the store is shared: another cluster with this name, {other.cluster_id}, "
            f"made a backup {_age_text(other.time, now)} ago. If both clusters run, "
            "set backup.read_only or another backup.store in the stack that came later, "
            f"and run {quoted_pulumi('up', stack='ITS_STACK')}. "
            f"This warning ends {format_duration(ended)} "
            "after the last backup of the other cluster"
        )


def _age_warnings(newest: Backup | None, reports: Reports, now: datetime) -> Iterator[str]:
    """Yield a warning if the newest backup is too old or dated in the future."""
    interval = timedelta(seconds=max(report.every for report in reports.values()))
    if newest is None or not interval:
        return
    if newest.time > now + CLOCK_TOLERANCE:
        yield (
            f"the newest backup has a time in the future, {newest.time:%Y-%m-%d %H:%M} UTC. "
            f"Correct the clock of {newest.member or 'the member that made it'}"
        )
    elif now - newest.time > MAX_INTERVALS * interval:
        yield (
            f"the newest backup is {_age_text(newest.time, now)} old, "
            f"but one is due every {format_duration(interval)}. "
            "The command 'backup' makes one now"
        )


def _unreadable_warnings(reports: Reports) -> Iterator[str]:
    names = sorted(name for name, report in reports.items() if not report.every)
    if names:
        yield f"{', '.join(names)}: {UNREADABLE}"


def _problem_warnings(reports: Reports, now: datetime) -> Iterator[str]:
    """Yield one warning per backup problem, grouping hosts with the same one."""
    groups: dict[tuple[bool, str], dict[str, BackupAttempt]] = {}
    for name, attempt in _attempts_with_problems(reports).items():
        has_failed = attempt.ended == "failed"
        groups.setdefault((has_failed, reason_kind(attempt.reason)), {})[name] = attempt
    for (has_failed, _), attempts in sorted(groups.items()):
        ended = "failed" if has_failed else "ended with a problem"
        last = max(attempts.values(), key=lambda attempt: attempt.time)
        yield (
            f"{', '.join(attempts)}: the last backup {ended} {_age_text(last.time, now)} ago: "
            f"{last.reason or 'no reason'}"
        )


def _drill_warnings(name: str, drill: Drill, now: datetime) -> Iterator[str]:
    """Yield a warning if the newest drill, which `name` ran, failed or is too old."""
    age = _age_text(drill.time, now)
    if drill.ended == "failed":
        backup = f" of backup {drill.id[:SHORT_ID_LENGTH]}" if drill.id else ""
        yield f"{name}: the last drill{backup} failed {age} ago: {drill.reason or 'no reason'}"
    elif now - drill.time > DRILL_LATE:
        yield with_commands(
            f"the last drill was {age} ago, but one is due every week. "
            "To see the reason, run on the hosts",
            "journalctl -u etcd-drill",
        )


def _no_drill_warnings(reports: Reports, now: datetime) -> Iterator[str]:
    """Yield a warning if backups were configured so long ago that a restore test is overdue."""
    since = min((report.since for report in reports.values() if report.since), default=now)
    if now - since > FIRST_DRILL_LATE:
        yield with_commands(
            "no host reports a drill, "
            f"although backups were configured {_age_text(since, now)} ago. "
            "The command 'drill' tests the newest backup now. "
            "To see why the timer ran no drill, run on the hosts",
            "journalctl -u etcd-drill",
        )


def _age(time: datetime, now: datetime) -> float:
    return max(0, (now - time).total_seconds())


def _age_text(time: datetime, now: datetime) -> str:
    return duration_text(_age(time, now))
