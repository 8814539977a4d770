"""Reports checks that could not run, so that they never count as passed. Pure."""

from collections import defaultdict
from collections.abc import Iterator

from etcd_cluster.advice.actions import ByHand, Wait
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.state.finding import ClusterFinding, member_finding
from etcd_cluster.state.inspection import Probe
from etcd_cluster.state.observed import Observation

SUBJECTS: dict[Probe, str] = {
    "lost_packets": "lost peer packets",
    "metrics_port": "other processes on the new ports.metrics",
    "links": "the links to other members",
    "client_ports": "the client ports of other members",
    "rejections": "rejected clients in 'journalctl -u etcd'",
    "users": "the users of etcd",
    "inspection": "the files and the journal",
    "certificates": "the dates of certificates",
    "checksums": "changes of files",
    "access": "the permissions of the user etcd on its files",
    "mounts": "the mounts of the next boot",
    "firewalld": "the permanent rules of firewalld",
    "journal": "crashes, slow disks and elections",
}
WAIT = fix_option(Wait(until="the next check"), when="the host was only busy")


def unchecked_findings(observation: Observation) -> Iterator[ClusterFinding]:
    """Yield a finding for each check that could not run on reachable hosts, grouped by reason."""
    names_by_message = defaultdict(list)
    for name, probe, reason in sorted(_failures(observation)):
        if name not in observation.why_unreachable:  # then its health issue has the reason
            names_by_message[f"{SUBJECTS[probe]} were not checked: {reason}"].append(name)
    for message, names in names_by_message.items():
        members = tuple(names)
        repair = ByHand(
            task="repair_probe",
            text="on the host, remove the cause of this error",
            members=members,
        )
        yield member_finding("not_checked", members, message, (fix_option(repair), WAIT))


def _failures(observation: Observation) -> Iterator[tuple[str, Probe, str]]:
    for probe, reasons in observation.failed_probes.items():
        for name, reason in reasons.items():
            yield name, probe, reason
    for name, inspection in observation.inspections.items():
        if inspection.problem:
            yield name, "inspection", inspection.problem
        for probe, reason in inspection.failed_probes.items():
            yield name, probe, reason
    users = observation.authentication
    if users and users.through and users.accounts is None and not users.is_denied:
        yield users.through, "users", users.complaint
