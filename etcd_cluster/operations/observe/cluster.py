"""Observes all hosts at the same time, with one script on each."""

import asyncio
from urllib.parse import urlsplit

from etcd_cluster.operations.errors import ScriptError, UnreachableError
from etcd_cluster.operations.observe.parse import parse_host
from etcd_cluster.operations.ssh import etcdctl
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.member_list import leaving_urls
from etcd_cluster.operations.state.observed import Observation, ObservedHost, Unreachable

QUESTIONS = 6  # each request to etcd may take the limit divided by this: 3 s of the usual 20


async def observe(desired: Desired, hosts: Hosts) -> Observation:
    """What every host reports; hosts that do not answer within the limit are listed as unreachable."""
    looks = [
        _look(desired, hosts, target.name)
        for target in desired.members
        if target.name in hosts.names
    ]
    looked = await asyncio.gather(*looks)
    seen = Observation(
        hosts=tuple(host for host in looked if isinstance(host, ObservedHost)),
        unreachable=tuple(host for host in looked if isinstance(host, Unreachable)),
    )
    return seen.model_copy(update={"failed": await _failed(seen, desired, hosts)})


async def _failed(seen: Observation, desired: Desired, hosts: Hosts) -> tuple[str, ...]:
    """The peer URLs of members that are in the member list but not in the configuration, and do not answer."""
    urls = leaving_urls(seen, desired)
    through = next((host.name for host in seen.hosts if host.entries is not None), None)
    if not urls or through is None:
        return ()
    endpoint = desired.member(through).loopback_client_url
    healths = await etcdctl.read_health(through, endpoint, hosts, _each(desired))
    healthy = {health.client_url for health in healths if health.healthy}
    failed = [
        entry
        for entry in seen.entries or ()
        if entry.peer_url in urls and entry.client_url not in healthy
    ]
    return tuple(
        entry.peer_url for entry in failed if healthy
    )  # if no member is healthy, this may be an election


async def _look(desired: Desired, hosts: Hosts, name: str) -> ObservedHost | Unreachable:
    member = desired.member(name)
    values = {
        "ENDPOINT": member.loopback_client_url,
        "SECONDS_EACH": str(_each(desired)),
        "STORES": " ".join(desired.target(name).revision.stores),
        "CLIENT": urlsplit(member.client_url).netloc,
        "PEER": urlsplit(member.peer_url).netloc,
    }
    look = Script("observe", values, parts=("served_certificates",))
    try:
        return parse_host(member, await hosts.run(name, look, desired.limits.observe))
    except UnreachableError as error:
        return Unreachable(name=name, reason=error.reason, refused=error.refused)
    except ScriptError as error:
        return Unreachable(
            name=name,
            reason=f"the script 'observe' failed: {error.stderr or f'exit code {error.code}'}",
        )


async def received_mebibytes(name: str, hosts: Hosts) -> str:
    """How many MiB of data the member has. A new member answers clients only after it has received all data."""
    try:
        return (await hosts.run(name, Script("received"))).strip()
    except (UnreachableError, ScriptError):
        return "an unknown number"


def _each(desired: Desired) -> int:
    return max(1, int(desired.limits.observe / QUESTIONS))
