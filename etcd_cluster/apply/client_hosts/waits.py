"""Waits for clients at the end of a run. No member depends on them, so timeouts are not errors."""

import asyncio
from collections.abc import Iterable

from etcd_cluster.advice.errors import UnreachableError
from etcd_cluster.apply.client_hosts.checks import ClientFailedError, wait_until_ready
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.client_hosts.read import observe_client
from etcd_cluster.plan.client_hosts.steps import StartApiServers
from etcd_cluster.plan.steps import Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.client_hosts.hosts import ClientTarget, client_targets
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

BOOT_PAUSE = 3.0  # seconds between two attempts


def started_api_servers(done: Iterable[Step]) -> list[str]:
    """Return the names of the API servers that the steps started."""
    starts = [step for step in done if isinstance(step, StartApiServers)]
    return sorted({name for step in starts for name in step.members})


async def wait_for_api_servers(
    names: Iterable[str], desired: Desired, hosts: Hosts
) -> dict[str, str]:
    """Wait for the API servers, and return why each is not ready ("" if it is)."""
    targets = client_targets(desired)

    async def wait_for(name: str) -> tuple[str, str]:
        try:
            await wait_until_ready(targets[name], desired, hosts)
        except ClientFailedError as failure:
            return name, str(failure)
        except UnreachableError as error:
            return name, f"the host is unreachable: {error.reason}"
        return name, ""

    return dict(await asyncio.gather(*map(wait_for, names)))


async def wait_for_new_machines(observation: Observation, desired: Desired, hosts: Hosts) -> bool:
    """Wait for unreachable client hosts on new machines, and return whether any came up."""
    targets = client_targets(desired)
    silent = [targets[host.name] for host in observation.known_client_hosts if host.unreachable]
    booting = [one for one in silent if one.host.patience and not one.last_delivered(desired)]
    return any(await asyncio.gather(*(_wait_for_boot(one, desired, hosts) for one in booting)))


async def _wait_for_boot(target: ClientTarget, desired: Desired, hosts: Hosts) -> bool:
    print_progress(f"waiting: {target.name}: its machine is new, and does not answer yet")
    end = hosts.clock() + target.host.patience
    while hosts.clock() < end:
        if not (await observe_client(target, hosts, desired.limits.observe)).unreachable:
            return True
        await hosts.sleep(BOOT_PAUSE)
    return False
