"""The texts that a restore prints before it changes anything, and at its end. Pure."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from etcd_cluster.operations.plan.restore import LEAST_BUMP
from etcd_cluster.operations.plan.restore_steps import Snapshot
from etcd_cluster.operations.state.backups import SHORT, Backup
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation

FORMER = "/opt/etcd/data/before-"
AFTERWARDS = "start the API servers, then restart kube-scheduler, kube-controller-manager and every kubelet"


@dataclass(frozen=True, kw_only=True)
class Proposal:
    """What will be lost, which hosts change, and what Kubernetes needs."""

    cluster: str
    snapshot: Snapshot
    revision: int  # of the snapshot
    known: Mapping[str, int]  # the revisions of the members that answer
    members: tuple[str, ...]
    lost: tuple[str, ...]  # members whose hosts are lost for good
    clients: tuple[str, ...]  # the addresses of connected clients
    rescued: bool = False  # the snapshot is from a member that does not answer
    newer: Backup | None = None  # a backup with more changes
    releases: Mapping[str, tuple[str, str]] = field(default_factory=dict)  # the version now and then, where they differ

    def __str__(self) -> str:
        """The text for the user."""
        names = ", ".join(self.members)
        connected = f" Connected now: {', '.join(self.clients)}." if self.clients else " No client is connected now."
        given_up = (
            f"\nLost members: {', '.join(self.lost)}. First remove them from --etcd-servers of every API server. Keep "
            "their hosts switched off until they are reinstalled: with their old data, they can become a second "
            "cluster that accepts writes."
            if self.lost
            else ""
        )
        return (
            f"\nRestore of {self.cluster} from {self.snapshot.source}.\n"
            f"What is lost: {self._loss}{self._better}\n"
            f"Hosts: etcd stops on {names}, and starts with the data of the snapshot. Data that a host has now are not "
            f"deleted. They stay in {FORMER}{self.snapshot.token}.{self._upgrade}{given_up}\n"
            f"Kubernetes: stop all API servers before you continue.{connected} Clients cannot connect until all "
            f"members are healthy. After the restore, {AFTERWARDS}.\n"
        )

    @property
    def _loss(self) -> str:
        """How far the snapshot is behind the cluster."""
        after = f"all changes after revision {self.revision}"
        if self.rescued:
            return f"{after}. The last changes can be missing, even if clients were told that they are saved."
        if not self.known:
            return f"{after}. No member answers, so it is not known how many there are."
        newest = max(sorted(self.known), key=lambda name: self.known[name])
        behind = self.known[newest] - self.revision
        if behind >= LEAST_BUMP:
            return f"{after}. The snapshot is from before the last restore, so all later changes are lost too."
        if behind > 0:
            last = f"these are the last {behind} changes" if behind > 1 else "this is the last change"
            return f"{after}. {newest} was at revision {self.known[newest]}, so {last}."
        return f"{after}. No member that answers has newer ones."

    @property
    def _better(self) -> str:
        """A backup that loses less."""
        if self.newer is None:
            return ""
        id_, time = self.newer.id[:SHORT], f"{self.newer.time:%Y-%m-%d %H:%M} UTC"
        return (
            f"\nLess is lost with backup {id_} of {time}, which has revision {self.newer.revision}. To use it, do not "
            f"continue, and run the command with --from {id_}."
        )

    @property
    def _upgrade(self) -> str:
        """The members that start with another version of etcd."""
        changes = [f"{name} starts etcd {new} instead of {now}" for name, (now, new) in sorted(self.releases.items())]
        return f" {', '.join(changes)}." if changes else ""

    @property
    def questions(self) -> list[tuple[str, tuple[str, ...]]]:
        """The questions to the user, each with the names to type."""
        lost = f"Type the names of the lost members ({', '.join(self.lost)}): "
        whole = f"Type the name of the cluster ({self.cluster}) to restore it: "
        return [*([(lost, self.lost)] if self.lost else []), (whole, (self.cluster,))]


@dataclass(frozen=True, kw_only=True)
class Restored:
    """The restored cluster."""

    cluster: str
    cluster_id: str
    revision: int
    members: tuple[str, ...]
    former: str  # the place of the former data on each host
    lost: tuple[str, ...]

    def __str__(self) -> str:
        """The text for the user."""
        names = ", ".join(self.lost)
        lines = [
            f"{self.cluster} is restored: {', '.join(self.members)} healthy, revision {self.revision}.",
            f"The former data of each host are in {self.former}. Delete them when nobody needs them any more.",
            f"Kubernetes: {AFTERWARDS}.",
        ]
        if self.lost:
            lines.append(f"Remove {names} from the configuration, or give them new hosts. Then run 'pulumi up'.")
        return "\n".join(lines)

    @property
    def as_json(self) -> dict[str, object]:
        """The same for programs."""
        return {
            "cluster_id": self.cluster_id,
            "revision": self.revision,
            "members": self.members,
            "former_data": self.former,
        }


def finished(seen: Observation, desired: Desired, lost: tuple[str, ...]) -> Restored:
    """The result that this observation shows."""
    [token] = {host.identity.token for host in seen.hosts if host.identity}
    return Restored(
        cluster=desired.cluster,
        cluster_id=seen.cluster_ids[0],
        revision=max((host.status.revision for host in seen.hosts if host.status), default=0),
        members=tuple(target.name for target in desired.members),
        former=f"{FORMER}{token}",
        lost=lost,
    )
