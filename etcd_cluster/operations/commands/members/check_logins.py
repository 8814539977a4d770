"""`check-logins`: the first step of `pulumi destroy`.

`vacate` fails at a refused login too. But by then, Pulumi has gone on without a last backup, and
has deleted the authorities of a cluster that still runs.
"""

import asyncio
from contextlib import suppress

from etcd_cluster.operations.commands.shared.declaration import (
    NO_RESULT,
    Answer,
    CommandGroup,
    CommandOptions,
    Subcommand,
)
from etcd_cluster.operations.commands.shared.on_hosts import OnHosts
from etcd_cluster.operations.errors import RefusalError, ScriptError, UnreachableError
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.ssh.script import Script
from etcd_cluster.operations.stack.roster import read_roster
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, UP, ByHand, way
from etcd_cluster.operations.state.subject import is_in_program

REPAIR = ByHand(task="repair_login", words="repair these logins")


async def check_logins(_options: CommandOptions, desired: Desired, hosts: Hosts) -> Answer:
    """RefusalError if a host exists, but gives no access. An unreachable host may be gone."""
    names = [member.name for member in desired.members if not member.data_volume]
    problems = await asyncio.gather(*(_login_problem(name, desired, hosts) for name in names))
    if any(problems):
        lines = ["not every login works, so nothing is deleted:", *filter(None, problems), ""]
        fix = way(REPAIR, UP, AGAIN) if is_in_program(desired) else way(REPAIR, AGAIN)
        raise RefusalError("\n".join(lines), fix)
    return NO_RESULT


async def _login_problem(name: str, desired: Desired, hosts: Hosts) -> str:
    try:
        with suppress(ScriptError):
            await hosts.run(name, Script("clock"), desired.limits.observe)
    except UnreachableError as error:
        return str(error) if error.exists else ""
    return ""


COMMAND = Subcommand(
    name="check-logins",
    group=CommandGroup.PULUMI,
    summary="check that no host refuses the login, before anything is deleted",
    example="--stack production",
    options=CommandOptions,
    action=OnHosts(
        check_logins, runs_on_delete=True, refresh=lambda _, desired: read_roster(desired)
    ),
)
