"""Finds out whether the members on unreachable hosts vote, from their peers, ports and libvirt."""

import asyncio
from collections.abc import Collection

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.cluster import request_seconds
from etcd_cluster.observe.roster import observe_roster
from etcd_cluster.observe.vms import with_vm_states
from etcd_cluster.ssh import etcdctl
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation, Unreachable
from etcd_cluster.state.votes import OPEN, judge_vote

HEARTBEATS = 3  # a member that votes answers at least one of so many


async def observe_with_votes(
    desired: Desired, hosts: Hosts, seconds: float | None = None
) -> Observation:
    """Observe the members and the departed ones, including the votes of those that are not read."""
    return await with_votes(await observe_roster(desired, hosts, seconds), desired, hosts)


async def with_votes(observation: Observation, desired: Desired, hosts: Hosts) -> Observation:
    """Add the vote of each member whose host was not read. If all were read, this asks nobody."""
    departed = observation.departed
    if departed and departed.unreachable:
        roster = copy_with(desired, members=desired.departed)
        judged = await _ask_about(departed.unreachable, observation, roster, hosts)
        observation = copy_with(observation, departed=copy_with(departed, unreachable=judged))
    if not observation.unreachable:
        return observation
    observation = await with_vm_states(observation, desired)
    judged = await _ask_about(observation.unreachable, observation, desired, hosts)
    return copy_with(observation, unreachable=judged)


async def _ask_about(
    unread: Collection[Unreachable], observation: Observation, desired: Desired, hosts: Hosts
) -> tuple[Unreachable, ...]:
    addresses = [desired.target(host.name).address for host in unread]
    tries = [_try_peer_ports(name, addresses, desired, hosts) for name in observation.reached]
    by_peer = dict(zip(observation.reached, await asyncio.gather(*tries), strict=True))

    async def with_vote(host: Unreachable) -> Unreachable:
        member = desired.member(host.name)
        answers = {peer: ports.get(member.address, "") for peer, ports in by_peer.items()}
        connected = [peer for peer, answer in answers.items() if answer == OPEN]
        is_open = bool(connected) or await _is_client_port_open(host.name, desired, hosts)
        through = next((peer for peer in connected if observation[peer].current), "")
        healthy_urls = set()
        if through:
            seconds = request_seconds(desired)
            healths = await etcdctl.read_health(through, member.client_url, hosts, seconds)
            healthy_urls = {health.client_url for health in healths if health.healthy}
        host = copy_with(host, has_open_port=is_open)
        return copy_with(host, vote=judge_vote(host, member, observation, answers, healthy_urls))

    judged = await asyncio.gather(*map(with_vote, unread))
    heard = (
        await _heard_peer_urls(observation, desired, hosts) if any(map(_is_down, judged)) else ()
    )
    # A member that accepts no connection still votes over those that it opens.
    return tuple(
        copy_with(host, vote="unknown")
        if _is_down(host) and desired.member(host.name).peer_url in heard
        else host
        for host in judged
    )


def _is_down(host: Unreachable) -> bool:
    return host.vote == "down"


async def _heard_peer_urls(observation: Observation, desired: Desired, hosts: Hosts) -> set[str]:
    """Return the peer URLs of the members whose raft messages arrive at a member with quorum."""
    script = Script("heard_peers", {"WAIT": str(HEARTBEATS * desired.preflight.heartbeat / 1000)})

    async def heard_ids(name: str) -> list[str]:
        try:
            return (await hosts.run(name, script, desired.limits.observe)).split()
        except UnreachableError, ScriptError:
            return []

    asked = (heard_ids(host.name) for host in observation.hosts_with_quorum)
    ids = set().union(*await asyncio.gather(*asked))
    return {entry.peer_url for entry in observation.member_list if entry.id in ids}


async def _try_peer_ports(
    source: str, addresses: Collection[str], desired: Desired, hosts: Hosts
) -> dict[str, str]:
    """Return the answer of the peer port at each address to this host, or {} if it cannot try."""
    values = {
        "ADDRESSES": " ".join(addresses),
        "PORT": str(desired.peer_port),
        "SECONDS_EACH": str(request_seconds(desired)),
    }
    try:
        printed = await hosts.run(source, Script("try_peer_ports", values), desired.limits.observe)
    except UnreachableError, ScriptError:
        return {}
    rows = (line.partition(" ") for line in printed.splitlines())
    return {address: answer for answer, _, address in rows}


async def _is_client_port_open(name: str, desired: Desired, hosts: Hosts) -> bool:
    """Return whether this machine can connect to the member's client port.

    If SSH takes another route, the member's address may belong to any other machine here.
    """
    is_direct = desired.target(name).is_reached_directly
    return is_direct and await hosts.is_port_open(name, desired.client_port)
