"""Checks that a client host can resolve a member's DNS name before the client uses it."""

from collections.abc import Collection, Sequence

from etcd_cluster.advice.actions import UP, ByHand, RemoveKey
from etcd_cluster.advice.errors import ClientUpdateError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.apply.client_hosts.checks import try_client_port
from etcd_cluster.etcd.members import Member
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.client_hosts.hosts import ClientTarget
from etcd_cluster.state.desired import Desired

SECONDS_EACH = 12  # a resolver waits 5 s for each name server that is down


async def require_names(
    target: ClientTarget, added: Collection[str], desired: Desired, hosts: Hosts
) -> None:
    """Raise ClientUpdateError unless each DNS name in the `added` endpoints reaches its member.

    The names are tested from the client's host. The client's own health check would miss a wrong
    name, because it passes as long as one endpoint works.
    """
    members = [one for one in desired.voters if one.endpoint_name and one.endpoint in added]
    if not members:
        return
    names = [member.endpoint_name for member in members]
    answers = await try_client_port(target, names, desired, hosts, SECONDS_EACH)
    faults = {
        member: fault
        for member in members
        if (fault := name_fault(member, answers[member.endpoint_name], desired.voters))
    }
    if not faults:
        return
    entries = ", ".join(f"{member.endpoint_name} to {member.address}" for member in faults)
    resolve = ByHand(
        task="resolve_names",
        text=f"make {target.host.name} resolve {entries}, with DNS or /etc/hosts",
        members=tuple(member.name for member in faults),
    )
    raise ClientUpdateError(
        target.name,
        f"{target.name} was not changed. On this host, {'; '.join(faults.values())}.",
        fix_option(resolve, UP),
        fix_option(*map(_remove_name, faults), UP, when="clients can use the address"),
    )


def name_fault(member: Member, answer: str, members: Sequence[Member]) -> str:
    """Return why the member's DNS name does not reach it, or "" if it does.

    An unknown address is accepted if its port is open, because it may forward to the member.
    """
    state, _, found = answer.partition(" ")
    addresses = found.split()
    name = member.endpoint_name
    for other in members:
        if other != member and other.address in addresses:
            return f"{name} has the address of {other.name}, {other.address}"
    if state == "open" or member.address in addresses:
        return ""
    if not addresses:
        return f"{name} has no address"
    return f"{name} is {', '.join(addresses)}, where port {member.ports.client} does not answer"


def _remove_name(member: Member) -> RemoveKey:
    return RemoveKey(key=("members", member.name, "endpoint_name"))
