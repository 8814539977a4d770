"""`backups`: lists the backups in the backup store."""

from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import Any

from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.invocation import command_line
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.common.units import duration_text, size_text
from etcd_cluster.local.tables import draw_table
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.backups.history import split_backups
from etcd_cluster.state.backups.reports import SHORT_ID_LENGTH, Backup, Drill
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.workflows.backups.store import (
    is_store_read_only,
    observe_with_backups,
    stored_backups,
)

COLUMNS = ("backup", "age", "time (UTC)", "size", "revision", "member", "etcd", "last drill")
DELETE_OTHERS = with_commands(
    "backup.keep does not remove these.\n"
    "If that cluster is gone and nobody needs its backups, run as root on the host of a member",
    "/opt/etcd/backup/bin/forget --cluster {}",
)


async def list_backups(options: CommandOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Return all backups in the backup store, as tables or as JSON."""
    observation, names = await observe_with_backups(desired, hosts)
    backups = await stored_backups(names, hosts)
    histories = split_backups(backups, observation, desired)
    if options.json:
        entries = [
            {**_backup_json(backup, observation), "own": backup.cluster_id not in histories.others}
            for backup in backups
        ]
        return Answer.of_json(entries)
    title = f"backups of {desired.cluster}:"
    if not histories.own:
        title = f"{desired.cluster} has no backup yet"
    if not backups and not is_store_read_only(observation):
        lead = f"{title}. To make one, run in the project directory"
        title = with_commands(lead, command_line("backup", desired.stack)).rstrip()
    warnings = observation.backups.warnings if observation.backups else ()
    tables = [backup_table(title, histories.own, observation, warnings)]
    can_delete = bool(histories.own) and not is_store_read_only(observation)
    for cluster_id, others in histories.others.items():
        title = f"backups of another cluster with this name, {cluster_id}:"
        notes = [DELETE_OTHERS.format(cluster_id).rstrip()] if can_delete else []
        tables.append(backup_table(title, others, observation, notes))
    return Answer("\n\n".join(tables))


def backup_table(
    title: str, backups: Sequence[Backup], observation: Observation, notes: Iterable[str] = ()
) -> str:
    """Return a table with one row per backup."""
    return draw_table(
        title, COLUMNS, [_backup_row(backup, observation) for backup in backups], notes
    )


def _backup_json(backup: Backup, observation: Observation) -> dict[str, Any]:
    drill = _last_drill(backup, observation)
    values = backup.model_dump(mode="json")
    values["drill"] = drill.model_dump(mode="json") if drill else None
    return values


def _backup_row(backup: Backup, observation: Observation) -> tuple[str, ...]:
    drill = _last_drill(backup, observation)
    return (
        backup.short_id,
        _age_text(backup.time, observation),
        f"{backup.time:%Y-%m-%d %H:%M}",
        size_text(backup.size),
        str(backup.revision),
        backup.member,
        backup.version,
        f"{drill.ended} {_age_text(drill.time, observation)} ago" if drill else "-",
    )


def _last_drill(backup: Backup, observation: Observation) -> Drill | None:
    """Return this backup's latest test restore, or None. Each host reports only its last one."""
    drills = []
    for host in observation.hosts:
        drill = host.backups.drill if host.backups else None
        if drill and drill.id[:SHORT_ID_LENGTH] == backup.short_id:
            drills.append(drill)
    return max(drills, key=lambda drill: drill.time, default=None)


def _age_text(time: datetime, observation: Observation) -> str:
    return duration_text(max(0, observation.clock - time.timestamp()))


COMMAND = Subcommand(
    name="backups",
    group=CommandGroup.BACKUPS,
    summary="list the backups in the store, newest first, with the last drill of each",
    example="--stack production",
    changes=Scope.NOTHING,
    options=CommandOptions,
    action=OnHosts(list_backups),
)
