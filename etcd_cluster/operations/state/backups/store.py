"""Compares what hosts report of their backups with what the store has now. Pure."""

from collections.abc import Mapping

from pydantic import Field

from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.operations.state.backups.reports import Backup, BackupSummary, lines_by_cause
from etcd_cluster.operations.state.backups.store_causes import cause_named_in
from etcd_cluster.operations.state.desired import Record


class ObservedStore(Record):
    """The result of opening the backup store."""

    backups: tuple[Backup, ...] | None = None  # None: no host could read the list
    problems: Mapping[str, str] = Field(default={})  # by the member whose host could not


def judged_at_store(summary: BackupSummary, store: ObservedStore) -> BackupSummary:
    """The summary with the warnings that only the store shows."""
    warnings = list(summary.warnings)
    fixes = dict(summary.fixes)
    for line in lines_by_cause(store.problems):
        cause = cause_named_in(line)
        if cause is None or cause.name not in fixes:  # otherwise, a failed backup has named it
            warnings.append(line)
        if cause:
            fixes[cause.name] = cause.fix
    doubt = ""
    if store.backups is None:
        doubt = "not checked, because the store cannot be read"
    elif summary.newest and _is_lost(summary.newest, store.backups):
        doubt = "not in the store"
        warnings.append(
            f"the store does not have the newest backup, {summary.newest.short_id}. "
            "If a rule of the store deletes old files, remove that rule. "
            "The command 'backup' makes a new backup now"
        )
    return copy_with(summary, warnings=tuple(warnings), fixes=fixes, doubt=doubt)


def _is_lost(reported: Backup, stored: tuple[Backup, ...]) -> bool:
    """Whether the store lacks this backup, and has no later one that may have replaced it."""
    own = [backup for backup in stored if backup.cluster_id == reported.cluster_id]
    return all(backup.rank < reported.rank for backup in own)
