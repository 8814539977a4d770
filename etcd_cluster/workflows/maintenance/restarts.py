"""Restarts one member, or reboots one host, at a time."""

from collections.abc import Sequence
from functools import partial

from etcd_cluster.advice.actions import AGAIN, Command
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import fix_option, with_other_action
from etcd_cluster.apply.reconcile import follow_plan
from etcd_cluster.observe.client_hosts.read import observe_with_clients
from etcd_cluster.observe.findings import with_inspections
from etcd_cluster.plan.findings.refusals import refuse_reboots, refuse_restarts
from etcd_cluster.plan.maintenance.planner import plan_reboot, plan_restart, remaining_members
from etcd_cluster.plan.maintenance.steps import Reboot
from etcd_cluster.plan.members.stop import SMALL_CLUSTER
from etcd_cluster.plan.planner import Planner
from etcd_cluster.plan.steps import Restart, Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired

COMMANDS: dict[type[Step], str] = {Reboot: "reboot", Restart: "restart"}


async def reboot_planner(
    names: Sequence[str], done: list[Step], desired: Desired, hosts: Hosts
) -> Planner:
    """Inspect the hosts, and return a planner that reboots `names`, unless that is unsafe."""
    observation = await observe_with_clients(desired, hosts)
    danger = refuse_reboots(
        await with_inspections(observation, desired, hosts, rejected=False), names
    )
    return partial(plan_reboot, names=names, done=done, danger=danger)


async def restart_planner(
    chosen: Sequence[str], done: list[Step], desired: Desired, hosts: Hosts
) -> tuple[Planner, Sequence[str]]:
    """Inspect the hosts, and return a planner for the restarts, and the members to restart.

    If none are `chosen`, these are all members whose hosts are reachable.
    """
    observation = await observe_with_clients(desired, hosts)
    names = chosen or tuple(observation.reached) or desired.names
    danger = refuse_restarts(
        await with_inspections(observation, desired, hosts, rejected=False), names
    )
    return partial(plan_restart, names=names, done=done, danger=danger), names


async def interrupt_in_turn(
    kind: type[Step],
    planner: Planner,
    done: list[Step],
    *,
    names: Sequence[str],
    desired: Desired,
    hosts: Hosts,
) -> list[str]:
    """Apply the plan, append its steps to `done`, and return the members of those of this kind."""
    try:
        await follow_plan(planner, desired, hosts, done)
    except OperationError as error:
        _advise_remaining(
            error, COMMANDS[kind], names, remaining_members(kind, names, done), desired
        )
        raise
    return [step.members[0] for step in done if isinstance(step, kind)]


def _loses_quorum(desired: Desired) -> bool:
    return len(desired.members) <= SMALL_CLUSTER


def _advise_remaining(
    error: OperationError,
    verb: str,
    names: Sequence[str],
    remaining: Sequence[str],
    desired: Desired,
) -> None:
    """Change `error` in place so that its advice repeats the command only for `remaining`."""
    if len(remaining) in {0, len(names)}:
        return
    yes = ("--yes",) if _loses_quorum(desired) else ()
    for_rest = Command(arguments=(verb, *remaining, *yes), stack=desired.stack)
    finished = ", ".join(sorted({*names} - {*remaining}))
    fix = with_other_action(error.fix, AGAIN, for_rest)
    fix = fix or (fix_option(for_rest, when="the cause is fixed"),)
    error.with_outcome(f"The {verb} of {finished} is done.").reword(error.parts, *fix)
