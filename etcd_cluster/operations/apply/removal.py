"""Removes a member from the cluster, so that its clients and the other members do not wait for it."""

from urllib.parse import urlsplit

from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.plan.stop import can_stop
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.ssh import etcdctl
from etcd_cluster.operations.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.observed import Entry, Observation, ObservedHost


async def remove_member(
    entry: Entry, through: ObservedHost, seen: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Removes the member through the host of another one. Moves leadership and stops the member first, if possible."""
    endpoint = desired.member(through.name).loopback_client_url
    if through.status and through.status.leader == entry.id:
        print_progress(f"move leadership from {entry.name} to {through.name}")
        await etcdctl.move_leader(through.name, entry.client_url, through.status.member_id, hosts)
    name = _host(entry, seen, desired, hosts)
    stopped = name != "" and await _stop(name, entry, through.name, seen, desired, hosts)
    if not stopped:
        rest = [host.name for host in seen.hosts if host.status and host.name != name]
        await run_on_hosts(
            hosts, rest, lambda _: Script("disconnect", {"PEER": urlsplit(entry.peer_url).netloc})
        )
    try:
        await etcdctl.remove_member(through.name, endpoint, entry.id, hosts)
    except OperationError:
        if stopped:  # the cluster may need it
            await hosts.run(name, Script("start"))
        raise


def _host(entry: Entry, seen: Observation, desired: Desired, hosts: Hosts) -> str:
    """The name of the member's host; empty if the host is not known, or if the member does not answer.

    Another member may have the name of the entry now.
    """
    names = {member.peer_url: member.name for member in desired.voters}
    name = names.get(entry.peer_url, "" if entry.name in names.values() else entry.name)
    answers = name not in seen.why_unreachable and entry.peer_url not in seen.failed
    if name in seen.reached:
        answers = seen[name].status is not None
    return name if answers and name in hosts.names else ""


async def _stop(
    name: str, entry: Entry, through: str, seen: Observation, desired: Desired, hosts: Hosts
) -> bool:
    """Whether the member was stopped. The cluster keeps its quorum meanwhile.

    A running member still accepts requests when it is removed, and does not answer them for up to 12 seconds. If it is
    stopped, its clients use other members at once.
    """
    healths = await etcdctl.read_health(through, desired.member(through).loopback_client_url, hosts)
    if not can_stop(entry, seen.entries or (), {one.client_url for one in healths if one.healthy}):
        return False
    print_progress(f"stop {name}")
    try:
        await hosts.lock([name])
        await hosts.run(name, Script("stop", {"PEER_URL": entry.peer_url}))
    except OperationError as error:
        print_progress(f"{error}; {name} is removed while it runs")
        return False
    return True
