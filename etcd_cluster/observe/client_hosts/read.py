"""Observes client hosts, separately from members so that health checks do not wait for them."""

import asyncio
from collections.abc import Sequence

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.links import with_links
from etcd_cluster.observe.votes import observe_with_votes
from etcd_cluster.ssh.client_script import client_script
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.client_hosts.hosts import (
    ENDPOINTS,
    ClientTarget,
    ObservedClientHost,
    client_targets,
)
from etcd_cluster.state.client_hosts.texts import CA, CERTIFICATE
from etcd_cluster.state.desired import Desired, SshAccess
from etcd_cluster.state.observed import Observation

AT_ONCE = 4  # clients of one host. By default, its sshd allows ten sessions on a connection
SKIPPED = "its update has failed in this run"
READYZ_SECONDS = 5.0
DURING_RESTORE = 0.2  # /readyz waits for etcd, whose ports are closed until the last step


async def with_client_hosts(
    observation: Observation, desired: Desired, hosts: Hosts
) -> Observation:
    """Observe the client hosts, and add them to the observation."""
    if not desired.declared:
        return observation
    is_restoring = any(host.has_begun_restore for host in observation.hosts)
    readyz = DURING_RESTORE if is_restoring else READYZ_SECONDS
    observed = await _observe_all(desired, hosts, desired.limits.observe, readyz)
    return copy_with(observation, client_hosts=observed)


async def observe_with_clients(
    desired: Desired, hosts: Hosts, seconds: float = 0, member_seconds: float | None = None
) -> Observation:
    """Observe members and client hosts in parallel, then test the connections between members.

    `seconds` is the timeout for the client hosts; 0 means the configured `limits.observe`.
    `member_seconds` is an additional timeout for each member.
    """
    observation, observed = await asyncio.gather(
        observe_with_votes(desired, hosts, member_seconds),
        _observe_all(desired, hosts, seconds or desired.limits.observe),
    )
    return await with_links(copy_with(observation, client_hosts=observed), desired, hosts)


async def _observe_all(
    desired: Desired, hosts: Hosts, seconds: float, readyz: float = READYZ_SECONDS
) -> tuple[ObservedClientHost, ...]:
    targets = client_targets(desired)
    by_login: dict[SshAccess, list[ClientTarget]] = {}
    for target in targets.values():
        if target.name not in desired.skipped_hosts:
            by_login.setdefault(target.host.login, []).append(target)
    reads = [_observe_in_turns(shared, hosts, seconds, readyz) for shared in by_login.values()]
    observed = {host.name: host for some in await asyncio.gather(*reads) for host in some}
    for name in desired.skipped_hosts:
        observed[name] = ObservedClientHost(name=name, unreachable=SKIPPED, is_unreadable=True)
    return tuple(observed[name] for name in targets)


async def _observe_in_turns(
    targets: Sequence[ClientTarget], hosts: Hosts, seconds: float, readyz: float
) -> list[ObservedClientHost]:
    """Observe the clients of one host in batches, skipping the rest if the host is unreachable."""
    observed: list[ObservedClientHost] = []
    while waiting := targets[len(observed) :]:
        reads = [observe_client(target, hosts, seconds, readyz) for target in waiting[:AT_ONCE]]
        turn = await asyncio.gather(*reads)
        observed += turn
        if all(host.unreachable and not host.is_unreadable for host in turn):
            observed += [copy_with(turn[0], name=one.name) for one in waiting[AT_ONCE:]]
    return observed


async def observe_client(
    target: ClientTarget, hosts: Hosts, seconds: float, readyz: float = READYZ_SECONDS
) -> ObservedClientHost:
    """Observe one client on one host. A failure or timeout is reported in `unreachable`."""
    if target.host.is_future:
        return ObservedClientHost(name=target.name)
    from etcd_cluster.observe.client_hosts import parse  # noqa: PLC0415

    script = client_script(
        "observe",
        target,
        CA=target.paths[CA],
        CERTIFICATE=target.paths[CERTIFICATE],
        ENDPOINTS=target.paths.get(ENDPOINTS, ""),
        SECONDS_EACH=f"{readyz:g}",
    )
    try:
        async with asyncio.timeout(seconds):  # unlike the timeout of `run`, includes connecting
            printed = await hosts.run(target.name, script)
        return parse.parse_client_host(target.name, printed)
    except UnreachableError as error:
        reason = error.reason
    except ScriptError as error:
        repairs = [fix_option(one.actions[0]) for one in error.fix]  # the caller adds the rerun
        problem = problem_with_fix(error.stderr, repairs) if repairs else error.reason
        reason = f"its files cannot be read: {problem}"
        return ObservedClientHost(name=target.name, unreachable=reason, is_unreadable=True)
    except TimeoutError:
        reason = f"it has not answered within {seconds:g} s"
    return ObservedClientHost(name=target.name, unreachable=reason)
