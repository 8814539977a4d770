"""`reboot`: reboots one host at a time."""

from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.cli.maintenance.options import ChosenMembersOptions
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
from etcd_cluster.plan.steps import Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.maintenance.reboot import (
    reboot_in_turn,
    reboot_planner,
)


@dataclass(frozen=True, kw_only=True)
class RebootOptions(ChosenMembersOptions):
    """The options of `reboot`."""

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the member arguments, --dry-run and --yes."""
        super().add_arguments(parser)
        text = "reboot even a cluster of one or two members, which loses quorum during a reboot"
        parser.add_argument("--yes", action="store_true", help=text)


async def reboot_hosts(options: RebootOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Reboot the selected members' hosts one at a time, and report which were rebooted."""
    names = options.members or desired.names
    done: list[Step] = []
    planner = await reboot_planner(names, done, desired, hosts)
    if options.dry_run:
        return await show_steps(planner, options, desired, hosts)
    rebooted = await reboot_in_turn(planner, done, names, desired, hosts)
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
    options=RebootOptions,
    action=OnHosts(reboot_hosts),
    detaches=True,
)
