"""Removes a member without stalling its clients or the other members."""

from urllib.parse import urlsplit

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.local.progress import print_progress
from etcd_cluster.plan.members.stop import can_stop
from etcd_cluster.ssh import etcdctl
from etcd_cluster.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Entry, Observation, ObservedHost


async def remove_member(
    entry: Entry, through: ObservedHost, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Remove a member from the cluster, sending the request from the host `through`.

    If possible, move leadership away and stop the member first.
    """
    endpoint = desired.member(through.name).loopback_client_url
    if through.status and through.status.leader == entry.id:
        print_progress(f"move leadership from {entry.name} to {through.name}")
        await etcdctl.move_leader(through.name, entry.client_url, through.status.member_id, hosts)
    name = _answering_host(entry, observation, desired, hosts)
    is_stopped = name != "" and await _try_to_stop(
        name, entry, through.name, observation, desired, hosts
    )
    if not is_stopped:
        others = [other for other in observation.statuses if other != name]
        disconnect = Script("disconnect", {"PEER": urlsplit(entry.peer_url).netloc})
        await run_on_hosts(hosts, others, lambda _: disconnect)
    try:
        await etcdctl.remove_member(through.name, endpoint, entry.id, hosts)
    except OperationError:
        if is_stopped:  # the cluster may need it
            await hosts.run(name, Script("start"))
        raise


def _answering_host(entry: Entry, observation: Observation, desired: Desired, hosts: Hosts) -> str:
    """Return the name of the member's host, or "" if it is unknown or the member is down."""
    name = _host_name(entry, desired)
    if name in observation.reached:
        answers = name in observation.statuses
    else:
        answers = (
            name not in observation.why_unreachable and entry.peer_url not in observation.failed
        )
    return name if answers and name in hosts.names else ""


def _host_name(entry: Entry, desired: Desired) -> str:
    names_by_url = {member.peer_url: member.name for member in desired.voters}
    if entry.peer_url in names_by_url:
        return names_by_url[entry.peer_url]
    if entry.name in names_by_url.values():  # another member has the name of the entry now
        return ""
    return entry.name


async def _try_to_stop(
    name: str, entry: Entry, through: str, observation: Observation, desired: Desired, hosts: Hosts
) -> bool:
    """Stop the member if the cluster keeps its quorum, and return whether it was stopped.

    Call this before removing the member. If it is removed while running, it still accepts requests
    but leaves them unanswered for up to 12 seconds. If it is stopped first, its clients switch to
    other members at once.
    """
    healths = await etcdctl.read_health(through, desired.member(through).loopback_client_url, hosts)
    healthy_urls = {health.client_url for health in healths if health.healthy}
    if not can_stop(entry, observation.member_list, healthy_urls):
        return False
    print_progress(f"stop {name}")
    try:
        await hosts.lock([name])
        await hosts.run(name, Script("stop", {"PEER_URL": entry.peer_url}))
    except OperationError as error:
        print_progress(f"{error}\n{name} is removed while it runs")
        return False
    return True
