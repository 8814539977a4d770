"""Observes all hosts at the same time, with one script on each."""

import asyncio
from urllib.parse import urlsplit

from etcd_cluster.advice.errors import LOGIN_WORKED, ScriptError, UnreachableError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.parse import parse_host
from etcd_cluster.ssh import etcdctl
from etcd_cluster.ssh.errors import Stage
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.adoption.stages import may_adopt_from_stack
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_list import leaving_urls, without_ended_restores
from etcd_cluster.state.mixups import mixed_up_host, owner_of_addresses, owner_of_key
from etcd_cluster.state.observed import Observation, ObservedHost, Unreachable

REQUESTS = 6  # each request to etcd may take limits.observe divided by this: 3 s of the usual 20


async def observe(desired: Desired, hosts: Hosts, seconds: float | None = None) -> Observation:
    """Observe all members' hosts. One that does not answer in time is listed as unreachable.

    `seconds` is an additional timeout for each host, which includes connecting.
    """
    names = [target.name for target in desired.members if target.name in hosts.names]
    results = await asyncio.gather(
        *(_observe_within(seconds, name, desired, hosts) for name in names)
    )
    reachable = tuple(host for host in results if isinstance(host, ObservedHost))
    unreachable = tuple(host for host in results if isinstance(host, Unreachable))
    observation = without_ended_restores(Observation(hosts=reachable, unreachable=unreachable))
    return copy_with(observation, failed=await _failed_peer_urls(observation, desired, hosts))


async def _observe_within(
    seconds: float | None, name: str, desired: Desired, hosts: Hosts
) -> ObservedHost | Unreachable:
    try:
        async with asyncio.timeout(seconds):
            return await _observe_host(name, desired, hosts)
    except TimeoutError:
        reason = f"it has not answered within {seconds:g} s"
        if has_login := hosts.is_logged_in(name):
            reason = f"{LOGIN_WORKED} 'observe' did not end within {seconds:g} s"
        return Unreachable(name=name, reason=reason, slow=True, has_login=has_login)


async def _observe_host(name: str, desired: Desired, hosts: Hosts) -> ObservedHost | Unreachable:
    member = desired.member(name)
    values = {
        "ENDPOINT": member.loopback_client_url,
        "SECONDS_EACH": str(request_seconds(desired)),
        "STORES": " ".join(desired.target(name).file_set.directories),
        "CLIENT": urlsplit(member.client_url).netloc,
        "PEER": urlsplit(member.peer_url).netloc,
    }
    script = Script("observe", values, is_repeated=True)
    try:
        host = parse_host(member, await hosts.run(name, script, desired.limits.observe))
        if isinstance(host, Unreachable):
            return host
        if owner := owner_of_addresses(host.addresses, name, desired):
            return mixed_up_host(name, owner)
        if not _has_former_etcd(host, desired):
            return host
        from etcd_cluster.observe.adoption import former_etcd as adoption  # noqa: PLC0415

        return await adoption.with_former_etcd(host, desired, hosts, request_seconds(desired))
    except UnreachableError as error:
        if owner := _owner_of_answering_host(error, desired):
            return mixed_up_host(name, owner)
        return Unreachable(
            name=name,
            reason=error.reason,
            refused=error.refused,
            has_login=error.is_slow,
            has_other_host_key=error.has_other_host_key,
            closes_connections=error.exists and not _may_be_forwarded_port(error, desired),
        )
    except ScriptError as error:
        return Unreachable(name=name, reason=error.detail, has_run_script=True)


def _may_be_forwarded_port(error: UnreachableError, desired: Desired) -> bool:
    """Return whether a port may have answered that also does so if the host behind it is gone."""
    failure = error.failure
    if failure and (failure.stage == Stage.LOGIN or failure.machine != error.name):
        return False  # its host key has identified the host, or the host was not tried
    return not desired.target(error.name).is_reached_directly


def _owner_of_answering_host(error: UnreachableError, desired: Desired) -> str:
    """Return the other member whose SSH host key answered the failed connection, or ""."""
    if not error.presented_key:
        return desired.key_owners.get(error.name, "") if error.refused else ""
    members = (*desired.members, *desired.departed)
    return owner_of_key(error.presented_key, desired.target(error.name), members)


def _has_former_etcd(host: ObservedHost, desired: Desired) -> bool:
    return host.has_other_etcd or (bool(host.running) and may_adopt_from_stack(host, desired))


async def _failed_peer_urls(
    observation: Observation, desired: Desired, hosts: Hosts
) -> tuple[str, ...]:
    """Return the peer URLs of the members that are no longer configured and do not answer."""
    leaving = leaving_urls(observation, desired)
    through = next((host.name for host in observation.hosts if host.entries is not None), None)
    if not leaving or through is None:
        return ()
    endpoint = desired.member(through).loopback_client_url
    healths = await etcdctl.read_health(through, endpoint, hosts, request_seconds(desired))
    healthy_urls = {health.client_url for health in healths if health.healthy}
    if not healthy_urls:  # this may be an election
        return ()
    return tuple(
        entry.peer_url
        for entry in observation.entries or ()
        if entry.peer_url in leaving and entry.client_url not in healthy_urls
    )


def request_seconds(desired: Desired) -> int:
    """Return the timeout for one etcd request during an observation."""
    return max(1, int(desired.limits.observe / REQUESTS))
