"""Collects the findings that `status`, `pulumi preview` and `pulumi up` print. Pure.

Together with the health issues and the plan, they answer four questions: is the cluster serving,
does it match the configuration, will it survive a reboot, and has it been healthy recently?
"""

from collections.abc import Iterable, Iterator
from typing import get_args

from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.text_layout import paragraphs
from etcd_cluster.plan.accounts.gateway import gateway_findings
from etcd_cluster.plan.accounts.watches import watch_findings
from etcd_cluster.plan.adoption.accounts import password_warnings
from etcd_cluster.plan.adoption.kubeadm import reset_warnings
from etcd_cluster.plan.client_hosts.warnings import client_warnings, switch_reminders
from etcd_cluster.plan.findings.access import access_findings, revoked_key_findings
from etcd_cluster.plan.findings.certificates import due_certificates, unfinished_rotation
from etcd_cluster.plan.findings.missed_changes import missed_changes
from etcd_cluster.plan.findings.next_boot import boot_findings, changed_files
from etcd_cluster.plan.findings.unchecked import unchecked_findings
from etcd_cluster.plan.questions import hosts_of_other_stacks
from etcd_cluster.state.alarms import cluster_alarms
from etcd_cluster.state.causes import by_hand_on, read_journal_text
from etcd_cluster.state.client_copies import expiry_warnings
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.destroy import destroy_problem, options_to_end_destroy
from etcd_cluster.state.finding import ClusterFinding, Notice, Trouble, member_finding
from etcd_cluster.state.links import client_port_findings, link_findings, lost_packet_findings
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.past import past_findings
from etcd_cluster.state.space import space_warnings


def findings(observation: Observation, desired: Desired) -> tuple[ClusterFinding, ...]:
    """Return the cluster's warnings and notices, apart from health issues and planned steps."""
    # Hosts of another stack cause a refusal. Their problems are for that stack to report.
    own = observation.without_inspections(hosts_of_other_stacks(observation, desired))
    return (
        *_destroy_findings(desired),
        *_write_findings(own),
        *revoked_key_findings(own, desired),
        *link_findings(observation),
        *client_port_findings(observation),
        *unchecked_findings(own),
        *changed_files(own),
        *missed_changes(own, desired),
        *boot_findings(own),
        *past_findings(own),
        *lost_packet_findings(own, desired),
        *access_findings(own, desired),
        *watch_findings(observation, desired),
        *gateway_findings(observation.authentication, desired),
        *_notices("authentication", password_warnings(observation.authentication, desired)),
        *_notices("kubeadm_reset", reset_warnings(observation)),
        *_backup_findings(observation, desired),
        *_notices("space", space_warnings(observation, desired)),
        *_client_findings(observation, desired),
        *_notices("risk", switch_reminders(observation, desired)),
        *due_certificates(own, desired),
        *unfinished_rotation(desired),
        *_notices("risk", desired.last_run.risks if desired.last_run else ()),
    )


def is_trouble(finding: ClusterFinding) -> bool:
    """Return whether the finding means that the cluster needs attention, unlike a mere notice."""
    return finding.kind in get_args(Trouble)


def _notices(kind: Notice, texts: Iterable[str]) -> Iterator[ClusterFinding]:
    return (ClusterFinding(kind=kind, message=text) for text in texts)


def _destroy_findings(desired: Desired) -> Iterator[ClusterFinding]:
    if desired.last_run and (stage := desired.last_run.destroy):
        message = destroy_problem(desired.cluster, stage)
        fix = options_to_end_destroy(stage)
        yield ClusterFinding(kind="unfinished_destroy", message=message, fix=fix)


def _write_findings(observation: Observation) -> Iterator[ClusterFinding]:
    """Yield a finding if the test write has failed, unless an alarm explains that."""
    for name, inspection in observation.inspections.items():
        if inspection.write_error and not cluster_alarms(observation):
            journal = by_hand_on(name, "read_journal", read_journal_text("the host"))
            message = f"etcd has not accepted a write: {inspection.write_error}"
            yield member_finding("no_write", (name,), message, (fix_option(journal),))


def _backup_findings(observation: Observation, desired: Desired) -> Iterator[ClusterFinding]:
    backups = observation.backups
    if backups and backups.warnings:
        heading = f"the backups of {desired.cluster} need attention:"
        lines = [f"  - {warning}" for warning in backups.warnings]
        yield ClusterFinding(kind="backups", message=paragraphs([heading, *lines]))


def _client_findings(observation: Observation, desired: Desired) -> Iterator[ClusterFinding]:
    for expiry in expiry_warnings(desired, observation.clock):
        yield ClusterFinding(kind="expiring", message=expiry.message, fix=expiry.fix)
    for problem in client_warnings(observation, desired):
        message = f"{problem.name}: {problem.message}"
        yield ClusterFinding(kind="client_host", message=message, fix=problem.fix)
