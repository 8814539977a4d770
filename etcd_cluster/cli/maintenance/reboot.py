"""`reboot`: reboots one host at a time."""

from etcd_cluster.cli.maintenance.options import RestartOptions
from etcd_cluster.cli.plan import show_steps
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Consent,
    Scope,
    Subcommand,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer
from etcd_cluster.common.text_layout import wrap_text
from etcd_cluster.plan.maintenance.steps import Reboot
from etcd_cluster.plan.steps import Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.maintenance.restarts import interrupt_in_turn, reboot_planner


async def reboot_hosts(options: RestartOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Reboot the selected members' hosts one at a time, and report which were rebooted."""
    names = options.members or desired.names
    done: list[Step] = []
    planner = await reboot_planner(names, done, desired, hosts)
    if options.dry_run:
        return await show_steps(planner, options, desired, hosts)
    rebooted = await interrupt_in_turn(
        Reboot, planner, done, names=names, desired=desired, hosts=hosts
    )
    if options.json:
        return Answer.of_json({"rebooted": rebooted})
    return Answer(wrap_text(f"The reboot of {', '.join(rebooted)} is done."))


COMMAND = Subcommand(
    name="reboot",
    group=CommandGroup.CHANGE,
    summary="reboot one host at a time, and wait until all members are healthy after each",
    example="m1 m3 --stack production",
    changes=Scope.CLUSTER,
    consent=Consent.IF_QUORUM_IS_LOST,
    options=RestartOptions,
    action=OnHosts(reboot_hosts),
    detaches=True,
)
