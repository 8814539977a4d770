"""Decides whether a member votes, which does not depend on whether its host was read. Pure.

SSH keys expire and sudo hangs while etcd keeps serving, so a failed login is no evidence.
"""

from collections.abc import Collection, Mapping

from etcd_cluster.etcd.members import Member
from etcd_cluster.state.health import is_down
from etcd_cluster.state.member_list import find_entry
from etcd_cluster.state.observed import Observation, Unreachable, Vote

# What a connection to a member's peer port can meet. try_peer_ports.sh prints these words.
OPEN = "open"
REFUSED = "refused"
SILENT = "silent"


def member_vote(observation: Observation, name: str) -> Vote:
    """Return whether the member votes in a quorum, is down, or neither is known."""
    host = observation.reached.get(name)
    if host is None:
        return observation.unreachable_host(name).vote
    if is_down(host):
        return "down"
    return "votes" if host.has_quorum else "unknown"


def judge_vote(
    host: Unreachable,
    member: Member,
    observation: Observation,
    port_answers: Mapping[str, str],
    healthy_urls: Collection[str],
) -> Vote:
    """Return the vote of a member whose host was not read.

    `port_answers` has the answer of its peer port to each reachable host. `healthy_urls` are the
    client URLs at which a linearizable read has succeeded.
    """
    if observation.has_quorum and not find_entry(observation.member_list, member.peer_url):
        return "down"
    if member.client_url in healthy_urls:
        return "votes"
    if host.has_open_port:
        return "unknown"
    # A firewall may reject a host that is no member. Without quorum, silence may be a partition.
    is_refused = any(port_answers.get(name) == REFUSED for name in observation.identities)
    is_silent = any(port_answers.get(peer.name) == SILENT for peer in observation.hosts_with_quorum)
    is_off = host.vm is not None and host.vm.is_off
    return "down" if is_refused or is_silent or is_off else "unknown"
