"""Turns findings into refusals. Pure."""

from collections.abc import Collection, Iterable

from etcd_cluster.advice.fixes import Fix
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.etcd import paths
from etcd_cluster.plan.findings.next_boot import boot_findings, changed_files
from etcd_cluster.plan.findings.unchecked import unchecked_findings
from etcd_cluster.plan.refusals import after_repair
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.finding import ClusterFinding
from etcd_cluster.state.inspection import Inspection
from etcd_cluster.state.links import client_port_findings
from etcd_cluster.state.observed import Observation

DROP_INS = f"{paths.UNIT}.d/"


def refuse_findings(problem: str, found: Iterable[ClusterFinding]) -> Refusal | None:
    """Return a refusal that asks to repair these findings, or None if none concerns a member."""
    issues = [
        HealthIssue(member=name, message=finding.detail or finding.message, fix=finding.fix)
        for finding in found
        for name in finding.members
    ]
    return after_repair(problem, issues) if issues else None


def is_reported(finding: ClusterFinding, issues: Collection[HealthIssue], fix: Fix) -> bool:
    """Return whether an error message with these `issues` and `fix` already states `finding`."""
    if finding.kind == "client_host":  # its fix is specific to the host
        return bool(finding.fix) and all(option in fix for option in finding.fix)
    same = [
        one for one in issues if one.message == finding.detail or one.headline == finding.message
    ]
    return bool(finding.members) and {issue.member for issue in same}.issuperset(finding.members)


def refuse_reboots(observation: Observation, names: Collection[str]) -> Refusal | None:
    """Return a refusal if rebooting the hosts `names` could make etcd unavailable to clients.

    That is the case if etcd on one of these hosts would not serve after a reboot, or if another
    member's client port is unreachable. A reboot has no rollback, so it is also refused if
    installed files were changed or not checked. Drop-ins are allowed: no setting replaces them.
    """
    found = [one for one in boot_findings(observation) if one.members[0] in names]
    return _refuse_stops("a reboot", found, observation, names)


def refuse_restarts(observation: Observation, names: Collection[str]) -> Refusal | None:
    """Return a refusal as `refuse_reboots` does, but ignore what only a boot would break."""
    found = [one for one in boot_findings(observation) if one.members[0] in names]
    found = [one for one in found if one.kind == "unreadable_files"]
    return _refuse_stops("a restart", found, observation, names)


def _refuse_stops(
    event: str, found: Iterable[ClusterFinding], observation: Observation, names: Collection[str]
) -> Refusal | None:
    closed = [one for one in client_port_findings(observation) if set(one.members) != set(names)]
    return refuse_findings(
        f"{event} would make a member unavailable to its clients.", [*found, *closed]
    ) or _refuse_unchecked_files(event, observation, names)


def _refuse_unchecked_files(
    event: str, observation: Observation, names: Collection[str]
) -> Refusal | None:
    inspections = {}
    for name, inspection in observation.inspections.items():
        if name in names:
            changed = (path for path in inspection.changed if not path.startswith(DROP_INS))
            inspections[name] = Inspection(changed=tuple(changed), problem=inspection.problem)
    files = Observation(hosts=observation.hosts, inspections=inspections)
    return refuse_findings(
        f"after {event}, etcd would start with files that have passed no health check.",
        [*changed_files(files), *unchecked_findings(files)],
    )
