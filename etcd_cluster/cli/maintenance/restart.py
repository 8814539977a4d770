"""`restart`: restarts one member at a time."""

from etcd_cluster.cli.maintenance.options import RestartOptions
from etcd_cluster.cli.plan import show_steps
from etcd_cluster.cli.shared.declaration import CommandGroup, Consent, Scope, Subcommand
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer
from etcd_cluster.common.text_layout import wrap_text
from etcd_cluster.plan.steps import Restart, Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.maintenance.restarts import interrupt_in_turn, restart_planner


async def restart_members(options: RestartOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Restart the selected members one at a time, and report which were restarted or skipped."""
    done: list[Step] = []
    planner, names = await restart_planner(options.members, done, desired, hosts)
    if options.dry_run:
        return await show_steps(planner, options, desired, hosts)
    restarted = await interrupt_in_turn(
        Restart, planner, done, names=names, desired=desired, hosts=hosts
    )
    skipped = sorted(set(options.members or desired.names) - set(restarted))
    if options.json:
        return Answer.of_json({"restarted": restarted, "skipped": skipped})
    text = f"The restart of {', '.join(restarted)} is done."
    if skipped:
        text += f" These hosts are unreachable, and were skipped: {', '.join(skipped)}."
    return Answer(wrap_text(text))


COMMAND = Subcommand(
    name="restart",
    group=CommandGroup.CHANGE,
    summary="restart one member at a time, and wait until the members are healthy after each",
    example="m1 m3 --stack production",
    changes=Scope.CLUSTER,
    consent=Consent.IF_QUORUM_IS_LOST,
    options=RestartOptions,
    action=OnHosts(restart_members),
    detaches=True,
)
