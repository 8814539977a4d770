"""The table of `status`."""

import io
from collections.abc import Iterable, Sequence

from rich.box import SIMPLE
from rich.console import Console
from rich.table import Table

from etcd_cluster.operations.commands.status.model import ClusterStatus, MemberStatus
from etcd_cluster.operations.state.accounts import describe_denial
from etcd_cluster.operations.state.names import group_by_text
from etcd_cluster.operations.state.units import duration_text, size_text

WIDTH = 180  # columns, if the output is not a terminal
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
    "revision",
    "certificates until",
)


def status_table(status: ClusterStatus, width: int | None = None) -> str:
    """The state of the cluster, a row for each member, and below them all issues and the plan."""
    title = f"{status.cluster}: {status.state}"
    return draw_table(
        title,
        COLUMNS,
        [member_row(member) for member in status.members],
        status_notes(status),
        width,
    )


def draw_table(
    title: str,
    columns: Sequence[str],
    rows: Sequence[Sequence[str]],
    notes: Iterable[str] = (),
    width: int | None = None,
) -> str:
    """A title, a table, and lines below it."""
    grid = Table(*columns, box=SIMPLE, pad_edge=False)
    for row in rows:
        grid.add_row(*row)
    output = io.StringIO()
    console = Console(file=output, width=width or WIDTH, highlight=False, markup=False, emoji=False)
    console.print(title, soft_wrap=True)
    if rows:
        console.print(grid)
    for line in notes:
        console.print(line, soft_wrap=True)
    return output.getvalue().rstrip()


def member_row(member: MemberStatus) -> tuple[str, ...]:
    """The cells of a member, one for each of COLUMNS."""
    return (
        f"{member.name}{' (leader)' if member.leader else ''}",
        member.host,
        member.unit or "?",
        "healthy" if member.health == "healthy" else "learner" if member.learner else "UNHEALTHY",
        member.version or "-",
        duration_text(member.uptime),
        _number(member.term),
        _number(member.lag),
        f"{size_text(member.db_size)} / {size_text(member.quota)}",
        f"{member.revision[:8] or '-'}{' (outdated)' if member.outdated else ''}",
        min(member.certificates.values()).date().isoformat() if member.certificates else "-",
    )


def status_notes(status: ClusterStatus) -> list[str]:
    """The lines below the table: all issues, and the plan."""
    refusal = status.preview.refusal  # it can have the same findings, and then also has their fix
    findings = [(one.name, one.health) for one in status.members if one.health != "healthy"]
    findings += [
        (one.name, f"alarm {alarm}")
        for one in status.members
        for alarm in one.alarms
        if alarm not in one.health
    ]
    lines = group_by_text(
        (name, words)
        for name, words in findings
        if name not in refusal or words.removeprefix("etcd reports ").strip() not in refusal
    )
    lines += [
        f"{one.name}: this file was changed on the host: {file}"
        for one in status.members
        for file in one.changed
    ]
    for run in sorted({one.held for one in status.members} - {""}):
        lines.append(
            f"{', '.join(one.name for one in status.members if one.held == run)}: locked by {run}"
        )
    lines += [f"this client cannot connect: {client}" for client in status.rejected]
    if status.denied:
        lines.append(describe_denial(status.denied))
    lines += [f"warning: {warning}" for warning in (*status.warnings, *status.expiring)]
    if status.clients:
        ends = ", ".join(
            f"{name} {end.date().isoformat()}" for name, end in sorted(status.clients.items())
        )
        lines.append(
            f"client certificates until: {ends}. API servers and other clients have copies, which can be older"
        )
    if status.renewal:
        known = {
            name: end
            for one in status.members
            for name, end in one.certificates.items()
            if "-ca" in name
        }
        until = "".join(
            f", {name} until {end.date().isoformat()}" for name, end in sorted(known.items())
        )
        lines.append(f"the certificate authorities are renewed: {status.renewal}{until}")
    if status.backups:
        lines += [
            str(status.backups),
            *(f"backups: {warning}" for warning in status.backups.warnings),
        ]
    preview = status.preview
    if preview.refusal:
        return [*lines, f"refused: {preview.refusal}"]
    if preview.steps:
        return [*lines, f"plan: {preview.steps}", *preview.advice.splitlines()]
    return [
        *lines,
        f"no plan, because these hosts are unreachable: {preview.blind}",
        *filter(None, [preview.advice]),
    ]


def _number(value: int | None) -> str:
    return "-" if value is None else str(value)
