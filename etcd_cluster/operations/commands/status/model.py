"""The state of the cluster and its members, compared with the configuration."""

import asyncio
from collections.abc import Mapping
from datetime import datetime

from pydantic import Field

from etcd_cluster.operations.commands.shared.rejections import rejected_clients
from etcd_cluster.operations.commands.status.inspection import Inspection, inspect_hosts
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.plan.preview import Preview, preview
from etcd_cluster.operations.plan.summary import NOTHING_TO_CHANGE, health_summary, only_voters
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state import space
from etcd_cluster.operations.state.accounts import UNLOCK, tools_user
from etcd_cluster.operations.state.alarms import reported_alarms
from etcd_cluster.operations.state.authorities import Rotation
from etcd_cluster.operations.state.backups import BackupSummary
from etcd_cluster.operations.state.client_copies import ExpiryWarning, expiry_warnings
from etcd_cluster.operations.state.desired import Desired, DesiredMember, Record
from etcd_cluster.operations.state.fixes import UP, Action, Fix, MoveAway, OnHost, Repair, way
from etcd_cluster.operations.state.health import HealthIssue, health_issues, is_outdated
from etcd_cluster.operations.state.member_list import without_members
from etcd_cluster.operations.state.observed import Observation, ObservedHost

UNITS = "/etc/systemd/"


class MemberStatus(Record):
    """One member. Values that its host does not report are empty."""

    name: str
    host: str
    unit: str = ""
    health: str  # "healthy", or the health issue
    fix: Fix = ()  # of the health issue, or of the changed files
    leader: bool = False
    learner: bool = False
    version: str = ""
    term: int | None = None
    lag: int | None = None  # raft log entries that another member has applied and this one has not
    db_size: int | None = None
    quota: int | None = None
    alarms: tuple[str, ...] = ()
    revision: str = ""  # the revision that the next start uses
    running: str = ""  # the revision that the process was started from
    wanted: str  # the configured revision
    outdated: bool | None = None  # whether one of these two revisions is not the configured one
    uptime: float | None = None  # seconds
    certificates: Mapping[str, datetime] = Field(default={})
    changed: tuple[str, ...] = ()
    held: str = ""  # the run that has locked the host


class ClusterStatus(Record):
    """The cluster and its members."""

    cluster: str
    state: str  # one line
    preview: Preview = Field(serialization_alias="verdict")
    members: tuple[MemberStatus, ...]
    clients: Mapping[str, datetime] = Field(
        default={}
    )  # when the certificate of each client expires
    expiring: tuple[
        ExpiryWarning, ...
    ] = ()  # clients whose certificates, or copies of them, must be replaced
    rejected: tuple[str, ...] = ()  # clients that cannot connect because of a certificate
    denied: tuple[
        str, ...
    ] = ()  # certificates that get 'permission denied', because authentication is on in etcd
    warnings: tuple[str, ...] = ()  # about the size of the database
    renewal: Rotation | None = Field(
        default=None, exclude_if=lambda known: known is None
    )  # of the authorities
    backups: BackupSummary | None = Field(default=None, exclude_if=lambda known: known is None)

    @property
    def as_desired(self) -> bool:
        """Whether every member is healthy and matches the configuration, and no client is locked out."""
        return (
            not self.denied
            and self.preview.steps == NOTHING_TO_CHANGE
            and all(
                one.health == "healthy"
                and one.outdated is False
                and not one.changed
                and not one.alarms
                for one in self.members
            )
        )


async def read_status(desired: Desired, hosts: Hosts) -> ClusterStatus:
    """Observes all hosts and returns the status."""
    seen, inspections, rejected = await asyncio.gather(
        observe(desired, hosts), inspect_hosts(desired, hosts), rejected_clients(desired, hosts)
    )
    return build_status(seen, inspections, desired).model_copy(update={"rejected": rejected})


