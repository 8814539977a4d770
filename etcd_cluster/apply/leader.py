"""Requests that go to the leader of the cluster."""

from collections.abc import Iterable

from etcd_cluster.advice.errors import ChangedError
from etcd_cluster.apply.scripts import etcdctl_seconds
from etcd_cluster.local.progress import print_progress
from etcd_cluster.ssh import etcdctl
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation, ObservedHost


def leader_among(candidates: Iterable[ObservedHost]) -> str:
    """Return the name of the leader among `candidates`, or else of the first with quorum.

    Raise ChangedError if none has quorum.
    """
    hosts = list(candidates)
    with_quorum = [host for host in hosts if host.status and host.has_quorum]
    if not with_quorum:
        names = ", ".join(host.name for host in hosts)
        raise ChangedError(f"no member that can take this request ({names}) has quorum any more")
    return next((host.name for host in with_quorum if host.is_leader), with_quorum[0].name)


async def move_leader(
    leader: str, successor: str, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Transfer leadership to `successor`, which answered in this observation."""
    status = observation.statuses[successor]
    endpoint = desired.member(leader).loopback_client_url
    await etcdctl.move_leader(leader, endpoint, status.member_id, hosts)


async def disarm_alarms(observation: Observation, desired: Desired, hosts: Hosts) -> None:
    """Disarm all alarms of the cluster."""
    leader = leader_among(observation.hosts)
    await etcdctl.disarm_alarms(leader, desired.member(leader).loopback_client_url, hosts)


async def keep_snapshot(
    name: str, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Save a verified snapshot as `name`.db on the leader's host, and print its path."""
    leader = leader_among(observation.hosts)
    variables = {
        "ENDPOINT": desired.member(leader).loopback_client_url,
        "NAME": f"{name}.db",
        "SIZE": str(observation.statuses[leader].db_size),
        "SECONDS_EACH": etcdctl_seconds(desired),
    }
    path = await hosts.run(leader, Script("snapshot", variables))
    occasion = name.replace("-", " ")
    print_progress(f"verified snapshot from {occasion} on the host of {leader}: {path.strip()}")
