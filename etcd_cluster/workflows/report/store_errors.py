"""Reduces errors of the backup store to their known cause. Pure.

The text of restic or ssh can name the store's host, user, bucket and path.
"""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.backups.reports import HostBackups
from etcd_cluster.state.backups.store_causes import cause_named_in
from etcd_cluster.state.observed import Observation
from etcd_cluster.workflows.report.configuration import LEFT_OUT


def with_harmless_store_errors(observation: Observation) -> Observation:
    """Return the observation with only the known causes of failed backups, drills and listings."""
    hosts = [
        copy_with(host, backups=_harmless_report(host.backups))
        for host in observation.hosts
        if host.backups
    ]
    if store := observation.store:
        problems = {name: _harmless_error(error) for name, error in store.problems.items()}
        observation = copy_with(observation, store=copy_with(store, problems=problems))
    return observation.with_hosts(*hosts)


def _harmless_report(report: HostBackups) -> HostBackups:
    backup, drill = report.backup, report.drill
    return copy_with(
        report,
        backup=backup and copy_with(backup, reason=_harmless_error(backup.reason)),
        drill=drill and copy_with(drill, reason=_harmless_error(drill.reason)),
    )


def _harmless_error(error: str) -> str:
    if cause := cause_named_in(error):
        return f"{cause.problem}: ({LEFT_OUT})"
    return f"({LEFT_OUT})" if error else ""
