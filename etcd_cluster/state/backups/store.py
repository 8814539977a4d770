"""Compares the backups that hosts report with the contents of the backup store. Pure."""

from collections.abc import Mapping

from pydantic import Field

from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.record import Record
from etcd_cluster.state.backups.reports import Backup, BackupSummary, lines_by_cause
from etcd_cluster.state.backups.store_causes import cause_named_in


class ObservedStore(Record):
    """The result of opening the backup store."""

    backups: tuple[Backup, ...] | None = None  # None: no host could read the list
    problems: Mapping[str, str] = Field(default={})  # read errors, by member


def judged_at_store(summary: BackupSummary, store: ObservedStore) -> BackupSummary:
    """Extend the summary with the warnings that come from reading the backup store."""
    warnings = list(summary.warnings)
    fixes = dict(summary.fixes)
    for line in lines_by_cause(store.problems):
        cause = cause_named_in(line)
        # Otherwise, a failed backup already reported it.
        if cause is None or cause.name not in fixes:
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
            "Check whether another program deletes files there. "
            "The command 'backup' makes a new backup now"
        )
    return copy_with(summary, warnings=tuple(warnings), fixes=fixes, doubt=doubt)


def _is_lost(reported: Backup, stored: tuple[Backup, ...]) -> bool:
    """Return whether `stored` has neither the reported backup nor a later one of its cluster."""
    own = [backup for backup in stored if backup.cluster_id == reported.cluster_id]
    return all(backup.rank < reported.rank for backup in own)
