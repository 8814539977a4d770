"""What the commands for one member share.

They observe the member's own host first, and the other hosts only if that is not enough.
"""

from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.ssh import etcdctl
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Observation
from etcd_cluster.operations.state.unreachable import host_problem


def with_only_members(desired: Desired, *names: str) -> Desired:
    """The desired state without all other members."""
    return copy_with(desired, members=tuple(map(desired.target, names)))


def require_all_members(desired: Desired) -> None:
    """OperationError with the reason if the other members are not known."""
    if desired.export_error:
        raise OperationError(desired.export_error)


async def read_healthy_urls(seen: Observation, desired: Desired, hosts: Hosts) -> frozenset[str]:
    """The client URLs of all healthy members, checked from a member that has quorum."""
    names = [host.name for host in seen.hosts if host.status and host.has_quorum]
    if not names:
        return frozenset()
    endpoint = desired.member(names[0]).loopback_client_url
    healths = await etcdctl.read_health(names[0], endpoint, hosts)
    return frozenset(health.client_url for health in healths if health.healthy)


def not_stopped_text(name: str, seen: Observation) -> str:
    """The progress line for a member whose host is unreachable."""
    reason = seen.why_unreachable[name]
    return f"{name}: etcd was not stopped, because {host_problem(reason)} ({reason})"
