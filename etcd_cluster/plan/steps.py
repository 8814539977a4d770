"""The steps of a plan, and refusals. Every step can be retried after an interruption."""

from typing import ClassVar

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.advice.fixes import Fix
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.common.record import Record


class Step(Record):
    """One change to a running cluster, with the affected members and an optional reason."""

    template: ClassVar[str]  # format of the description; `names` and `names_are` list the members
    members: tuple[str, ...]
    reason: str = ""

    @property
    def action(self) -> str:
        """The description of the step, without the reason."""
        first, last = ", ".join(self.members[:-1]), "".join(self.members[-1:])
        names_are = f"{first} and {last} are" if first else f"{last} is"
        return self.template.format(names=", ".join(self.members), names_are=names_are, step=self)

    @property
    def texts(self) -> tuple[str, ...]:
        """The entries of the step in a printed plan."""
        return (str(self),)

    def __str__(self) -> str:
        """Return the description that plans, progress lines and previews show."""
        return f"{self.action} ({self.reason})" if self.reason else self.action


class Interruption(Step):
    """A step during which the first member in `members` may be unavailable."""


class UpdateFirewall(Step):
    """Writes the firewall rules, /etc/hosts and the endpoints on all hosts. Restarts nothing."""

    template = "update the firewall on {names}"


class EnableUnits(Step):
    """Makes the units of this program start at the next boot. Restarts nothing."""

    template = "enable {step.units} on {names}"
    units: str


class RepairOwner(Step):
    """Makes the etcd user the owner of the files of running members. Restarts nothing."""

    template = "make the user etcd the owner of its files on {names}"


class Bootstrap(Step):
    """Writes the firewall, the initial-* settings of a new cluster and the first file set.

    Starts no member.
    """

    template = "bootstrap a new cluster on {names}"


class SwitchFileSet(Step):
    """Switches members that are down on an untested file set to another one, all at the same time.

    Running members are restarted.
    """

    template = "switch {names} to the desired revision"


class Start(Step):
    """Starts members, and does not wait until they are healthy."""

    template = "start {names}"


class RestartFrozen(Start):
    """Kills and restarts frozen members. Each host first rechecks that its member is frozen."""

    template = "restart {names}"


class RecordMembers(Step):
    """Waits until all members are healthy, then writes the member and cluster IDs to their hosts.

    From then on, their initial cluster state is `existing`.
    """

    template = "wait until {names_are} healthy"


class WaitHealthy(Step):
    """Waits until all members are healthy voters."""

    template = "wait until all members are healthy"


class MoveLeader(Step):
    """Moves leadership from the first of the two members to the second."""

    template = "move leadership from {step.members[0]} to {step.members[1]}"


class Downgrade(Step):
    """Saves a snapshot, then lets etcd downgrade all data to an earlier minor version."""

    template = "save a snapshot and downgrade all data to etcd {step.minor}"
    minor: str


class CancelDowngrade(Step):
    """Cancels a downgrade that is enabled in etcd."""

    template = "cancel the downgrade to etcd {step.minor}"
    minor: str  # the target of the downgrade


class FinishVersionChange(Step):
    """Waits until etcd has migrated the data of all members to the minor version that they run."""

    template = "wait until all data has the version {step.minor}"
    minor: str


class Pause(Step):
    """Stops the run so that the user can check the changed members and increase `pause_after`."""

    template = "pause: {names} wait until pause_after is increased or removed"


class Roll(Interruption):
    """Switches one member to another file set, and rolls it back if its health check fails."""

    restarted: bool
    first_of_minor: str = ""  # the new minor version, if this member is the first to run it

    @property
    def action(self) -> str:
        """The description of the step, without the reason."""
        name = self.members[0]
        if not self.restarted:
            return f"update {name} without a restart"
        if self.first_of_minor:
            return f"restart {name} with etcd {self.first_of_minor} after a snapshot"
        return f"restart {name}"


class RecordRestarts(Step):
    """Records on all reachable hosts that these members must restart."""

    template = "record that {names} must restart"


