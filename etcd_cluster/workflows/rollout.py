"""Starts a cluster, or changes it until it matches the desired state."""

import asyncio

from etcd_cluster.advice.actions import AGAIN, Command
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.apply.converge import converge
from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.findings.differences import Request
from etcd_cluster.plan.planner import plan, plan_reachable, plan_until_recorded
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack import export
from etcd_cluster.stack.diagnostics import warn
from etcd_cluster.stack.previous_output import previous_output
from etcd_cluster.stack.roster import read_roster
from etcd_cluster.state.client_hosts.hosts import without_client_hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.recorded import RolloutOutput
from etcd_cluster.workflows.rotation.previous_clients import with_previous_clients
from etcd_cluster.workflows.rotation.rejections import warn_of_rejections


async def bootstrap_cluster(desired: Desired, hosts: Hosts) -> RolloutOutput:
    """Start a new cluster, and return its ID, before any client gets its files."""
    observation = await follow_plan(plan_until_recorded, without_client_hosts(desired), hosts)
    return RolloutOutput(cluster_id=observation.cluster_ids[0])


async def roll_out(desired: Desired, hosts: Hosts, typed_stack: str) -> RolloutOutput:
    """Change the cluster until it matches `desired`. `typed_stack` is empty in `pulumi up`."""
    if typed_stack:
        await _check_unchanged(typed_stack, desired)
    await warn_of_rejections(desired, hosts)
    # When run by hand or by a script, `converge` reports an unreachable host in its exit code.
    planner = plan if typed_stack and not desired.may_interrupt else plan_reachable
    request = Request.CONVERGE if typed_stack else Request.UP
    result = await converge(desired, hosts, warn, planner, request=request)
    # Only `pulumi up` can advance a CA rotation to its next phase.
    return result if typed_stack else await with_previous_clients(result, desired, hosts)


async def _check_unchanged(stack: str, desired: Desired) -> None:
    recorded = await asyncio.to_thread(export.read_desired, stack, desired.cluster)
    if (
        copy_with(recorded, departed=desired.departed, may_interrupt=desired.may_interrupt)
        != desired
    ):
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
