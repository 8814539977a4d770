"""Tests the network links between running members, for plans but not for health checks.

Each test opens a new connection, because a firewall may allow only established ones.
"""

import asyncio
from collections.abc import Collection
from itertools import chain, permutations, product
from urllib.parse import urlsplit

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.cluster import observe, request_seconds
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import is_down
from etcd_cluster.state.member_list import listed_entry, running_members
from etcd_cluster.state.observed import BrokenLink, Observation
from etcd_cluster.state.rebuilds import is_rebuild_due

Route = tuple[str, str]  # from the first member to the second
FRESH_SECONDS = 2.0  # how long a successful test of all links stays valid
WATCH_SECONDS = 2  # TCP repeats a dropped first packet after one second


async def with_links(observation: Observation, desired: Desired, hosts: Hosts) -> Observation:
    """Test the peer links, and add those that fail twice to the observation."""
    if (
        observation.links_worked_at is not None
        and hosts.clock() < observation.links_worked_at + FRESH_SECONDS
    ):
        return copy_with(observation, broken_links=())
    everyone, desired = await _with_departed_voters(observation, desired, hosts)
    joining = _joining_routes(observation, desired)
    routes = _expected_routes(everyone, desired) | joining
    closed = observation.reached.keys() - observation.statuses.keys()
    failed, untried = await _try_routes(routes, desired, hosts, handshake=True, closed=closed)
    strangers: dict[str, tuple[str, ...]] = {}
    if failed:  # a member may have stopped or restarted since the observation
        ends = tuple(map(desired.target, sorted(set(chain(*failed)))))
        now = await observe(copy_with(desired, members=ends), hosts)
        failed &= _expected_routes(now, desired) | joining
        closed = now.reached.keys() - now.statuses.keys()
        strangers, (failed, undecided) = await asyncio.gather(
            _watch_sources({target for _, target in failed}, observation, desired, hosts),
            _try_routes(failed, desired, hosts, handshake=False, closed=closed),
        )
        untried |= undecided
    links = tuple(
        BrokenLink(
            source=source, target=target, port=desired.peer_port, strangers=strangers[target]
        )
        for source, target in sorted(failed)
    )
    return copy_with(observation, broken_links=links).with_failures("links", untried)


async def with_client_ports(
    observation: Observation, desired: Desired, hosts: Hosts
) -> Observation:
    """Test each member's client port from another host, and add failures to the observation.

    The preflight check `reach` requires that members can reach each other's client ports. Nothing
    is tested if the configuration skips that check, or during a restore.
    """
    if "reach" in desired.preflight.skip or any(
        host.has_begun_restore for host in observation.hosts
    ):
        return observation
    members = Observation(hosts=tuple(running_members(observation)))
    routes = _expected_routes(members, desired)
    sources = {target: source for source, target in sorted(routes, key=_after_target)}
    first = {(source, target) for target, source in sources.items()}
    failed, untried = await _try_routes(first, desired, hosts, handshake=True, plane="client")
    if failed:  # a member may have stopped since the observation
        now = await observe(desired, hosts, desired.limits.observe)
        doubtful = {target for _, target in failed}
        failed = {
            route for route in routes & _expected_routes(now, desired) if route[1] in doubtful
        }
        failed, undecided = await _try_routes(
            failed, desired, hosts, handshake=False, plane="client"
        )
        untried |= undecided
    closed = tuple(
        BrokenLink(source=source, target=target, port=desired.client_port)
        for source, target in sorted(failed)
    )
    return copy_with(observation, closed_ports=closed).with_failures("client_ports", untried)


def _after_target(route: Route) -> tuple[bool, str]:
    """Return a sort key that orders routes by source name, wrapping around at the target's name."""
    source, target = route
    return source < target, source


async def do_all_links_work(observation: Observation, desired: Desired, hosts: Hosts) -> bool:
    """Return whether every peer link works at the first attempt (1 s with the default limits)."""
    everyone, desired = await _with_departed_voters(observation, desired, hosts)
    routes = _expected_routes(everyone, desired)
    failed, untried = await _try_routes(routes, desired, hosts, handshake=True)
    return not (failed or untried)


