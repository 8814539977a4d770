"""The texts that a restore prints before it changes anything, and at its end. Pure."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.plan.refusals import comma_list
from etcd_cluster.operations.plan.restore.planner import LEAST_BUMP
from etcd_cluster.operations.plan.restore.steps import Snapshot
from etcd_cluster.operations.sentences import problem_with_fix
from etcd_cluster.operations.state.accounts import describe_denial, tools_user
from etcd_cluster.operations.state.backups import SHORT_ID_LENGTH, Backup
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import (
    UP,
    ByHand,
    Command,
    Fix,
    Pulumi,
    RemoveMembers,
    ReplaceHosts,
    way,
)
from etcd_cluster.operations.state.observed import Observation

FORMER = "/opt/etcd/data/before-"
AFTERWARDS = (
    "start the API servers, then restart kube-scheduler, kube-controller-manager and every kubelet"
)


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
    reinstalled: tuple[str, ...] = ()  # members that are left out, because their hosts are bare
    rescued: bool = (
        False  # the snapshot is from a member that does not answer, or from a copy of its database
    )
    from_file: bool = False  # so it is not known of which cluster the snapshot is
    other_cluster: bool = False  # the backup is of a cluster that this one does not come from
    newer: Backup | None = (
        None  # a backup with a higher revision, which was not made before the snapshot
    )
    disagreeing: Backup | None = (
        None  # an earlier backup with a higher revision, or a later one with a lower revision
    )
    kept: tuple[
        str, ...
    ] = ()  # members that start with their last good revision, which is not the configured one
    untried: tuple[
        str, ...
    ] = ()  # members that start with a revision with which they were never healthy
    auth_limits: tuple[str, ...] | None = None  # what clients may do; None: authentication is off
    corrupt: bool = False  # the snapshot has the alarm CORRUPT
    blamed: str = ""  # the member that saved the snapshot, if the alarm names it
    releases: Mapping[str, tuple[str, str]] = field(
        default_factory=dict
    )  # the version now and then, where they differ

    def __str__(self) -> str:
        """The text for the user."""
        names = ", ".join(self.members)
        connected = (
            f" Connected now: {', '.join(self.clients)}."
            if self.clients
            else " No client is connected now."
        )
        given_up = (
            f"\nLost members: {', '.join(self.lost)}. First remove them from --etcd-servers of every API server. Keep "
            "their hosts switched off until they are reinstalled: with their old data, they can become a second "
            "cluster that accepts writes."
            if self.lost
            else ""
        )
        bare = (
            f"\nLeft out: {', '.join(self.reinstalled)}, without etcd and data. "
            if self.reinstalled
            else ""
        )
        later = (
            f"{bare}After the restore, 'pulumi up' installs etcd there, and the cluster grows."
            if bare
            else ""
        )
        data = "".join(f"\n{line}" for line in self._data)
        return (
            f"\nRestore of {self.cluster} from {self.snapshot.source}.\n"
            f"What is lost: {self._loss}{self._other_file}{self._disagreement}{self._better}{data}\n"
            f"Hosts: etcd stops on {names}, and starts with the data of the snapshot. Data that a host has now are not "
            f"deleted. They stay in {FORMER}{self.snapshot.token}.{self._revisions}{self._upgrade}{given_up}{later}\n"
            f"Kubernetes: stop all API servers before you continue.{connected} Clients cannot connect until all "
            f"members are healthy. After the restore, {AFTERWARDS}.\n"
        )

    @property
    def _loss(self) -> str:
        """How far the snapshot is behind the cluster."""
        after = f"all changes after revision {self.revision}"
        if self.other_cluster:
            return f"{after}. The backup is of another cluster, so all data that this cluster has now are lost too."
        if self.rescued:
            return f"{after}. The last changes can be missing, even if clients were told that they are saved."
        if not self.known:
            return f"{after}. No member answers, so it is not known how many there are."
        return f"{after}. {self._distance}"

    @property
    def _distance(self) -> str:
        """What the revisions of the members show. Members that went back count the same revisions a second time."""
        newest = max(sorted(self.known), key=lambda name: self.known[name])
        behind = self.known[newest] - self.revision
        if behind < 0:
            return (
                f"{newest} is only at revision {self.known[newest]}: the members went back to older data, or have "
                "other data. What was written to them since then is lost too."
            )
        if self.disagreeing:
            return f"{newest} is at revision {self.known[newest]}, but this does not show how many changes are lost."
        if behind >= LEAST_BUMP:
            return (
                "The snapshot is from before the last restore, so all later changes are lost too."
            )
        if behind > 0:
            last = (
                f"these are the last {behind} changes" if behind > 1 else "this is the last change"
            )
            return f"{newest} was at revision {self.known[newest]}, so {last}."
        return "No member that answers has a higher revision."

    @property
    def _other_file(self) -> str:
        return (
            " If the file is of another cluster, all data of this cluster are replaced."
            if self.from_file
            else ""
        )

    @property
    def _disagreement(self) -> str:
        """A backup whose time and revision contradict those of the snapshot."""
        other = self.disagreeing
        if other is None:
            return ""
        order = (
            "earlier, but has the higher"
            if (other.revision or 0) > self.revision
            else "later, but has the lower"
        )
        return (
            f"\nTime and revision of the backups disagree: {_named(other)} was made {order} revision {other.revision}. "
            "In between, the members went back to older data, or a new cluster replaced them. Each of the two backups "
            f"can have changes that the other one lacks. {_to_use(other)}"
        )

    @property
    def _data(self) -> Iterator[str]:
        """What else comes back with the snapshot."""
        if self.corrupt:
            yield (
                "Warning: the cluster had the alarm CORRUPT when this snapshot was saved, so its members had different "
                "data. The restore gives all members the data of the snapshot, and disarms the alarm."
            )
        if self.blamed:
            yield f"Warning: the alarm names {self.blamed}, so its data may be the damaged ones. Use another member."
        if self.snapshot.auth_switch:
            yield "Authentication: it is on in the snapshot, and is turned off. Every client can use all keys."
        elif self.auth_limits is not None:
            rights = "; ".join(self.auth_limits) or "all clients can read and write all keys"
            yield f"Authentication: it is on, with the users of the snapshot: {rights}."

    @property
    def _revisions(self) -> str:
        """The members that do not simply start as they were, and as they are configured."""
        kept = f" The last good revision starts on {', '.join(self.kept)}, not the configured one."
        untried = f" The configured revision starts on {', '.join(self.untried)}, where it was never healthy."
        return (kept if self.kept else "") + (untried if self.untried else "")

    @property
    def _better(self) -> str:
        """A backup that may lose less."""
        if self.newer is None:
            return ""
        higher = f"{_named(self.newer)}, with the higher revision {self.newer.revision}"
        return f"\nThe store has {higher}. {_to_use(self.newer)}"

    @property
    def _upgrade(self) -> str:
        """The members that start with another version of etcd."""
        changes = [
            f"{name} starts etcd {new} instead of {now}"
            for name, (now, new) in sorted(self.releases.items())
        ]
        return f" {', '.join(changes)}." if changes else ""

    @property
    def questions(self) -> list[tuple[str, tuple[str, ...]]]:
        """The questions to the user, each with the names to type."""
        lost = f"Type the names of the lost members ({', '.join(self.lost)}): "
        whole = f"Type the name of the cluster ({self.cluster}) to restore it: "
        return [*([(lost, self.lost)] if self.lost else []), (whole, (self.cluster,))]


@dataclass(frozen=True, kw_only=True)
class RestoreResult:
    """The restored cluster."""

    cluster: str
    cluster_id: str
    revision: int
    members: tuple[str, ...]
    former: str  # the place of the former data on each host
    lost: tuple[str, ...]
    reinstalled: tuple[str, ...] = ()
    kept: tuple[
        str, ...
    ] = ()  # members with their last good revision, which is not the configured one
    unconfigured: tuple[str, ...] = ()  # members that have left the configuration

    def __str__(self) -> str:
        """The text for the user."""
        lines = [
            f"{self.cluster} is restored: {', '.join(self.members)} healthy, revision {self.revision}.",
            f"The former data of each host are in {self.former}. Delete them when nobody needs them any more.",
            f"Kubernetes: {AFTERWARDS}.",
        ]
        if self.kept:
            lines.append(
                f"The last good revision runs on {', '.join(self.kept)}. The next 'pulumi up' continues the change to "
                "the configured one. If that change failed, correct the configuration first."
            )
        if missing := (*self.lost, *self.reinstalled):
            lines.append(
                problem_with_fix(f"The cluster does not have {comma_list(missing)} now.", self.fix)
            )
        return "\n".join(lines)

    @property
    def fix(self) -> Fix:
        """How the cluster gets the members back that were left out."""
        lost = tuple(name for name in self.lost if name not in self.unconfigured)
        if not lost and self.reinstalled:
            return (way(UP, note="It installs etcd on their hosts, and they join."),)
        if not lost:
            return (way(UP, note="It removes them from the stack."),) if self.lost else ()
        put_back = "When they have joined, put their addresses into --etcd-servers of every API server again."
        return (
            way(ReplaceHosts(members=lost), UP, note=put_back),
            way(RemoveMembers(members=lost), UP, when="the cluster can stay smaller"),
        )

    @property
    def as_json(self) -> dict[str, object]:
        """The same for programs."""
        return {
            "cluster_id": self.cluster_id,
            "revision": self.revision,
            "members": self.members,
            "former_data": self.former,
            "not_as_configured": self.kept,
            "fix": [one.model_dump(mode="json") for one in self.fix],
        }


def restore_result(
    seen: Observation,
    desired: Desired,
    kept: tuple[str, ...] = (),
    reinstalled: tuple[str, ...] = (),
) -> RestoreResult:
    """The result that this observation shows."""
    [token] = {host.identity.token for host in seen.hosts if host.identity}
    lost = {
        name
        for host in seen.hosts
        if host.identity and host.identity.origin
        for name in host.identity.origin.lost
    }
    return RestoreResult(
        cluster=desired.cluster,
        cluster_id=seen.cluster_ids[0],
        revision=max((host.status.revision for host in seen.hosts if host.status), default=0),
        members=tuple(target.name for target in desired.members),
        former=f"{FORMER}{token}",
        lost=tuple(sorted(lost - set(seen.reached) - set(reinstalled))),
        reinstalled=reinstalled,
        kept=kept,
        unconfigured=desired.unconfigured,
    )


def revision_advice(stack: str, kept: Collection[str], untried: Collection[str]) -> Fix:
    """How members that do not become healthy get another revision. `untried` were never healthy with theirs."""
    correct = way(
        ByHand(task="correct_configuration", words="correct the configuration"),
        Pulumi(arguments=("up", "--skip-preview")),
        when=f"the cause is the configured revision, with which {comma_list(untried)} never became healthy",
        note="It uploads the files, and then refuses to go on.",
    )
    configured = way(
        Command(arguments=("restore", "--as-configured"), stack=stack),
        when=f"the last good revision of {comma_list(kept)} cannot work any more",
    )
    return (*([correct] if untried else []), *([configured] if kept else []))


def client_test_error(name: str, error: str, desired: Desired) -> OperationError:
    """The error if a client cannot write and read at this member of the restored cluster."""
    problem = f"{desired.cluster} has the data of the snapshot, but a write and a read at {name} failed: {error}\n"
    if "space exceeded" in error:
        free = Command(arguments=("free-space",), stack=desired.stack)
        return OperationError(f"{problem}The database is full.", way(free))
    if "permission denied" in error:
        problem += f"The cause: {describe_denial([tools_user(name)])}"
    return OperationError(
        problem,
        way(Command(arguments=("status",), stack=desired.stack), note="It shows what to do."),
    )


def disagreeing_backup(store: Sequence[Backup], chosen: str) -> Backup | None:
    """The backup whose order and revision contradict those of the chosen one. `store` begins with the last one made."""
    place = next((place for place, backup in enumerate(store) if backup.id == chosen), None)
    if place is None:
        return None
    revision = _revision(store[place])
    earlier = [backup for backup in store[place + 1 :] if _revision(backup) > revision]
    later = [backup for backup in store[:place] if _revision(backup) < revision]
    return max(earlier, key=_revision) if earlier else next(iter(later), None)


def _revision(backup: Backup) -> int:
    return backup.revision or 0


def _named(backup: Backup) -> str:
    return f"backup {backup.id[:SHORT_ID_LENGTH]} of {backup.time:%Y-%m-%d %H:%M} UTC"


def _to_use(backup: Backup) -> str:
    return f"To use {backup.id[:SHORT_ID_LENGTH]}, do not continue, and run the command with --from {backup.id[:SHORT_ID_LENGTH]}."
