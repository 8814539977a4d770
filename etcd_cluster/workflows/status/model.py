"""The state of the cluster and its members, compared with the configuration."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from operator import not_
from urllib.parse import urlsplit

from pydantic import Field

from etcd_cluster.advice.actions import UP, RevertKeys
from etcd_cluster.advice.fixes import Fix, FixOption, Repair, fix_option
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.record import Record
from etcd_cluster.observe.client_hosts.read import observe_with_clients
from etcd_cluster.observe.findings import with_inspections
from etcd_cluster.observe.store import with_store
from etcd_cluster.plan.findings.access import denied_users
from etcd_cluster.plan.findings.findings import is_trouble
from etcd_cluster.plan.findings.verdict import judge_cluster
from etcd_cluster.plan.preview.preview import Preview
from etcd_cluster.plan.preview.summary import GONE, health_summary
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.adoption.urls import is_loopback
from etcd_cluster.state.alarms import reported_alarms
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.backups.reports import BackupSummary
from etcd_cluster.state.client_copies import ExpiryWarning, expiry_warnings
from etcd_cluster.state.desired import Desired, DesiredMember
from etcd_cluster.state.finding import ClusterFinding
from etcd_cluster.state.health import is_outdated
from etcd_cluster.state.inspection import Inspection
from etcd_cluster.state.member_list import listed_entry, unconfigured_entries
from etcd_cluster.state.observed import BrokenLink, Entry, Observation, ObservedHost, Vote
from etcd_cluster.state.votes import member_vote
from etcd_cluster.workflows.status.accounts import AuthenticationStatus, authentication_status
from etcd_cluster.workflows.status.client_hosts import (
    ClientHostStatus,
    KubeadmConfigStatus,
    client_host_statuses,
    kubeadm_config_statuses,
)
from etcd_cluster.workflows.status.edits import WaitingEdits

HEALTHY = "healthy"
# Kinds of findings that have their own JSON key, and so are not repeated in `warnings`.
WITH_OWN_KEY = {"backups", "changed_files", "client_host", "denied", "expiring", "rejected_client"}


class MemberStatus(Record):
    """The status of one member. Values that its host does not report are empty."""

    name: str
    host: str
    unit: str = ""
    health: str  # HEALTHY, or the health issue
    # Its latest log lines and the state of its process, or the line that proves the cause.
    evidence: tuple[str, ...] = Field(default=(), exclude_if=not_)
    fix: Fix = ()  # of the health issue, or of its first finding
    vote: Vote  # also known if its host was not read
    leader: bool = False
    learner: bool = False
    version: str = ""
    term: int | None = None
    lag: int | None = None  # raft log entries that another member has applied and this one has not
    db_size: int | None = None
    quota: int | None = None
    alarms: tuple[str, ...] = ()
    alarms_in_health: tuple[str, ...] = Field(default=(), exclude=True)
    file_set: str = Field(default="", serialization_alias="revision")  # for the next start
    running: str = ""  # the file set that the process was started from
    wanted: str  # the configured file set; empty if the member is not configured
    outdated: bool | None = None  # whether one of these two file sets is not the configured one
    uptime: float | None = None  # seconds
    certificates: Mapping[str, datetime] = Field(default={})
    changed: tuple[str, ...] = ()
    held: str = ""  # the run that has locked the host

    @property
    def is_healthy(self) -> bool:
        """Whether the member has no health issue."""
        return self.health == HEALTHY


class ClusterStatus(Record):
    """The status of the cluster and its members."""

    cluster: str
    state: str  # one line
    problems: tuple[str, ...] = ()  # why the cluster needs attention
    preview: Preview = Field(serialization_alias="verdict")
    # Configuration keys with pending edits. All other fields compare the hosts with the last run.
    edits: tuple[str, ...] = Field(default=(), exclude_if=not_)
    configuration_errors: str = Field(default="", exclude_if=not_)
    edits_not_checked: str = Field(default="", exclude_if=not_)  # the reason
    members: tuple[MemberStatus, ...]
    findings: tuple[ClusterFinding, ...] = ()
    broken_links: tuple[BrokenLink, ...] = Field(default=(), exclude_if=not_)
    # When the certificate of each client expires.
    clients: Mapping[str, datetime] = Field(default={})
    client_hosts: tuple[ClientHostStatus, ...] = Field(default=(), exclude_if=not_)
    kubeadm_configs: tuple[KubeadmConfigStatus, ...] = Field(default=(), exclude_if=not_)
    # Clients whose certificates, or copies of them, must be replaced.
    expiring: tuple[ExpiryWarning, ...] = ()
    rejected: tuple[str, ...] = ()  # clients that cannot connect because of a certificate
    # Certificates that get 'permission denied', because authentication is on in etcd.
    denied: tuple[str, ...] = ()
    # None: it is neither configured nor on.
    authentication: AuthenticationStatus | None = Field(
        default=None, exclude_if=lambda value: value is None
    )
    warnings: tuple[str, ...] = ()  # the findings without their own JSON key, as text
    renewal: Rotation | None = Field(default=None, exclude_if=lambda value: value is None)
    backups: BackupSummary | None = Field(default=None, exclude_if=lambda value: value is None)

    @property
    def client_parts(self) -> tuple[ClientHostStatus | KubeadmConfigStatus, ...]:
        """The statuses of the client hosts and the kubeadm-config ConfigMaps."""
        return (*self.client_hosts, *self.kubeadm_configs)

    @property
    def as_desired(self) -> bool:
        """Whether the cluster is healthy and matches the desired state."""
        return not self.problems

    @property
    def has_warning(self) -> bool:
        """Whether there is any finding, pending edit or problem with the configuration."""
        return any((self.findings, self.edits, self.configuration_errors, self.edits_not_checked))


async def read_status(desired: Desired, hosts: Hosts) -> ClusterStatus:
    """Observe all hosts, and return the cluster's health and its differences from `desired`."""
    return build_status(await observe_for_status(desired, hosts), desired)


