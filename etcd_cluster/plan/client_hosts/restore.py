"""Stops API servers for a restore, and starts them again. Pure.

They stop after the restore has started, and start before it ends, while the client ports are
closed. So a killed run leaves API servers stopped only during an unfinished restore. Every command
reports that state, and both finishing and aborting the restore start them again.
"""

from collections.abc import Iterable, Sequence

from etcd_cluster.plan.client_hosts.problems import refuse_running_copies
from etcd_cluster.plan.client_hosts.steps import StartApiServers, StopApiServers
from etcd_cluster.plan.client_hosts.updates import may_switch, observed_pairs
from etcd_cluster.plan.restore.steps import BeginRestore, FinishAbort
from etcd_cluster.plan.steps import Plan, Refusal
from etcd_cluster.state.client_hosts.endpoints import named_endpoints
from etcd_cluster.state.client_hosts.hosts import ApiServer, uses_this_cluster
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


def own_api_servers(observation: Observation, desired: Desired) -> dict[str, ApiServer]:
    """Return the reachable Kubernetes API servers that use this cluster, by client host name."""
    return {
        host.name: host.api_server
        for _, host in observed_pairs(observation, desired)
        if host.api_server and uses_this_cluster(host, desired)
    }


def refuse_manifest_copies(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if a stray static pod manifest would keep an API server from stopping."""
    nodes = [
        (target, host)
        for target, host in observed_pairs(observation, desired)
        if host.manifest_copies and uses_this_cluster(host, desired)
    ]
    return refuse_running_copies(nodes) if nodes else None


def plan_start(
    observation: Observation, desired: Desired, endpoints: Sequence[str]
) -> tuple[StartApiServers, ...]:
    """Plan to start the Kubernetes API servers that a restore stopped, if there are any.

    This includes API servers that the configuration key `switch_to` moves here from another etcd
    cluster. They may have been stopped by the restore of another stack, whose state is now lost.
    """
    stopped = []
    for target, host in observed_pairs(observation, desired):
        is_wanted = uses_this_cluster(host, desired) or may_switch(target, observation)
        if is_wanted and host.api_server and host.api_server.is_stopped:
            stopped.append(host.name)
    if not stopped:
        return ()
    return (_start_step(stopped, endpoints, observation, desired),)


def _start_step(
    names: Iterable[str], client_urls: Sequence[str], observation: Observation, desired: Desired
) -> StartApiServers:
    members = tuple(names)
    known = [set(host.endpoints) for host in observation.known_client_hosts if host.name in members]
    # This step cannot be rolled back, so it gives no host a DNS name that it does not use yet.
    common = set.intersection(*known)
    endpoints = named_endpoints(client_urls, common, observation, desired, adds_names=False)
    changes_endpoints = bool(endpoints) and any(urls != set(endpoints) for urls in known)
    return StartApiServers(
        members=members,
        endpoints=endpoints,
        reason="with other endpoints" if changes_endpoints else "",
    )


def with_api_server_steps(
    planned: Plan | Refusal, observation: Observation, desired: Desired
) -> Plan | Refusal:
    """Add the steps that stop and start API servers to a restore or `restore --abort` plan.

    The last step of `planned` must be the one that opens the client ports.
    """
    servers = own_api_servers(observation, desired)
    if isinstance(planned, Refusal) or not planned or not servers:
        return planned
    *earlier, last = planned
    if isinstance(last, FinishAbort):
        return (*earlier, *plan_start(observation, desired, ()), last)
    endpoints = tuple(member.client_url for member in desired.voters)
    if not earlier:
        return (*plan_start(observation, desired, endpoints), last)
    running = tuple(name for name, one in servers.items() if one.processes or not one.is_stopped)
    if running:
        if refusal := refuse_manifest_copies(observation, desired):
            return refusal
        begun = [place for place, step in enumerate(earlier, 1) if isinstance(step, BeginRestore)]
        earlier.insert(max(begun, default=0), StopApiServers(members=running))
    return (*earlier, _start_step(servers, endpoints, observation, desired), last)