def build_status(
    seen: Observation, inspections: dict[str, Inspection], desired: Desired
) -> ClusterStatus:
    """The status that follows from these observations."""
    # Voters are healthy without the others: while a member joins, the member list is not the desired one.
    voters = only_voters(seen, desired)
    others = without_members(seen, desired, frozenset(target.name for target in voters.members))
    issues = {
        issue.member: issue for part in (voters, others) for issue in health_issues(seen, part)
    }
    applied = max((host.status.applied for host in seen.hosts if host.status), default=0)
    members = tuple(
        _condition(
            target,
            seen.reached.get(target.name),
            inspections.get(target.name, Inspection()),
            issue=issues.get(target.name),
            applied=applied,
        )
        for target in desired.members
    )
    denied = _denied(inspections, desired)
    return ClusterStatus(
        cluster=desired.cluster,
        state=health_summary(seen, desired),
        preview=_with_findings(preview(seen, desired), members, denied),
        members=members,
        clients=desired.clients,
        denied=denied,
        expiring=expiry_warnings(desired, seen.clock),
        warnings=space.space_warnings(seen, desired),
        renewal=desired.renewal,
        backups=seen.backups,
    )


def _with_findings(
    found: Preview, members: tuple[MemberStatus, ...], denied: tuple[str, ...]
) -> Preview:
    """The preview with a fix for what only `status` finds, if the plan has nothing to do."""
    changed = [one for one in members if one.changed and one.fix]
    if found.fix or not (denied or changed):
        return found
    if denied:
        return found.model_copy(update={"fix": UNLOCK})
    # One member at a time: until `pulumi up` has ended, etcd may lack a file.
    advice = f"{changed[0].name}: {changed[0].fix[0]}"
    return found.model_copy(
        update={"fix": (way(Repair(members=(changed[0].name,))),), "advice": advice}
    )


def _undo(name: str, changed: tuple[str, ...]) -> Fix:
    """`pulumi up` installs missing files again, but keeps changed ones: somebody may have changed them for a reason."""
    actions: list[Action] = [MoveAway(members=(name,), paths=changed)]
    if any(path.startswith(UNITS) for path in changed):
        actions.append(OnHost(members=(name,), command="systemctl daemon-reload"))
    return (
        way(
            *actions,
            UP,
            when="you do not need these changes",
            note="Move the files to another directory.",
        ),
    )


def _denied(inspections: dict[str, Inspection], desired: Desired) -> tuple[str, ...]:
    tools = [tools_user(name) for name, inspected in inspections.items() if inspected.denied]
    accounts = next(
        (inspected.accounts for inspected in inspections.values() if inspected.accounts), None
    )
    clients = accounts.without_rights(desired.clients) if accounts else []
    return tuple(sorted([*tools, *clients]))


def _condition(
    target: DesiredMember,
    host: ObservedHost | None,
    inspected: Inspection,
    *,
    issue: HealthIssue | None,
    applied: int,
) -> MemberStatus:
    health, fix = (issue.words, issue.fix) if issue else ("healthy", ())
    if inspected.changed and not issue:
        fix = _undo(target.name, inspected.changed)
    known = MemberStatus(
        name=target.name,
        host=target.host.address,
        health=health,
        fix=fix,
        wanted=target.revision.id,
    )
    if host is None:
        return known
    values: dict[str, object] = {
        "unit": f"{host.unit.active}/{host.unit.sub}",
        "revision": host.current or "",
        "running": host.running or "",
        "outdated": is_outdated(host, target),
        "quota": inspected.quota,
        "uptime": host.clock - inspected.since if inspected.since else None,
        "certificates": inspected.certificates,
        "changed": inspected.changed,
        "held": inspected.held,
    }
    if host.status:
        values |= {
            "leader": host.is_leader,
            "learner": host.status.learner,
            "version": host.status.version,
            "term": host.status.term,
            "lag": max(0, applied - host.status.applied),
            "db_size": host.status.db_size,
            "alarms": reported_alarms(host.status),
        }
    return known.model_copy(update=values)
