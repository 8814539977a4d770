"""`defrag`: defragments one member at a time."""

from functools import partial

from etcd_cluster.advice.actions import Command
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.cli.maintenance.options import ChosenMembersOptions
from etcd_cluster.cli.plan import show_steps
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
    Unfinished,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer
from etcd_cluster.plan.maintenance.planner import plan_defrag
from etcd_cluster.plan.steps import Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.maintenance.space import shrink_databases


async def defragment_members(
    options: ChosenMembersOptions, desired: Desired, hosts: Hosts
) -> Answer:
    """Defragment the selected members, and return their database sizes before and after."""
    names = options.members or desired.names
    done: list[Step] = []
    planner = partial(plan_defrag, names=names, done=done)
    if options.dry_run:
        return await show_steps(planner, options, desired, hosts)
    result = await shrink_databases(planner, done, names, desired, hosts)
    if options.json:
        return Answer.of_json(result.as_json)
    if result.has_alarm:
        free_space = fix_option(Command(arguments=("free-space",), stack=desired.stack))
        return Answer(f"{result}\n\netcd still reports the alarm NOSPACE.\n{free_space}")
    return Answer(str(result))


COMMAND = Subcommand(
    name="defrag",
    group=CommandGroup.CHANGE,
    summary="defragment one member at a time, and show the sizes of the databases before and after",
    example="--stack production",
    changes=Scope.CLUSTER,
    # `pulumi up`, which undoes a destroy, can need this repair first.
    allowed_during=Unfinished.DESTROY,
    options=ChosenMembersOptions,
    action=OnHosts(defragment_members),
    detaches=True,
)