async def _with_departed_voters(
    observation: Observation, desired: Desired, hosts: Hosts
) -> tuple[Observation, Desired]:
    """Return the observation and `desired`, plus members that etcd lists but are unconfigured."""
    names = {
        entry.name for entry in observation.member_list if entry.peer_url not in observation.failed
    }
    names.difference_update(desired.names)
    voters = tuple(member for member in desired.departed if member.name in names)
    if not voters:
        return observation, desired
    others = copy_with(desired, members=voters)
    departed = observation.departed or await observe(others, hosts, desired.limits.observe)
    more = [host for host in departed.hosts if host.name in names]
    return copy_with(observation, hosts=(*observation.hosts, *more)), desired.with_members(voters)


def _expected_routes(observation: Observation, desired: Desired) -> set[Route]:
    """Return the (source, target) pairs of members that should be able to connect.

    The source must be running or starting. The target must answer, and its firewall must list the
    source.
    """
    members = [
        host
        for host in observation.hosts
        if host.name in desired.names
        and (host.status or not is_down(host))
        and (not observation.has_quorum or listed_entry(observation, desired, host.name))
    ]
    return {
        (source.name, target.name)
        for source, target in permutations(members, 2)
        if target.status and (not target.peers or source.name in target.peers)
    }


def _joining_routes(observation: Observation, desired: Desired) -> set[Route]:
    """Return the routes between the serving members and those that are due to join or rejoin.

    A route counts as soon as the firewall of its target lists the address of the source. Its name
    may still stand for the member's previous host.
    """
    joining = [
        host
        for host in observation.hosts
        if host.name in desired.names and not host.has_quorum
        if not host.data
        or is_rebuild_due(host, desired)
        or not listed_entry(observation, desired, host.name)
    ]
    return {
        (source.name, target.name)
        for pair in product(joining, observation.hosts_with_quorum)
        for source, target in permutations(pair)
        if desired.target(source.name).address in target.peer_addresses
    }


async def _watch_sources(
    names: Collection[str], observation: Observation, desired: Desired, hosts: Hosts
) -> dict[str, tuple[str, ...]]:
    """Return for each host the addresses of no member from which its peer port gets connections."""
    known = {member.address for member in (*desired.members, *desired.departed)}
    known.update(urlsplit(entry.peer_url).hostname or "" for entry in observation.member_list)

    async def watch(name: str) -> tuple[str, tuple[str, ...]]:
        values = {
            "PORT": str(desired.peer_port),
            "FAMILY": "ip6" if ":" in desired.target(name).address else "ip",
            "SECONDS_EACH": str(WATCH_SECONDS),
        }
        try:
            printed = await hosts.run(name, Script("watch_sources", values), desired.limits.observe)
        except UnreachableError, ScriptError:
            return name, ()  # the link is reported without this detail
        return name, tuple(sorted(set(printed.split()) - known))

    return dict(await asyncio.gather(*map(watch, names)))


async def _try_routes(
    routes: Collection[Route],
    desired: Desired,
    hosts: Hosts,
    *,
    handshake: bool,
    plane: str = "peer",
    closed: Collection[str] = (),
) -> tuple[set[Route], dict[str, str]]:
    """Test TCP routes. Return the failed ones, and the error of each host that could not test.

    The hosts in `closed` run no etcd, so a refused connection proves the route.
    """
    untried: dict[str, str] = {}
    port = desired.peer_port if plane == "peer" else desired.client_port

    async def failed_from(name: str) -> list[Route]:
        by_endpoint = {
            f"{desired.target(target).address}/{port}": (source, target)
            for source, target in sorted(routes)
            if source == name
        }
        values = {
            "TARGETS": " ".join(by_endpoint),
            "CLOSED": " ".join(one for one, route in by_endpoint.items() if route[1] in closed),
            "PLANE": plane,
            "HANDSHAKE": "yes" if handshake else "",
            "SECONDS_EACH": str(request_seconds(desired)),
        }
        try:
            printed = await hosts.run(name, Script("try_links", values), desired.limits.observe)
        except (UnreachableError, ScriptError) as error:
            untried[name] = error.reason
            return []
        return [route for endpoint, route in by_endpoint.items() if endpoint in printed.split()]

    sources = sorted({source for source, _ in routes})
    failed = await asyncio.gather(*map(failed_from, sources))
    return set(chain(*failed)), untried
