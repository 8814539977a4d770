"""`check-logins`: checks SSH access to the hosts, as the first step of `pulumi destroy`."""

from etcd_cluster.cli.shared.declaration import (
    NO_RESULT,
    CommandGroup,
    Scope,
    Subcommand,
    Unfinished,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.deletions import is_cluster_kept
from etcd_cluster.stack.roster import read_roster
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.destroy.check_logins import (
    check_logins,
)


async def _check_logins(_options: CommandOptions, desired: Desired, hosts: Hosts) -> Answer:
    if not is_cluster_kept(desired):  # `pulumi up` also runs it, when it removes the resource
        await check_logins(desired, hosts)
    return NO_RESULT


COMMAND = Subcommand(
    name="check-logins",
    group=CommandGroup.PULUMI,
    summary="check that no host denies SSH access, before anything is deleted",
    example="--stack production",
    changes=Scope.NOTHING,
    allowed_during=Unfinished.RESTORE | Unfinished.DESTROY,
    is_destroy_step=True,
    options=CommandOptions,
    action=OnHosts(
        _check_logins, runs_on_delete=True, refresh=lambda _, desired: read_roster(desired)
    ),
)
