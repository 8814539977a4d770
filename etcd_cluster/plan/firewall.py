"""Updates the firewall on all hosts before a member needs a connection. Pure.

The firewall, /etc/hosts and the endpoints depend on the member list. They are not part of a file
set, so that a membership change does not restart the other members.
"""

from dataclasses import replace
from urllib.parse import urlsplit

from etcd_cluster.etcd.firewall import ClusterFiles, Networks, cluster_files
from etcd_cluster.etcd.members import Member
from etcd_cluster.plan.questions import names_of
from etcd_cluster.plan.steps import Bootstrap, CorrectPeerUrl, Plan, Refusal, UpdateFirewall
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_list import leaving_urls
from etcd_cluster.state.observed import Observation


def desired_firewall(observation: Observation, desired: Desired) -> ClusterFiles:
    """Return the firewall files for all hosts. Leaving members stay allowed until removed."""
    urls = leaving_urls(observation, desired)
    members = list(desired.voters)
    for entry in observation.member_list:
        if entry.peer_url in urls:
            address = urlsplit(entry.peer_url).hostname or ""
            members.append(Member(name=entry.name, address=address, ports=desired.ports))
    return cluster_files(members, _networks(desired))


def restore_firewall(desired: Desired, *, closed: bool) -> ClusterFiles:
    """Return firewall files that allow only the desired members. `closed` blocks clients."""
    return cluster_files(desired.voters, replace(_networks(desired), closed=closed))


def _networks(desired: Desired) -> Networks:
    return Networks(
        client=desired.client_networks,
        metrics=desired.metrics_networks,
        opens_host=desired.open_firewall,
    )


def with_firewall_step(
    plan: Plan | Refusal, observation: Observation, desired: Desired
) -> Plan | Refusal:
    """Prepend an UpdateFirewall step to the plan if any host's firewall is outdated.

    Refusals, bootstraps and plans for an existing cluster without quorum are returned unchanged.
    """
    if isinstance(plan, Refusal):
        return plan
    if plan and isinstance(plan[0], Bootstrap):
        return plan  # a bootstrap updates the firewalls itself
    if plan and isinstance(plan[0], CorrectPeerUrl):
        return plan  # the wrong URL must not get into the rules
    if observation.has_member_files and not observation.has_quorum:
        return plan  # the member list is not known, and a stricter firewall could block a member
    digest = desired_firewall(observation, desired).digest
    outdated = names_of(host for host in observation.hosts if host.files != digest)
    if not outdated:
        return plan
    reason = "its rules or /etc/hosts do not match the configuration"
    return (UpdateFirewall(members=outdated, reason=reason), *plan)
