"""The text that a restore prints before it changes anything. Pure."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from etcd_cluster.common.command import Question
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.plan.restore.patroni import PatroniSigns
from etcd_cluster.plan.restore.planner import LEAST_BUMP
from etcd_cluster.plan.restore.steps import Snapshot
from etcd_cluster.state.backups.reports import Backup
from etcd_cluster.workflows.restore.client_hosts import OTHER_COMPONENTS, DeclaredServers
from etcd_cluster.workflows.restore.result import PREVIOUS_DATA, RESTART_KUBERNETES


@dataclass(frozen=True, kw_only=True)
class Proposal:
    """The summary of a restore: what will be lost, which hosts change, and what clients need."""

    cluster: str
    stack: str
    addresses: Mapping[str, str]  # of the hosts, by member
    snapshot: Snapshot
    revision: int  # of the snapshot
    member_revisions: Mapping[str, int]  # of the members that answer
    members: tuple[str, ...]
    lost: tuple[str, ...]  # members whose hosts are lost for good
    clients: tuple[str, ...]  # lines that describe what clients need
    running: tuple[str, ...] = ()  # those of `lost` that answer. They are no majority
    patroni: PatroniSigns = field(default_factory=PatroniSigns)
    has_kubernetes: bool = False  # Kubernetes may be a client
    servers: DeclaredServers = field(default_factory=DeclaredServers)
    reinstalled: tuple[str, ...] = ()  # members skipped because their hosts have no etcd or data
    # The snapshot is from a member that does not answer, or from a copy of its database.
    rescued: bool = False
    from_file: bool = False  # if so, the snapshot's cluster is unknown
    other_cluster: bool = False  # the backup is from neither this cluster nor a predecessor
    shares_store: bool = False  # this cluster will write to the other cluster's backup store
    beside: tuple[Backup, ...] = ()  # the newest backup of each other history in the store
    # A backup with a higher revision, which was not made before the snapshot.
    newer: Backup | None = None
    # An earlier backup with a higher revision, or a later one with a lower revision.
    disagreeing: Backup | None = None
    # Members that start with their last good file set, which is not the configured one.
    kept: tuple[str, ...] = ()
    # Members that start with a file set with which they were never healthy.
    untried: tuple[str, ...] = ()
    auth_limits: tuple[str, ...] | None = None  # what clients may do; None: authentication is off
    sets_users: bool = False  # the configuration has `authentication: true`
    keeps_other_users: bool = False
    quota_warning: str = ""
    corrupt: bool = False  # the snapshot has the alarm CORRUPT
    blamed: str = ""  # the member that saved the snapshot, if the alarm names it
    # The version of etcd now and after the restore, where they differ.
    releases: Mapping[str, tuple[str, str]] = field(default_factory=dict)

    def __str__(self) -> str:
        """Return the summary of the restore that the user reads before confirming it."""
        lines = [
            f"Restore of {self.cluster} in the stack {self.stack} from {self.snapshot.source}.",
            self._loss_line(),
            *self._other_backup_lines(),
            *self._shared_store_lines(),
            *self._content_lines(),
            self._hosts_line(),
            *self._absent_member_lines(),
            *self.clients,
            *(f"Warning: {sign}" for sign in self.patroni.lines()),
            *self.servers.proposal_lines(has_lost=bool(self.lost)),
            *self._kubernetes_lines(),
        ]
        return "\n".join(["", *lines, ""])

    @property
    def questions(self) -> list[Question]:
        """The prompts that confirm the restore by asking for any lost members and the stack name.

        The cluster name would not do, because a rehearsal stack shares it with production.
        """
        text = f"Type the name of the stack ({self.stack}) to restore it: "
        stack = Question(text, (self.stack,), piped=(self.cluster,))
        if not self.lost:
            return [stack]
        text = (
            f"If they cannot return, type the names of the lost members ({', '.join(self.lost)}): "
        )
        return [Question(text, self.lost), stack]

    def _loss_line(self) -> str:
        line = f"What is lost: all changes after revision {self.revision}. {self._extent_of_loss()}"
        if self.from_file:
            line += " If the file is from another cluster, all data of this cluster is replaced."
        return line

    def _extent_of_loss(self) -> str:
        if self.other_cluster:
            return (
                "The backup is from another cluster, "
                "so all data that this cluster has now is lost too."
            )
        if self.rescued:
            text = "The last changes can be missing, even if clients were told that they are saved."
            is_behind = max(self.member_revisions.values(), default=0) > self.revision
            return f"{text} {self._distance_to_members()}" if is_behind else text
        if not self.member_revisions:
            return "No member answers, so it is not known how many there are."
        return self._distance_to_members()

    def _distance_to_members(self) -> str:
        """Describe how many changes the restore loses, comparing snapshot and member revisions."""
        newest = max(sorted(self.member_revisions), key=lambda name: self.member_revisions[name])
        revision = self.member_revisions[newest]
        behind = revision - self.revision
        if behind < 0:
            return (
                f"{newest} is only at revision {revision}: the members went back to older data, "
                "or have other data. What was written to them since then is lost too."
            )
        if self.disagreeing:
            return (
                f"{newest} is at revision {revision}, "
                "but this does not show how many changes are lost."
            )
        if behind >= LEAST_BUMP:
            return (
                "The snapshot is from before the last restore, so all later changes are lost too."
            )
        if behind > 1:
            return f"{newest} was at revision {revision}, so these are the last {behind} changes."
        if behind == 1:
            return f"{newest} was at revision {revision}, so this is the last change."
        return "No member that answers has a higher revision."

    def _other_backup_lines(self) -> Iterator[str]:
        """Yield a line for each backup that might lose less data than the chosen snapshot."""
        if other := self.disagreeing:
            is_higher = (other.revision or 0) > self.revision
            order = "earlier, but has the higher" if is_higher else "later, but has the lower"
            yield (
                "Time and revision of the backups disagree: "
                f"{_backup_name(other)} was made {order} revision {other.revision}. "
                "In between, the members went back to older data, or a new cluster replaced them. "
                "Each of the two backups can have changes that the other one lacks. "
                f"{_how_to_use(other)}"
            )
        if self.newer:
            yield (
                f"The store has {_backup_name(self.newer)}, "
                f"with the higher revision {self.newer.revision}. {_how_to_use(self.newer)}"
            )

    def _shared_store_lines(self) -> Iterator[str]:
        for other in self.beside:
            yield (
                f"Warning: the store also has backups of cluster {other.cluster_id} with the same "
                f"name. The newest is {_backup_name(other)}, at revision {other.revision}. "
                f"{_how_to_use(other)}"
            )
        if self.shares_store:
            yield (
                "Warning: if the cluster of this backup still runs, both clusters will write into "
                "one store. For a rehearsal, "
                f"first set backup.read_only and run {quoted_pulumi('up')}."
            )

    def _content_lines(self) -> Iterator[str]:
        """Yield notes on the snapshot's size, alarms and authentication."""
        if self.quota_warning:
            yield self.quota_warning
        if self.corrupt:
            yield (
                "Warning: the cluster had the alarm CORRUPT when this snapshot was saved, so its "
                "members had different data. The restore gives all members the data of the "
                "snapshot, and disarms the alarm."
            )
        if self.blamed:
            yield (
                f"Warning: the alarm names {self.blamed}, so its data may be the damaged copy. "
                "Use another member."
            )
        if self.sets_users:
            others = "stay" if self.keeps_other_users else "are deleted"
            yield (
                "Authentication: it is on, with the users and permissions of the configuration. "
                f"Other users of the snapshot {others}."
            )
        elif self.snapshot.auth_switch:
            yield (
                "Authentication: it is on in the snapshot, and is turned off. "
                "Every client can use all keys."
            )
        elif self.auth_limits is not None:
            rights = "; ".join(self.auth_limits) or "all clients can read and write all keys"
            yield f"Authentication: it is on, with the users of the snapshot: {rights}."
        else:
            yield "Authentication: it is off in the snapshot. Every client can use all keys."

    def _hosts_line(self) -> str:
        hosts = [f"{name} ({self.addresses[name]})" for name in self.members]
        line = (
            f"Hosts: etcd stops on {', '.join(hosts)}, and starts with the data of the "
            "snapshot. Data that a host has now is not deleted. "
            f"It stays in {PREVIOUS_DATA}{self.snapshot.token}."
        )
        if self.kept:
            names = ", ".join(self.kept)
            line += f" The last good file set starts on {names}, not the configured one."
        if self.untried:
            names = ", ".join(self.untried)
            line += f" The configured file set starts on {names}, where it was never healthy."
        if self.releases:
            changes = [
                f"{name} starts etcd {new} instead of {now}"
                for name, (now, new) in sorted(self.releases.items())
            ]
            line += f" {', '.join(changes)}."
        return line

    def _absent_member_lines(self) -> Iterator[str]:
        if self.lost:
            servers = "every other API server" if self.servers.own else "every API server"
            place = "the endpoints of every client without `hosts` in the configuration"
            if self.has_kubernetes:
                place = f"--etcd-servers of {servers}"
            yield (
                f"Lost members: {', '.join(self.lost)}. First remove them from {place}. "
                "Keep their hosts switched off until they are reinstalled: "
                "with their old data, they can become a second cluster that accepts writes."
            )
        if self.running:
            yield (
                f"Warning: these lost members still answer: {', '.join(self.running)}. "
                "Switch their hosts off now, or their clients keep reading the old data."
            )
        if self.reinstalled:
            yield (
                f"Skipped: {', '.join(self.reinstalled)}, without data or a complete installation. "
                "After the restore, 'pulumi up' installs etcd there, and the cluster grows."
            )

    def _kubernetes_lines(self) -> Iterator[str]:
        if not self.has_kubernetes:
            return
        before = "stop all API servers before you continue"
        after = RESTART_KUBERNETES
        if self.servers.own:
            before = "if there are other API servers, stop them before you continue"
            after = OTHER_COMPONENTS
        yield f"Kubernetes: {before}. After the restore, {after}."


def _backup_name(backup: Backup) -> str:
    return f"backup {backup.short_id} of {backup.time:%Y-%m-%d %H:%M} UTC"


def _how_to_use(backup: Backup) -> str:
    short_id = backup.short_id
    return f"To use {short_id}, do not continue, and run the command with --from {short_id}."
