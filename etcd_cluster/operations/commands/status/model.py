"""The state of the cluster and its members, compared with the configuration."""

import asyncio
from collections.abc import Mapping
from datetime import datetime
from operator import not_

from pydantic import Field

from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.operations.commands.shared.rejections import rejected_clients
from etcd_cluster.operations.commands.status.accounts import (
    AuthenticationStatus,
    authentication_status,
    denied_users,
    read_authentication,
)
from etcd_cluster.operations.commands.status.client_hosts import (
    ClientHostStatus,
    KubeadmConfigStatus,
    client_host_statuses,
    kubeadm_config_statuses,
)
from etcd_cluster.operations.commands.status.inspection import Inspection, inspect_hosts
from etcd_cluster.operations.observe.client_hosts.read import observe_with_clients
from etcd_cluster.operations.plan.accounts.gateway import gateway_fix
from etcd_cluster.operations.plan.accounts.order import account_warnings
from etcd_cluster.operations.plan.preview.preview import Preview, preview
from etcd_cluster.operations.plan.preview.summary import (
    NOTHING_TO_CHANGE,
    health_summary,
    only_voters,
)
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state import space
from etcd_cluster.operations.state.accounts import UNLOCK, Accounts
from etcd_cluster.operations.state.alarms import reported_alarms
from etcd_cluster.operations.state.authorities import Rotation
from etcd_cluster.operations.state.backups.reports import BackupSummary
from etcd_cluster.operations.state.client_copies import ExpiryWarning, expiry_warnings
from etcd_cluster.operations.state.desired import Desired, DesiredMember, Record
from etcd_cluster.operations.state.fixes import UP, Action, Fix, MoveAway, OnHost, Repair, way
from etcd_cluster.operations.state.health import HealthIssue, health_issues, is_outdated
from etcd_cluster.operations.state.links import link_warnings
from etcd_cluster.operations.state.member_list import has_lost_data, listed_entry, without_members
from etcd_cluster.operations.state.observed import BrokenLink, Observation, ObservedHost

UNITS = "/etc/systemd/"
HEALTHY = "healthy"
RUNS_WITHOUT_DATA = "etcd still runs, but its data are missing on the disk"


class MemberStatus(Record):
    """One member. Values that its host does not report are empty."""

    name: str
    host: str
    unit: str = ""
    health: str  # HEALTHY, or the health issue
    fix: Fix = ()  # of the health issue, or of the changed files
    leader: bool = False
    learner: bool = False
    version: str = ""
    term: int | None = None
    lag: int | None = None  # raft log entries that another member has applied and this one has not
    db_size: int | None = None
    quota: int | None = None
    alarms: tuple[str, ...] = ()
    revision: str = ""  # the file set that the next start uses
    running: str = ""  # the file set that the process was started from
    wanted: str  # the configured file set
    outdated: bool | None = None  # whether one of these two file sets is not the configured one
    uptime: float | None = None  # seconds
    certificates: Mapping[str, datetime] = Field(default={})
    changed: tuple[str, ...] = ()
    held: str = ""  # the run that has locked the host

    @property
    def is_healthy(self) -> bool:
        """Whether the member has no health issue."""
        return self.health == HEALTHY

    @property
    def is_as_desired(self) -> bool:
        """Whether the member is healthy and matches the configuration."""
        return self.is_healthy and self.outdated is False and not self.changed and not self.alarms


class ClusterStatus(Record):
    """The cluster and its members."""

    cluster: str
    state: str  # one line
    preview: Preview = Field(serialization_alias="verdict")
    # Keys whose edits wait for `pulumi up`. All other fields compare the hosts with the last run.
    edits: tuple[str, ...] = Field(default=(), exclude_if=not_)
    members: tuple[MemberStatus, ...]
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
    warnings: tuple[str, ...] = ()  # about broken links, rights, and the size of the database
    renewal: Rotation | None = Field(default=None, exclude_if=lambda value: value is None)
    backups: BackupSummary | None = Field(default=None, exclude_if=lambda value: value is None)

    @property
    def client_parts(self) -> tuple[ClientHostStatus | KubeadmConfigStatus, ...]:
        """All that follows the cluster outside of its members."""
        return (*self.client_hosts, *self.kubeadm_configs)

    @property
    def as_desired(self) -> bool:
        """Whether every member is as desired, no step is planned, and no client is locked out."""
        if self.denied or self.broken_links or self.preview.steps != NOTHING_TO_CHANGE:
            return False
        if self.authentication and self.authentication.open_users:
            return False
        if any(part.problem for part in self.client_parts):
            return False
        return all(member.is_as_desired for member in self.members)


async def read_status(desired: Desired, hosts: Hosts) -> ClusterStatus:
    """Observes all hosts and returns the status."""
    status, _ = await read_status_and_accounts(desired, hosts)
    return status


async def read_status_and_accounts(
    desired: Desired, hosts: Hosts
) -> tuple[ClusterStatus, Accounts]:
    """The status, and the accounts that it can name. A second read of them could fail."""
    seen, inspections, rejected = await asyncio.gather(
        observe_with_clients(desired, hosts),
        inspect_hosts(desired, hosts),
        rejected_clients(desired, hosts),
    )
    authentication = await read_authentication(seen, inspections, desired, hosts)
    seen = copy_with(seen, authentication=authentication)
    status = copy_with(build_status(seen, inspections, desired), rejected=rejected)
    accounts = authentication.accounts if authentication else None
    return status, accounts or Accounts()


