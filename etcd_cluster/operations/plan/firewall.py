"""Updates the firewall on all hosts before a member needs a connection. Pure."""

from dataclasses import replace
from urllib.parse import urlsplit

from etcd_cluster.etcd.firewall import ClusterFiles, Networks, cluster_files
from etcd_cluster.etcd.members import Member
from etcd_cluster.operations.plan.steps import Bootstrap, Plan, Refusal, UpdateFirewall
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation


def desired_firewall(seen: Observation, desired: Desired) -> ClusterFiles:
    """The desired firewall of every host. It allows members that leave until the cluster has removed them."""
    wanted = {member.peer_url for member in desired.voters}
    leaving_urls = [
        Member(
            name=entry.name, address=urlsplit(entry.peer_url).hostname or "", ports=desired.ports
        )
        for entry in seen.entries or ()
        if entry.peer_url not in wanted
    ]
    return cluster_files([*desired.voters, *leaving_urls], _networks(desired))


def restore_firewall(desired: Desired, *, closed: bool) -> ClusterFiles:
    """The firewall during a restore, in which only the desired members have a part; `closed` keeps all clients out."""
    return cluster_files(desired.voters, replace(_networks(desired), closed=closed))


def _networks(desired: Desired) -> Networks:
    return Networks(client=desired.client_networks, metrics=desired.metrics_networks)


def with_firewall_step(plan: Plan | Refusal, seen: Observation, desired: Desired) -> Plan | Refusal:
    """The plan, after a step that updates outdated firewalls. A bootstrap updates the firewalls itself.

    Without quorum the member list is not known, and a stricter firewall could block a member of the cluster.
    """
    bootstrap = isinstance(plan, tuple) and plan and isinstance(plan[0], Bootstrap)
    unknown = seen.entries is None and any(host.has_member_files for host in seen.hosts)
    if isinstance(plan, Refusal) or bootstrap or unknown:
        return plan
    digest = desired_firewall(seen, desired).digest
    names = tuple(host.name for host in seen.hosts if host.files != digest)
    update = UpdateFirewall(
        members=names, reason="its rules or /etc/hosts do not match the configuration"
    )
    return (update, *plan) if names else plan
