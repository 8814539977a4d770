"""`converge`: changes the cluster until it matches the desired state."""

import asyncio
from argparse import SUPPRESS, ArgumentParser
from dataclasses import dataclass

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import AGAIN, Command, fix_option
from etcd_cluster.apply.converge import converge
from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.cli.converge.previous_clients import with_previous_clients
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
    Unfinished,
)
from etcd_cluster.cli.shared.diagnostics import warn
from etcd_cluster.cli.shared.interruption import InterruptionOptions
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.cli.shared.rejections import warn_of_rejections
from etcd_cluster.common.command import Answer
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.findings.verdict import code_after_change
from etcd_cluster.plan.planner import plan, plan_reachable, plan_until_recorded
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack import export
from etcd_cluster.stack.lock import lock_name
from etcd_cluster.stack.no_cluster import forget_no_cluster
from etcd_cluster.stack.previous_output import previous_output
from etcd_cluster.stack.roster import read_roster
from etcd_cluster.state.client_hosts.hosts import without_client_hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import RolloutOutput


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
        observation = await follow_plan(plan_until_recorded, without_client_hosts(desired), hosts)
        return Answer(RolloutOutput(cluster_id=observation.cluster_ids[0]).as_json())
    if options.stack:
        await _check_unchanged(options.stack, desired)
    await warn_of_rejections(desired, hosts)
    # When run by hand or by a script, `converge` reports an unreachable host in its exit code.
    planner = plan if options.stack and not options.allow_interruption else plan_reachable
    is_new = not (
        options.stack or desired.adopt or RolloutOutput.parse(previous_output()).cluster_id
    )
    result = await converge(
        options.with_consent(desired),
        hosts,
        warn,
        planner,
        is_new=is_new,
        is_edited=not options.stack,
    )
    if options.stack:
        return Answer(result.as_json(), code_after_change(result.problems or ()))
    # Only `pulumi up` can advance a CA rotation to its next phase.
    result = await with_previous_clients(result, desired, hosts)
    return Answer(result.as_json())


async def _check_unchanged(stack: str, desired: Desired) -> None:
    recorded = await asyncio.to_thread(export.read_desired, stack, desired.cluster)
    if copy_with(recorded, departed=desired.departed) != desired:
        raise RefusalError(
            f"another run changed the desired state of {stack} after this command had read it.",
            fix_option(Command(arguments=("status",), stack=stack), AGAIN),
        )


def with_departed(desired: Desired) -> Desired:
    """Return `desired` with `departed` set to the recorded members that are no longer configured.

    The rollout needs these members because it must stop them before it removes them. The stack's
    state is read only if the last rollout may have had members that `desired` lacks.
    """
    previous_names = RolloutOutput.parse(previous_output()).members
    has_all = previous_names is not None and set(previous_names).issubset(desired.names)
    if has_all or not desired.known_cluster:
        return desired
    roster = read_roster(desired)
    everyone = (*roster.members, *roster.departed)
    departed = tuple(member for member in everyone if member.name not in desired.names)
    return copy_with(desired, departed=departed)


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