def build_status(
    seen: Observation, inspections: dict[str, Inspection], desired: Desired
) -> ClusterStatus:
    """The status that follows from these observations."""
    issues = _issues_by_member(seen, desired)
    members = tuple(
        _member_status(
            target, seen, inspections.get(target.name, Inspection()), issues.get(target.name)
        )
        for target in desired.members
    )
    denied = denied_users(seen, inspections, desired)
    is_locked_out = bool(denied) and desired.authentication is None
    client_hosts = client_host_statuses(seen, desired)
    planned = _with_findings(preview(seen, desired), members, is_locked_out=is_locked_out)
    fix = planned.fix or gateway_fix(seen.authentication, desired)  # the warning has its text
    return ClusterStatus(
        cluster=desired.cluster,
        state=_first_line(seen, desired),
        preview=copy_with(planned, fix=fix),
        members=members,
        clients=desired.clients,
        client_hosts=client_hosts,
        kubeadm_configs=kubeadm_config_statuses(seen, desired),
        denied=denied,
        authentication=authentication_status(seen, desired),
        expiring=expiry_warnings(desired, seen.clock),
        broken_links=seen.broken_links,
        warnings=(
            *link_warnings(seen),
            *account_warnings(seen, desired),
            *space.space_warnings(seen, desired),
        ),
        renewal=desired.renewal,
        backups=seen.backups,
    )


def _first_line(seen: Observation, desired: Desired) -> str:
    """The summary counts the members of the cluster. The table also has those that must join."""
    summary = health_summary(seen, desired)
    absent = [name for name in desired.names if not listed_entry(seen, desired, name)]
    if seen.member_list and absent:
        return f"{summary}; not in the cluster: {', '.join(absent)}"
    return summary


def _issues_by_member(seen: Observation, desired: Desired) -> dict[str, HealthIssue]:
    """Checks the voters apart: while a member joins, the member list is not the desired one."""
    voters = only_voters(seen, desired)
    others = without_members(seen, desired, frozenset(voters.names))
    issues = [*health_issues(seen, voters), *health_issues(seen, others)]
    by_member = {issue.member: issue for issue in issues}
    for name in seen.reached.keys() & others.names:
        entry = listed_entry(seen, desired, name)
        if entry and has_lost_data(seen, seen[name], entry):
            by_member.setdefault(name, HealthIssue(member=name, words=RUNS_WITHOUT_DATA))
    return by_member


def _with_findings(
    planned: Preview, members: tuple[MemberStatus, ...], *, is_locked_out: bool
) -> Preview:
    """The preview with a fix for what only `status` finds, if the plan has nothing to do."""
    # `pulumi up` alone would get 'permission denied' too.
    if is_locked_out and planned.fix in {(), (way(UP),)}:
        return copy_with(planned, fix=UNLOCK)
    if planned.fix:
        return planned
    for member in members:
        # One member at a time: until `pulumi up` has ended, etcd may lack a file.
        if member.changed and member.fix:
            repair = way(Repair(members=(member.name,)))
            advice = f"{member.name}: {member.fix[0]}"
            return copy_with(planned, fix=(repair,), advice=advice)
    return planned


def _changed_files_fix(name: str, changed: tuple[str, ...]) -> Fix:
    """`pulumi up` installs missing files again, but keeps changed ones: they may have a reason."""
    actions: list[Action] = [MoveAway(members=(name,), paths=changed)]
    if any(path.startswith(UNITS) for path in changed):
        actions.append(OnHost(members=(name,), command="systemctl daemon-reload"))
    note = "Move the files to another directory."
    return (way(*actions, UP, when="you do not need these changes", note=note),)


def _member_status(
    target: DesiredMember, seen: Observation, inspection: Inspection, issue: HealthIssue | None
) -> MemberStatus:
    health = HEALTHY
    fix: Fix = ()
    if issue:
        health, fix = issue.words, issue.fix
    elif inspection.changed:
        fix = _changed_files_fix(target.name, inspection.changed)
    member = MemberStatus(
        name=target.name,
        host=target.host.address,
        health=health,
        fix=fix,
        wanted=target.revision.id,
    )
    host = seen.reached.get(target.name)
    if host is None:
        return member
    member = _with_host_values(member, host, target, inspection)
    return _with_etcd_values(member, host, seen)


def _with_host_values(
    member: MemberStatus, host: ObservedHost, target: DesiredMember, inspection: Inspection
) -> MemberStatus:
    """With the fields that every reachable host has."""
    return copy_with(
        member,
        unit=f"{host.unit.active}/{host.unit.sub}",
        revision=host.current or "",
        running=host.running or "",
        outdated=is_outdated(host, target),
        quota=inspection.quota,
        uptime=host.clock - inspection.since if inspection.since else None,
        certificates=inspection.certificates,
        changed=inspection.changed,
        held=inspection.held,
    )


def _with_etcd_values(member: MemberStatus, host: ObservedHost, seen: Observation) -> MemberStatus:
    """With the fields that etcd reports; none if it does not answer."""
    if not host.status:
        return member
    most_applied = max(status.applied for status in seen.statuses.values())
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
