"""Groups the backups in a store by cluster, and resolves `latest`. Pure.

A second stack can have the same name, store and password. Only the ID of its cluster differs.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from etcd_cluster.state.backups.reports import Backup
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


@dataclass(frozen=True)
class BackupHistories:
    """The backups in a store, grouped by cluster. Each list is sorted newest first."""

    own: Sequence[Backup]
    others: Mapping[str, Sequence[Backup]]  # by the ID of their cluster

    def history_of(self, backup: Backup) -> Sequence[Backup]:
        """Return the backups of the same cluster as `backup`, whose revisions are comparable."""
        return self.others.get(backup.cluster_id, self.own)

    def newest_beside(self, backup: Backup) -> tuple[Backup, ...]:
        """Return the newest backup of every cluster other than that of `backup`."""
        histories = (self.own, *self.others.values())
        return tuple(history[0] for history in histories if history and backup not in history)

    def latest_candidates(self, *, has_identity: bool) -> list[Backup]:
        """Return the backups that `latest` can mean in a restore. If several, the user picks one.

        `has_identity` means that a host has recorded its cluster ID. If none has, the stack's
        cluster ID may be outdated, because a restore changes the ID. Later backups with another
        cluster ID may then belong to this cluster, and are candidates too.
        """
        others = list(self.others.values())
        if self.own:
            later = [history[0] for history in others if history[-1].rank > self.own[0].rank]
            return [self.own[0]] if has_identity else [*later, self.own[0]]
        # Of clusters that ran at the same time, none has replaced the other.
        return [history[0] for history in others if history[0].rank >= others[0][-1].rank]


def recorded_cluster_ids(observation: Observation, desired: Desired) -> tuple[str, ...]:
    """Return the ID of this cluster, and those that it had before earlier restores."""
    cluster_ids = {desired.known_cluster}
    for identity in observation.identities.values():
        cluster_ids.add(identity.cluster_id)
        if identity.origin:
            cluster_ids.update(identity.origin.former)
    return tuple(sorted(cluster_ids - {""}))


def split_backups(
    backups: Sequence[Backup], observation: Observation, desired: Desired
) -> BackupHistories:
    """Group the backups into those of this cluster and those of each other cluster."""
    # After a manual restore, the new ID may not be recorded on any host yet.
    own_ids = {
        *recorded_cluster_ids(observation, desired),
        *observation.cluster_ids,
        desired.restored_cluster,
    }
    own = []
    others: dict[str, list[Backup]] = {}
    for backup in backups:
        if not backup.cluster_id or backup.cluster_id in own_ids:
            own.append(backup)
        else:
            others.setdefault(backup.cluster_id, []).append(backup)
    return BackupHistories(own, others)
