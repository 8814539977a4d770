"""`converge`: changes the cluster until it matches the desired state."""

import asyncio

from etcd_cluster.operations.apply.reconcile import converge
from etcd_cluster.operations.commands.converge.former_clients import with_former_clients
from etcd_cluster.operations.commands.shared.declaration import (
    Answer,
    CommandGroup,
    CommandOptions,
    Subcommand,
)
from etcd_cluster.operations.commands.shared.diagnostics import warn
from etcd_cluster.operations.commands.shared.on_hosts import OnHosts
from etcd_cluster.operations.commands.shared.rejections import warn_of_rejections
from etcd_cluster.operations.errors import RefusalError
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.stack.former_hosts import former_members
from etcd_cluster.operations.stack.lock import lock_name
from etcd_cluster.operations.stack.no_cluster import forget_no_cluster
from etcd_cluster.operations.state.desired import Desired
from etcd_cluster.operations.state.fixes import AGAIN, Command, way


async def converge_cluster(options: CommandOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Does all steps, and returns the result as JSON."""
    forget_no_cluster(lock_name(desired))
    if options.stack:
        await _check_unchanged(options.stack, desired, hosts)
    await warn_of_rejections(desired, hosts)
    result = await converge(desired, hosts, warn)
    if options.stack:  # only `pulumi up` can go on to the next phase of a rotation
        return Answer(result)
    return Answer(await with_former_clients(result, desired, hosts))


async def _check_unchanged(stack: str, desired: Desired, hosts: Hosts) -> None:
    await hosts.lock(desired.names)
    if await asyncio.to_thread(export.read_desired, stack, desired.cluster) != desired:
        raise RefusalError(
            f"another run changed the desired state of {stack} after this command had read it.",
            way(Command(arguments=("status",), stack=stack), AGAIN),
        )


COMMAND = Subcommand(
    name="converge",
    group=CommandGroup.CHANGE,
    summary=(
        "change the cluster until it matches the configuration that the last `pulumi up` recorded"
    ),
    example="--stack production",
    options=CommandOptions,
    action=OnHosts(
        converge_cluster,
        locks_stack=True,
        waits_for_boot=True,
        with_clients=True,
        other_hosts=former_members,
    ),
    changes_cluster=True,
    detaches=True,
)
