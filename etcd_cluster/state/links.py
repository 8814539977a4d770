"""Broken links between running members. Pure.

Raft uses only the links of the leader. So all members are healthy while a link between two
followers is broken, until one of the two becomes the leader.
"""

from collections.abc import Collection, Iterator

from etcd_cluster.advice.actions import ByHand
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.health_issue import Cause
from etcd_cluster.etcd.firewall import TABLE
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.finding import ClusterFinding, member_finding
from etcd_cluster.state.observed import BrokenLink, Observation, ObservedHost


def broken_pairs(links: Collection[BrokenLink]) -> list[tuple[str, ...]]:
    """Return the sorted pairs of members whose link is broken in at least one direction."""
    return sorted({tuple(sorted((link.source, link.target))) for link in links})


def unlinked_members(observation: Observation, name: str) -> set[str]:
    """Return the members whose link with this member is broken."""
    pairs = [pair for pair in broken_pairs(observation.known_broken_links) if name in pair]
    return {other for pair in pairs for other in pair} - {name}


def leader_name(observation: Observation) -> str:
    """Return the name of the leader, or "" if no observed member leads with quorum."""
    return next((host.name for host in observation.hosts_with_quorum if host.is_leader), "")


def link_cause(host: ObservedHost, observation: Observation) -> Cause | None:
    """Return the cause if the member has no quorum because it cannot connect to its peers."""
    unlinked = unlinked_members(observation, host.name)
    if host.has_quorum or not unlinked or not host.unit.is_started:
        return None
    can_get_leader = (
        leader_name(observation) not in unlinked
        if observation.has_quorum
        else _can_elect(observation)
    )
    if can_get_leader:
        return None
    own = [
        link for link in observation.known_broken_links if host.name in {link.source, link.target}
    ]
    problem = f"etcd has no quorum, because {describe_links(own)}"
    return Cause(message=problem, fix=(fix_option(repair_links_action(own)),))


def _can_elect(observation: Observation) -> bool:
    """Return whether any member has working links to enough running members to win an election."""
    running = {host.name for host in observation.hosts if host.running and not host.frozen}
    size = len(observation.hosts) + len(observation.unreachable)
    return any(2 * len(running - unlinked_members(observation, name)) > size for name in running)


def describe_links(links: Collection[BrokenLink]) -> str:
    """Describe in one line which members cannot connect to each other."""
    routes = {(link.source, link.target) for link in links}
    texts = []
    for source, target in sorted(routes):
        if (target, source) not in routes:
            texts.append(f"{source} cannot connect to {target}")
        elif source < target:
            texts.append(f"{source} and {target} cannot connect to each other")
    if strangers := _strangers(links):
        texts.append(
            f"and connections arrive from addresses that no member has ({strangers}), "
            f"which etcd and the nftables table `{TABLE}` reject"
        )
    return ", ".join(texts)


def _strangers(links: Collection[BrokenLink]) -> str:
    return ", ".join(sorted({address for link in links for address in link.strangers}))


def repair_links_action(links: Collection[BrokenLink]) -> ByHand:
    """Return the manual task that repairs these links."""
    pairs = broken_pairs(links)
    between = ", and ".join(f"between {first} and {second}" for first, second in pairs)
    [port] = {link.port for link in links}
    text = f"make firewalls and routes allow TCP port {port} in both directions {between}"
    if _strangers(links):
        text = f"turn off source NAT {between}, or correct the source address of the route"
    return ByHand(
        task="repair_links",
        text=text,
        members=tuple(sorted({name for pair in pairs for name in pair})),
    )


def link_findings(observation: Observation) -> Iterator[ClusterFinding]:
    """Yield one finding that covers all broken links, if there are any."""
    if not observation.known_broken_links:
        return
    repair = repair_links_action(observation.known_broken_links)
    message = (
        f"{describe_links(observation.known_broken_links)}. "
        "A member without a link to the leader cannot serve clients."
    )
    yield ClusterFinding(
        kind="broken_link", members=repair.members, message=message, fix=(fix_option(repair),)
    )


def client_port_findings(observation: Observation) -> Iterator[ClusterFinding]:
    """Yield a finding for each member whose client port other hosts cannot reach."""
    closed = [
        link for link in observation.closed_ports if not _is_fault_of_route(link, observation)
    ]
    for name in sorted({link.target for link in closed}):
        sources = ", ".join(link.source for link in closed if link.target == name)
        port = closed[0].port
        message = (
            f"etcd answers on its own host, but {sources} cannot connect to its port "
            f"{port}. Clients probably cannot connect either"
        )
        repair = ByHand(
            task="open_client_port",
            text=f"open TCP port {port} in the firewall of {name}, for clients and members",
            members=(name,),
        )
        note = "With `open_firewall: true`, 'pulumi up' does that in firewalld and ufw."
        fix = (fix_option(repair, note=note),)
        yield member_finding("client_port", (name,), message, fix)


def _is_fault_of_route(closed: BrokenLink, observation: Observation) -> bool:
    """Return whether a client port is unreachable because of the network between two hosts.

    That is the case if the peer link of the two hosts fails too, but another host reaches the port.
    """
    failed = {link.source for link in observation.closed_ports if link.target == closed.target}
    is_reached = bool(observation.statuses.keys() - failed - {closed.target})
    return is_reached and closed.source in unlinked_members(observation, closed.target)


def lost_packet_findings(observation: Observation, desired: Desired) -> Iterator[ClusterFinding]:
    """Yield a finding if TCP has to send many packets between members again."""
    names = {member.address: member.name for member in desired.members}
    losses = {
        (source, names[address]): percent
        for source, inspection in sorted(observation.inspections.items())
        for address, percent in sorted(inspection.resent.items())
        if address in names
    }
    if losses:
        routes = ", ".join(f"{losses[one]}% from {one[0]} to {one[1]}" for one in losses)
        text = "check the network between these hosts for errors, overload and a wrong MTU"
        fix = (fix_option(ByHand(task="check_network", text=text)),)
        members = tuple(sorted({name for route in losses for name in route}))
        yield member_finding("lost_packets", members, f"peer packets are lost: {routes}", fix)