class Restart(Interruption):
    """Restarts one member with the files that it has, and waits until the members are healthy."""

    template = "restart {names}"


class PostponeRestarts(Step):
    """Announces that a run will be refused when only these restarts are left.

    It is never the first step.
    """

    template = "fail, because {names} cannot restart while a host is unreachable"


class DisarmAlarms(Step):
    """Disarms alarms whose causes are resolved."""

    template = "disarm the alarms"


class RenewCertificates(Step):
    """Switches running but unresponsive members to new certificates.

    All switch at the same time, and keep their release and settings until a later `Roll`.
    """

    restarted: bool = False  # the running processes do not trust the CA of the new certificates

    @property
    def action(self) -> str:
        """The description of the step, without the reason."""
        restart = ", and restart them together" if self.restarted else ""
        return f"renew the certificates of {', '.join(self.members)}{restart}"


class CorrectPeerUrl(Step):
    """Gives a member its recorded peer URL again in the member list. Restarts nothing."""

    template = "correct the peer URL of {names} in the member list"


class RemoveMember(Interruption):
    """Removes a member from the cluster.

    First moves leadership away, and stops etcd if quorum allows it.
    """

    template = "remove {names}"
    peer_url: str


class ArchiveData(Step):
    """Stops etcd, and renames the data and identity of a removed member to dated names."""

    has_data: bool = True

    @property
    def action(self) -> str:
        """The description of the step, without the reason."""
        if self.has_data:
            return f"archive the data of {self.members[0]}"
        return f"remove the former identity of {self.members[0]}"


class AddLearner(Step):
    """Adds a member to the cluster, as a learner."""

    template = "add {names} as a learner"


class StartLearner(Step):
    """Writes the initial-* settings of the running cluster and the file set, and starts etcd."""

    template = "start {names} as a learner"


class PromoteLearner(Step):
    """Promotes a learner to a voter, after it has received all data."""

    template = "promote {names} to a voter"


class RecordNewMember(Step):
    """Waits until the cluster with the new voter is healthy, then writes its IDs to its host."""

    template = "wait until {names_are} healthy"


class ReplaceMember(Step):
    """Describes what Pulumi does to a member before the rollout. Used only in previews."""

    template = "{names} {step.text}"
    text: str


class Refusal(Record):
    """The reason why no safe change is possible, and the fix."""

    problem: str
    fix: Fix
    issues: tuple[HealthIssue, ...] = ()  # of the members that the fix says to repair
    # Another operation in the same run may resolve the problem, and needs the lock to do so.
    retryable: bool = False

    @property
    def message(self) -> str:
        """The full message: the problem, the health issues and the fix."""
        return str(self.error())

    def error(self) -> RefusalError:
        """Return the exception that makes a command fail with this refusal."""
        parts: tuple[str | HealthIssue, ...] = (self.problem, *self.issues)
        return RefusalError(parts, *self.fix, issues=self.issues, retryable=self.retryable)

    def __str__(self) -> str:
        """Return the full message."""
        return self.message


Plan = tuple[Step, ...]


def is_done(planned: Plan | Refusal) -> bool:
    """Return whether a run ends here with success: no step is left, or only a pause."""
    return not isinstance(planned, Refusal) and all(isinstance(step, Pause) for step in planned)


def plan_json(steps: Plan | Refusal) -> dict[str, object]:
    """Return a plan or a refusal as JSON values."""
    if isinstance(steps, Refusal):
        return error_json(steps.error())
    return {"steps": [str(step) for step in steps]}


def error_json(error: OperationError) -> dict[str, object]:
    """Return an error's message, fix and health issues as JSON values."""
    issues = [
        issue.model_dump(mode="json", include={"member", "message", "evidence", "fix"})
        for issue in error.issues
    ]
    fix = [fix_option.model_dump(mode="json") for fix_option in error.fix]
    kind = "refusal" if isinstance(error, RefusalError) else "error"
    return {kind: str(error), "fix": fix, "issues": issues}
