"""Reboots one host at a time."""

from collections.abc import Sequence
from functools import partial

from etcd_cluster.advice.actions import AGAIN, Command
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import fix_option, with_other_action
from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.observe.client_hosts.read import observe_with_clients
from etcd_cluster.observe.findings import with_inspections
from etcd_cluster.plan.findings.refusals import refuse_reboots
from etcd_cluster.plan.maintenance.planner import plan_reboot, remaining_members
from etcd_cluster.plan.maintenance.steps import Reboot
from etcd_cluster.plan.members.stop import SMALL_CLUSTER
from etcd_cluster.plan.planner import Planner
from etcd_cluster.plan.steps import Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired


async def reboot_planner(
    names: Sequence[str], done: list[Step], desired: Desired, hosts: Hosts
) -> Planner:
    """Inspect the hosts, and return a planner that reboots `names`, unless that is unsafe."""
    observation = await observe_with_clients(desired, hosts)
    danger = refuse_reboots(
        await with_inspections(observation, desired, hosts, rejected=False), names
    )
    return partial(plan_reboot, names=names, done=done, danger=danger)


async def reboot_in_turn(
    planner: Planner, done: list[Step], names: Sequence[str], desired: Desired, hosts: Hosts
) -> list[str]:
    """Apply the planner's steps, append them to `done`, and return the rebooted members."""
    try:
        await follow_plan(planner, desired, hosts, done)
    except OperationError as error:
        _advise_remaining_hosts(error, names, done, desired)
        raise
    return [step.members[0] for step in done if isinstance(step, Reboot)]


def _loses_quorum(desired: Desired) -> bool:
    return len(desired.members) <= SMALL_CLUSTER


def _advise_remaining_hosts(
    error: OperationError, names: Sequence[str], done: Sequence[Step], desired: Desired
) -> None:
    """Change `error` in place so that its advice reboots only the hosts not yet rebooted."""
    remaining = remaining_members(Reboot, names, done)
    if len(remaining) in {0, len(names)}:
        return
    yes = ("--yes",) if _loses_quorum(desired) else ()
    reboot_rest = Command(arguments=("reboot", *remaining, *yes), stack=desired.stack)
    rebooted = ", ".join(sorted({*names} - {*remaining}))
    fix = with_other_action(error.fix, AGAIN, reboot_rest)
    fix = fix or (fix_option(reboot_rest, when="the cause is fixed"),)
    error.with_outcome(f"The reboot of {rebooted} is done.").reword(error.parts, *fix)
