"""`converge`: changes the cluster until it matches the desired state."""

from argparse import SUPPRESS, ArgumentParser
from dataclasses import dataclass

from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
    Unfinished,
)
from etcd_cluster.cli.shared.interruption import InterruptionOptions
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer
from etcd_cluster.plan.findings.verdict import EXIT_NEEDS_ATTENTION
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.lock import lock_name
from etcd_cluster.stack.no_cluster import forget_no_cluster
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.rollout import (
    bootstrap_cluster,
    roll_out,
    with_departed,
)


@dataclass(frozen=True, kw_only=True)
class ConvergeOptions(InterruptionOptions):
    """The options of `converge`."""

    bootstrap: bool = False

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the inherited options, and the hidden --bootstrap that only `pulumi up` uses."""
        super().add_arguments(parser)
        parser.add_argument("--bootstrap", action="store_true", help=SUPPRESS)


async def converge_cluster(options: ConvergeOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Change the cluster until it matches `desired`, and return the result as JSON."""
    forget_no_cluster(lock_name(desired))
    if options.bootstrap:
        return Answer((await bootstrap_cluster(desired, hosts)).as_json())
    result = await roll_out(options.with_consent(desired), hosts, options.stack)
    return Answer(result.as_json(), EXIT_NEEDS_ATTENTION if result.failures else 0)


COMMAND = Subcommand(
    name="converge",
    group=CommandGroup.CHANGE,
    summary=(
        "change the cluster until it matches the configuration that the last `pulumi up` recorded"
    ),
    example="--stack production",
    changes=Scope.CLUSTER,
    allowed_during=Unfinished.ADOPTION | Unfinished.DESTROY,
    options=ConvergeOptions,
    action=OnHosts(
        converge_cluster,
        waits_for_boot=True,
        with_clients=True,
        refresh=lambda _, desired: with_departed(desired),
    ),
    is_rollout=True,
    detaches=True,
)
