"""`reboot`: reboots one host at a time."""

import json
from argparse import ArgumentParser
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.advice.fixes import AGAIN, Command, fix_option, with_other_action
from etcd_cluster.apply.reconcile import follow_plan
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
from etcd_cluster.observe.client_hosts.read import observe_with_clients
from etcd_cluster.observe.findings import with_inspections
from etcd_cluster.plan.findings.refusals import refuse_reboots
from etcd_cluster.plan.maintenance.planner import plan_reboot, remaining_members
from etcd_cluster.plan.maintenance.steps import Reboot
from etcd_cluster.plan.members.stop import SMALL_CLUSTER
from etcd_cluster.plan.steps import Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired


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
    observation = await observe_with_clients(desired, hosts)
    danger = refuse_reboots(
        await with_inspections(observation, desired, hosts, rejected=False), names
    )
    planner = partial(plan_reboot, names=names, done=done, danger=danger)
    if options.dry_run:
        return await show_steps(planner, options, desired, hosts)
    try:
        await follow_plan(planner, desired, hosts, done)
    except OperationError as error:
        _advise_remaining_hosts(error, names, done, desired)
        raise
    rebooted = [step.members[0] for step in done if isinstance(step, Reboot)]
    if options.json:
        return Answer(json.dumps({"rebooted": rebooted}, indent=2))
    return Answer(wrap_text(f"The reboot of {', '.join(rebooted)} is done."))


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
