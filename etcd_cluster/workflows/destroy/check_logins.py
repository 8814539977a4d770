"""Checks SSH access to the hosts.

`vacate` also fails if a host rejects the SSH credentials. But by then, Pulumi has continued without
a last backup, and has deleted the CAs of a cluster that is still running.
"""

import asyncio
import os
from contextlib import suppress

from etcd_cluster.advice.actions import AGAIN, UP, ByHand
from etcd_cluster.advice.errors import RefusalError, ScriptError, UnreachableError
from etcd_cluster.advice.fixes import FixOption, fix_option
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.subject import is_in_program

REPAIR = ByHand(task="repair_login", words="fix the SSH access to these hosts")
# Holds cluster names. Only `pulumi up` reads a program's arguments, and it needs the hosts.
LOST = "ETCD_CLUSTER_HOSTS_LOST"


async def check_logins(desired: Desired, hosts: Hosts) -> None:
    """Raise RefusalError if a host exists but denies SSH access.

    An unreachable host may be gone for good, so it passes. But refuse if all hosts are unreachable
    and use a proxy command, which is then the more likely cause.
    """
    names = [member.name for member in desired.members if not member.data_volume]
    results = await asyncio.gather(*(_login_error(name, desired, hosts) for name in names))
    errors = list(filter(None, results))
    repair = fix_option(REPAIR, UP, AGAIN) if is_in_program(desired) else fix_option(REPAIR, AGAIN)
    if refused := [str(error) for error in errors if error.exists]:
        lines = ["SSH access to some hosts fails, so nothing is deleted:", *refused, ""]
        raise RefusalError("\n".join(lines), repair)
    if all(results) and _has_proxy_command(desired) and desired.cluster not in _lost_clusters():
        lines = ["no host answers, so nothing is deleted:", *map(str, errors), ""]
        raise RefusalError("\n".join(lines), repair, _give_up_option(desired))


def _lost_clusters() -> list[str]:
    return os.environ.get(LOST, "").lower().replace(",", " ").split()


def _give_up_option(desired: Desired) -> FixOption:
    clusters = ",".join([*_lost_clusters(), desired.cluster])
    confirm = ByHand(task="confirm_loss", words=f"set the environment variable {LOST}={clusters}")
    return fix_option(confirm, AGAIN, when="all hosts are lost for good")


def _has_proxy_command(desired: Desired) -> bool:
    return any(hop.proxy_command for one in desired.members for hop in one.host.with_jump_hosts)


async def _login_error(name: str, desired: Desired, hosts: Hosts) -> UnreachableError | None:
    try:
        with suppress(ScriptError):
            await hosts.run(name, Script("clock"), desired.limits.observe)
    except UnreachableError as error:
        return error
    return None
