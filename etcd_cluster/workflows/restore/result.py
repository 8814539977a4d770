"""The text and the JSON that a restore prints at its end. Pure."""

from dataclasses import dataclass, field
from typing import NamedTuple

from etcd_cluster.advice.actions import UP, Pulumi, RemoveMembers, ReplaceHosts
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.etcd import paths
from etcd_cluster.plan.refusals import comma_list
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.workflows.restore.client_hosts import OTHER_COMPONENTS, ClientsAfterRestore

PREVIOUS_DATA = f"{paths.DATA}/before-"  # followed by the token of the restore
RESTART_KUBERNETES = f"start the API servers, then {OTHER_COMPONENTS}"


@dataclass(frozen=True, kw_only=True)
class RestoreResult:
    """The result of a restore: the new cluster, and what the user still has to do."""

    cluster: str
    cluster_id: str
    revision: int
    members: tuple[str, ...]
    previous: str  # the path of the previous data on each host
    lost: tuple[str, ...]
    source: str = ""  # the description of the snapshot
    reinstalled: tuple[str, ...] = ()
    # Members with their last good file set, which is not the configured one.
    kept: tuple[str, ...] = ()
    unconfigured: tuple[str, ...] = ()  # members that have left the configuration
    has_vms: bool = False
    has_kubernetes: bool = True  # Kubernetes may be a client
    clients: ClientsAfterRestore = field(default_factory=ClientsAfterRestore)

    def __str__(self) -> str:
        """Return the outcome of the restore and the remaining tasks, as text for the user."""
        names = ", ".join(self.members)
        lines = [
            f"{self.cluster} is restored on {names}, at revision {self.revision}.",
            f"The source is {self.source}.",
            (
                f"Each host that had data keeps it in {self.previous}. "
                "Delete it when nobody needs it any more."
            ),
            *self.clients.lines(),
        ]
        if self.has_kubernetes:
            restarts = OTHER_COMPONENTS if self.clients.started else RESTART_KUBERNETES
            lines.append(f"Kubernetes: {restarts}.")
        if self.kept:
            lines.append(
                f"The last good file set runs on {', '.join(self.kept)}. "
                "The next 'pulumi up' continues the change to the configured one. "
                "If that change failed, correct the configuration first."
            )
        if missing := (*self.lost, *self.reinstalled):
            problem = f"The cluster does not have {comma_list(missing)} now."
            lines.append(problem_with_fix(problem, self.fix))
        return "\n".join(lines)

    @property
    def fix(self) -> Fix:
        """The advice on how to re-add or remove members that were left out of the restore."""
        still_configured = tuple(name for name in self.lost if name not in self.unconfigured)
        if still_configured:
            place = "the endpoints of every client without `hosts`"
            if self.has_kubernetes:
                place = "--etcd-servers of every API server"
            note = f"When they have joined, put their addresses into {place} again."
            if self.clients.started:
                note = "The API servers get their endpoints in that run."
            remove = RemoveMembers(members=still_configured)
            shrink = fix_option(remove, UP, when="the cluster can stay smaller")
            other_hosts = ReplaceHosts(members=still_configured)
            if not self.has_vms:
                return (fix_option(other_hosts, UP, note=note), shrink)
            return (
                fix_option(
                    Pulumi(arguments=("refresh",)), UP, when="their VMs are deleted", note=note
                ),
                fix_option(other_hosts, UP, when="they are of kind ssh"),
                shrink,
            )
        if self.reinstalled:
            return (fix_option(UP, note="It installs etcd on their hosts, and they join."),)
        if self.lost:
            return (fix_option(UP, note="It removes them from the stack."),)
        return ()

    @property
    def as_json(self) -> dict[str, object]:
        """The result as JSON values."""
        return {
            "cluster_id": self.cluster_id,
            "revision": self.revision,
            "source": self.source,
            "members": self.members,
            "former_data": self.previous,
            "not_as_configured": self.kept,
            "fix": [advice.model_dump(mode="json") for advice in self.fix],
            **self.clients.as_json,
        }


class RestoreOutcome(NamedTuple):
    """How a restore or its abort has ended, as text and as JSON values."""

    text: str
    values: dict[str, object]
    has_failed: bool = False  # the members are restored, but a client does not work


def restore_result(
    observation: Observation,
    desired: Desired,
    kept: tuple[str, ...] = (),
    reinstalled: tuple[str, ...] = (),
) -> RestoreResult:
    """Build the result of a restore from an observation of the restored cluster."""
    [token] = {identity.token for identity in observation.identities.values()}
    lost: set[str] = set()
    for origin in observation.origins:
        lost.update(origin.lost)
    return RestoreResult(
        cluster=desired.cluster,
        cluster_id=observation.cluster_ids[0],
        revision=max((status.revision for status in observation.statuses.values()), default=0),
        members=desired.names,
        previous=f"{PREVIOUS_DATA}{token}",
        lost=tuple(sorted(lost - set(observation.reached) - set(reinstalled))),
        reinstalled=reinstalled,
        kept=kept,
        unconfigured=desired.unconfigured,
        has_vms=any(target.data_volume for target in desired.members),
    )
