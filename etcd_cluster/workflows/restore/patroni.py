"""Detects whether Patroni is running, and prevents a restore while it is."""

import asyncio
from collections.abc import Collection, Iterator
from dataclasses import replace

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.plan.client_hosts.updates import observed_pairs
from etcd_cluster.plan.restore.clients import gateway_clients, knows_gateway_hosts, may_have_patroni
from etcd_cluster.plan.restore.patroni import PatroniSigns, refuse_running_patroni
from etcd_cluster.plan.restore.unfinished import begun_restore, is_finished_somewhere
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.client_hosts.hosts import uses_other_etcd
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.restores import SnapshotClients
from etcd_cluster.workflows.restore.clients import connected_clients
from etcd_cluster.workflows.restore.request import RestoreRequest


async def check_patroni(
    request: RestoreRequest,
    snapshot: SnapshotClients,
    observation: Observation,
    desired: Desired,
    hosts: Hosts,
) -> PatroniSigns:
    """Check that Patroni is stopped before a restore, and return any evidence that it is not.

    Raise RefusalError if it may be running, unless --skip-patroni-check is given.
    """
    begun = begun_restore(observation)
    is_too_late = begun is not None and is_finished_somewhere(observation, begun.token)
    if is_too_late or not may_have_patroni(snapshot, desired):
        return PatroniSigns()
    signs = await _search_hosts(observation, desired, hosts)
    if not begun:  # afterwards, the client ports are closed
        others = _unknown_places(await connected_clients(desired, hosts), observation, desired)
        signs = replace(signs, unchecked=(*signs.unchecked, *others))
    refusal = refuse_running_patroni(signs, is_serving=observation.has_quorum and not begun)
    if refusal and not request.skip_patroni_check:
        raise refusal.error()
    return signs


async def _search_hosts(observation: Observation, desired: Desired, hosts: Hosts) -> PatroniSigns:
    """Search for Patroni processes on the hosts of members and of the gateway's clients."""
    logins = {name: name for name in desired.names}
    running = set()
    unchecked = set()
    for target, host in observed_pairs(observation, desired):
        if target.client.name not in gateway_clients(desired) or uses_other_etcd(host, desired):
            continue
        if host.unreachable and not host.is_unreadable:
            unchecked.add(f"the host {target.host.name} is unreachable: {host.unreachable}")
        else:
            logins[target.name] = target.host.name

    async def search(login: str) -> None:
        try:
            if await hosts.run(login, Script("find_patroni"), desired.limits.observe):
                running.add(logins[login])
        except (ScriptError, UnreachableError) as error:
            unchecked.add(f"the processes of {logins[login]} cannot be read: {error.reason}")

    await asyncio.gather(*map(search, logins))
    return PatroniSigns(running=tuple(sorted(running)), unchecked=tuple(sorted(unchecked)))


def _unknown_places(
    connected: Collection[str], observation: Observation, desired: Desired
) -> Iterator[str]:
    """Yield the reasons to suspect that Patroni runs on hosts that are not in the configuration."""
    known = {member.address for member in desired.members}
    known.update(host.login.address for client in desired.declared for host in client.hosts)
    if others := [address for address in connected if address not in known]:
        yield f"the connected clients at {', '.join(others)} may be Patroni"
    is_whole = observation.has_quorum and not observation.unreachable
    if not is_whole and not knows_gateway_hosts(desired):
        yield "etcd cannot show all its clients now, and `clients` lacks the `hosts` of some"