async def observe_for_status(desired: Desired, hosts: Hosts) -> Observation:
    """Return an observation with everything that `build_status` needs."""
    observation = await observe_with_clients(desired, hosts)
    observation = await with_inspections(observation, desired, hosts, whole=True, writes=True)
    return await with_store(observation, hosts)


def build_status(observation: Observation, desired: Desired) -> ClusterStatus:
    """Build the cluster status from an observation."""
    verdict = judge_cluster(observation, desired)
    issues = verdict.issues
    found = verdict.findings
    members = [
        _member_status(one, observation, issues.get(one.name), found) for one in desired.members
    ]
    members += [
        _unconfigured_status(entry, observation)
        for entry in unconfigured_entries(observation, desired)
    ]
    return ClusterStatus(
        cluster=desired.cluster,
        state=_first_line(observation, desired),
        problems=verdict.problems,
        preview=_with_findings(verdict.preview, found),
        members=tuple(members),
        findings=found,
        clients=desired.known_clients,
        client_hosts=client_host_statuses(observation, desired),
        kubeadm_configs=kubeadm_config_statuses(observation, desired),
        rejected=observation.rejected,
        denied=denied_users(observation, desired),
        authentication=authentication_status(observation, desired),
        expiring=expiry_warnings(desired, observation.clock),
        broken_links=observation.known_broken_links,
        warnings=tuple(str(finding) for finding in found if finding.kind not in WITH_OWN_KEY),
        renewal=desired.renewal,
        backups=observation.backups,
    )


def with_edits(status: ClusterStatus, edits: WaitingEdits) -> ClusterStatus:
    """Return the status with the configuration edits that `pulumi up` has not applied yet.

    If the configuration is invalid, fixes that run `pulumi up` say to revert the edits first.
    """
    planned = status.preview
    if edits.errors:
        planned = copy_with(planned, fix=tuple(map(_after_correction, planned.fix)))
    return copy_with(
        status,
        preview=planned,
        edits=edits.keys,
        configuration_errors=edits.errors,
        edits_not_checked=edits.not_checked,
    )


def _after_correction(advice: FixOption) -> FixOption:
    if UP not in advice.actions:
        return advice
    return copy_with(advice, actions=(RevertKeys(), *advice.actions))


