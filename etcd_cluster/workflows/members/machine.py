"""Helpers for the workflows that act on a single member.

They observe the member's own host first, and the other hosts only if that is not enough.
"""

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.ssh import etcdctl
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_notes import MemberNotes
from etcd_cluster.state.observed import Observation


def require_all_members(notes: MemberNotes) -> None:
    """Raise OperationError if `notes` records that reading the stack's member list failed."""
    if notes.export_error:
        raise OperationError(notes.export_error)


async def read_healthy_urls(
    observation: Observation, desired: Desired, hosts: Hosts
) -> frozenset[str]:
    """Return the client URLs of all healthy members. Empty if no observed member has quorum."""
    names = [host.name for host in observation.hosts if host.status and host.has_quorum]
    if not names:
        return frozenset()
    endpoint = desired.member(names[0]).loopback_client_url
    healths = await etcdctl.read_health(names[0], endpoint, hosts)
    return frozenset(health.client_url for health in healths if health.healthy)


def not_stopped_text(name: str, observation: Observation) -> str:
    """Return the message that etcd was not stopped because the member's host is unreachable."""
    host = observation.unreachable_host(name)
    return f"{name}: etcd was not stopped, because {host.problem}: {host.reason}"
