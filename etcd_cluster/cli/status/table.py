"""Renders the table of `status` and the notes below it."""

from collections.abc import Iterator, Sequence
from datetime import datetime

from etcd_cluster.advice.health_issue import with_evidence
from etcd_cluster.common.names import group_by_text
from etcd_cluster.common.text_layout import wrap_line, wrap_text
from etcd_cluster.common.units import duration_text, size_text
from etcd_cluster.local.tables import draw_table, table_width
from etcd_cluster.plan.findings.refusals import is_reported
from etcd_cluster.plan.preview.plan_text import NO_STEPS
from etcd_cluster.plan.preview.preview import Preview
from etcd_cluster.workflows.status.accounts import authentication_notes
from etcd_cluster.workflows.status.edits import WaitingEdits
from etcd_cluster.workflows.status.model import HEALTHY, ClusterStatus, MemberStatus

COLUMNS = (
    "member",
    "host",
    "unit",
    "health",
    "etcd",
    "up",
    "term",
    "lag",
    "db / quota",
    "file set",
    "certificates until",
)
WIDTH = 100
STEP_MARGIN = " " * 8  # before the continuation of a long step
ONLY_WIDE = ("unit", "term", "lag", "file set")
SPARE = ("up", "certificates until", "db / quota", "etcd", "host")  # dropped in this order
OUTDATED = "the release, settings or certificates are outdated"


def status_table(status: ClusterStatus, width: int = WIDTH) -> str:
    """Return the cluster summary, a row per member, and then all issues and the plan.

    Columns are dropped as needed to fit into `width`.
    """
    columns = [column for column in COLUMNS if column not in ONLY_WIDE]
    for spare in SPARE:
        if table_width(columns, _rows(status, columns)) > width:
            columns.remove(spare)
    outdated = group_by_text((one.name, OUTDATED) for one in status.members if one.outdated)
    steps = status.preview.plan.lines if status.preview.plan else []  # indented, but no commands
    notes = [
        wrap_line(note, later=STEP_MARGIN, width=width) if note in steps else wrap_text(note, width)
        for note in (*outdated, *status_notes(status))
    ]
    title = wrap_text(_title(status), width)
    return draw_table(title, columns, _rows(status, columns), notes, width)


def wide_table(status: ClusterStatus) -> str:
    """Return the status table with all columns and without wrapping any line."""
    rows = _rows(status, COLUMNS)
    width = table_width(COLUMNS, rows)
    return draw_table(_title(status), COLUMNS, rows, status_notes(status), width)


def _title(status: ClusterStatus) -> str:
    return f"{status.cluster}: {status.state}"


def _rows(status: ClusterStatus, columns: Sequence[str]) -> list[list[str]]:
    positions = [COLUMNS.index(column) for column in columns]
    rows = map(member_row, status.members)
    return [[row[position] for position in positions] for row in rows]


def member_row(member: MemberStatus) -> tuple[str, ...]:
    """Return the table cells of a member, one for each of COLUMNS."""
    leader = " (leader)" if member.leader else ""
    outdated = " (outdated)" if member.outdated else ""
    expiries = member.certificates.values()
    return (
        f"{member.name}{leader}",
        member.host,
        member.unit or "?",
        _health_cell(member),
        member.version or "-",
        duration_text(member.uptime),
        _number_cell(member.term),
        _number_cell(member.lag),
        f"{size_text(member.db_size)} / {size_text(member.quota)}",
        f"{member.file_set[:8] or '-'}{outdated}",
        _date_text(min(expiries)) if expiries else "-",
    )


def status_notes(status: ClusterStatus) -> list[str]:
    """Return the lines below the status table: issues, clients, backups, plan and edits."""
    return [
        *_health_notes(status),
        *_lock_notes(status.members),
        *_finding_notes(status),
        *_client_notes(status),
        *_rotation_notes(status),
        *_backup_notes(status),
        *_plan_and_edit_notes(status),
    ]


def _health_notes(status: ClusterStatus) -> list[str]:
    in_refusal = {(issue.member, issue.message) for issue in status.preview.issues}
    findings = [
        (member.name, with_evidence(member.health, member.evidence))
        for member in status.members
        if not member.is_healthy and (member.name, member.health) not in in_refusal
    ]
    for member in status.members:
        alarms = [alarm for alarm in member.alarms if alarm not in member.alarms_in_health]
        findings += [(member.name, f"alarm {alarm}") for alarm in alarms]
    return group_by_text(findings)


def _finding_notes(status: ClusterStatus) -> Iterator[str]:
    preview = status.preview
    for finding in status.findings:
        if not (preview.refusal and is_reported(finding, preview.issues, preview.fix)):
            yield f"warning: {finding}"


def _lock_notes(members: Sequence[MemberStatus]) -> Iterator[str]:
    for run in sorted({member.held for member in members} - {""}):
        names = ", ".join(member.name for member in members if member.held == run)
        yield f"{names}: locked by {run}"


def _client_notes(status: ClusterStatus) -> Iterator[str]:
    if status.authentication:
        yield from authentication_notes(status.authentication)
    yield from map(str, status.client_parts)
    if status.clients:
        expiries = [f"{name} {_date_text(end)}" for name, end in sorted(status.clients.items())]
        yield f"client certificates until: {', '.join(expiries)}. Their copies can be older"


def _rotation_notes(status: ClusterStatus) -> Iterator[str]:
    if not status.renewal:
        return
    expiries: dict[str, datetime] = {}
    for member in status.members:
        expiries.update(member.certificates)
    note = f"the CAs are being rotated: {status.renewal}"
    for name, end in sorted(expiries.items()):
        if "-ca" in name:
            note += f", {name} until {_date_text(end)}"
    yield note


def _backup_notes(status: ClusterStatus) -> Iterator[str]:
    if status.backups:
        yield str(status.backups)


def _plan_and_edit_notes(status: ClusterStatus) -> Iterator[str]:
    edits = WaitingEdits(
        keys=status.edits, errors=status.configuration_errors, not_checked=status.edits_not_checked
    ).lines
    if edits and status.preview.plan == NO_STEPS:
        yield from status.preview.advice.splitlines()
    else:
        yield from _plan_notes(status.preview)
    yield from edits


def _plan_notes(preview: Preview) -> Iterator[str]:
    if preview.refusal:
        yield f"refused: {preview.refusal}"
    elif preview.plan:
        yield from preview.plan.lines
        yield from preview.advice.splitlines()
    else:
        yield f"no plan, because {preview.blind_problem}: {preview.blind}"
        if preview.advice:
            yield preview.advice


def _health_cell(member: MemberStatus) -> str:
    if member.is_healthy:
        return HEALTHY if member.wanted else "leaves"
    if member.wanted and not member.unit and member.vote != "down":  # its host was not read
        return "serving" if member.vote == "votes" else "UNKNOWN"
    return "learner" if member.learner else "UNHEALTHY"


def _number_cell(value: int | None) -> str:
    return "-" if value is None else str(value)


def _date_text(time: datetime) -> str:
    return time.date().isoformat()