def _first_line(observation: Observation, desired: Desired) -> str:
    """Return the health summary, plus the configured members that are not in the cluster."""
    summary = health_summary(observation, desired)
    absent = [name for name in desired.names if not listed_entry(observation, desired, name)]
    if observation.member_list and absent:
        return f"{summary}; not in the cluster: {', '.join(absent)}"
    return summary


def _with_findings(planned: Preview, found: Sequence[ClusterFinding]) -> Preview:
    """Return the preview `planned`, with the fix of a serious finding if it has no usable fix.

    The advice to run `pulumi up` is not usable if etcd would deny that run access.
    """
    troubles = [finding for finding in found if is_trouble(finding) and finding.fix]
    denial = next((finding for finding in troubles if finding.kind == "denied"), None)
    if denial and planned.fix in {
        (),
        (fix_option(UP),),
    }:  # that run would get 'permission denied' too
        return copy_with(planned, fix=denial.fix)
    if planned.fix or not troubles:
        return planned
    # Repair one member at a time: until `pulumi up` finishes, etcd may be missing a file.
    first = troubles[0]
    is_of_files = first.kind == "changed_files"
    return copy_with(
        planned, fix=(fix_option(Repair(members=first.members)),) if is_of_files else first.fix
    )


def _host_address(target: DesiredMember) -> str:
    """Return the host's SSH address, or the member's address if SSH uses a local forwarded port."""
    return target.address if is_loopback(target.host.address) else target.host.address


def _member_status(
    target: DesiredMember,
    observation: Observation,
    issue: HealthIssue | None,
    found: Sequence[ClusterFinding],
) -> MemberStatus:
    own = [one.fix for one in found if one.members == (target.name,) and is_trouble(one)]
    member = MemberStatus(
        name=target.name,
        host=_host_address(target),
        health=issue.message if issue else HEALTHY,
        evidence=issue.evidence if issue else (),
        alarms_in_health=issue.alarms if issue else (),
        fix=issue.fix if issue else next(iter(own), ()),
        vote=member_vote(observation, target.name),
        wanted=target.file_set.id,
    )
    host = observation.reached.get(target.name)
    if host is None:
        return member
    member = _with_host_values(
        member, host, target, observation.inspections.get(host.name, Inspection())
    )
    return _with_etcd_values(member, host, observation)


def _unconfigured_status(entry: Entry, observation: Observation) -> MemberStatus:
    """Return the status of a member that is in etcd but not configured, as its peers report it."""
    leaders = {status.leader for status in observation.statuses.values()}
    return MemberStatus(
        name=entry.name or entry.peer_url,
        host=urlsplit(entry.peer_url).hostname or "",
        health=GONE if entry.peer_url in observation.failed else HEALTHY,
        vote="unknown" if entry.learner or entry.peer_url in observation.failed else "votes",
        leader=entry.id in leaders,
        learner=entry.learner,
        wanted="",
    )


def _with_host_values(
    member: MemberStatus, host: ObservedHost, target: DesiredMember, inspection: Inspection
) -> MemberStatus:
    """Return `member` with its host's unit state, file sets, quota, uptime and certificates."""
    return copy_with(
        member,
        unit=f"{host.unit.active}/{host.unit.sub}",
        file_set=host.current or "",
        running=host.running or "",
        outdated=is_outdated(host, target),
        quota=inspection.quota,
        uptime=host.clock - inspection.since if inspection.since else None,
        certificates=inspection.certificates,
        changed=inspection.changed,
        held=inspection.held,
    )


def _with_etcd_values(
    member: MemberStatus, host: ObservedHost, observation: Observation
) -> MemberStatus:
    """Return `member` with the values that etcd reports, or unchanged if etcd does not respond."""
    if not host.status:
        return member
    most_applied = max(status.applied for status in observation.statuses.values())
    return copy_with(
        member,
        leader=host.is_leader,
        learner=host.status.learner,
        version=host.status.version,
        term=host.status.term,
        lag=most_applied - host.status.applied,
        db_size=host.status.db_size,
        alarms=reported_alarms(host.status),
    )
