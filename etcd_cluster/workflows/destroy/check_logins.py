"""Checks SSH access to the hosts.

`vacate` also fails if a host rejects the SSH credentials. But by then, Pulumi has continued without
a last backup, and has deleted the CAs of a cluster that is still running.
"""

import asyncio
from collections.abc import Collection
from contextlib import suppress

from etcd_cluster.advice.actions import AGAIN, UP, ByHand
from etcd_cluster.advice.errors import RefusalError, ScriptError, UnreachableError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.stack.deletions import HOSTS_LOST
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.subject import is_in_program

REPAIR = ByHand(task="repair_login", text="fix the SSH access to these hosts")


async def connect_and_check_logins(desired: Desired) -> None:
    """Run `check_logins` over new connections."""
    async with Connections(desired.members, desired.limits, patience=0) as hosts:
        await check_logins(desired, hosts)


async def check_logins(desired: Desired, hosts: Hosts, vms: Collection[str] = ()) -> None:
    """Raise RefusalError if an existing host, or one of `vms`, answers but denies SSH access.

    An unreachable host may be gone for good, so it passes. But refuse if all hosts are unreachable
    and use a proxy command, which is then the more likely cause. All hosts pass if the user has
    confirmed their loss: one with a failed disk can deny access for ever.
    """
    if HOSTS_LOST.is_given(desired.cluster):
        return
    names = [one.name for one in desired.members if not one.data_volume or one.name in vms]
    results = await asyncio.gather(*(_login_error(name, hosts) for name in names))
    errors = list(filter(None, results))
    if denied := [error for error in errors if error.exists]:
        raise _refusal("SSH access to some hosts fails", denied, desired)
    if errors and all(results) and _has_proxy_command(desired):
        raise _refusal("no host answers", errors, desired)


def _refusal(problem: str, errors: list[UnreachableError], desired: Desired) -> RefusalError:
    lines = [f"{problem}, so nothing is deleted:", *map(str, errors), ""]
    repair = fix_option(REPAIR, UP, AGAIN) if is_in_program(desired) else fix_option(REPAIR, AGAIN)
    give_up = fix_option(
        HOSTS_LOST.action(desired.cluster),
        AGAIN,
        when="these hosts are lost for good",
        note="The destroy then skips them, and cannot back up their data.",
        loses_data=True,
    )
    return RefusalError("\n".join(lines), repair, give_up)


def _has_proxy_command(desired: Desired) -> bool:
    return any(hop.proxy_command for one in desired.members for hop in one.host.with_jump_hosts)


async def _login_error(name: str, hosts: Hosts) -> UnreachableError | None:
    try:
        with suppress(ScriptError):
            await hosts.run(name, Script("clock"))  # a slow host gets as long as in `vacate`
    except UnreachableError as error:
        return error
    return None
