"""`vacate`: uninstalls etcd from the host of a member. It works without a running cluster."""

from dataclasses import replace

from etcd_cluster.cli.members.machine import OnMachine
from etcd_cluster.cli.shared.declaration import (
    NO_RESULT,
    CommandGroup,
    Consent,
    MemberOptions,
    Scope,
    Subcommand,
    Unfinished,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer
from etcd_cluster.local.progress import print_progress
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.roster import read_roster
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_notes import MemberNotes
from etcd_cluster.workflows.members.leave import leave_cluster
from etcd_cluster.workflows.members.machine import require_all_members
from etcd_cluster.workflows.members.vacate import StillMemberError, uninstall_etcd


async def _uninstall(options: MemberOptions, desired: Desired, hosts: Hosts) -> Answer:
    # The gate lets a typed command pass only if the member has left.
    await uninstall_etcd(options.member, desired, hosts, has_left=bool(options.stack))
    return NO_RESULT


UNINSTALL = OnHosts(
    _uninstall,
    waits_for_boot=True,
    runs_on_delete=True,
    refresh=lambda options, desired: read_roster(desired, options.member),
)


async def _leave(
    options: MemberOptions, desired: Desired, hosts: Hosts, notes: MemberNotes
) -> Answer:
    require_all_members(notes)  # the input of `vacate` has only this member
    await leave_cluster(options.member, desired, hosts, notes)
    return NO_RESULT


def _vacate(options: MemberOptions, stdin: str) -> Answer:
    """Uninstall etcd, and first remove the member from the cluster if `leave` has not done so.

    A refusal alone would be a dead end, because Pulumi does not repeat a `delete` that succeeded.
    """
    try:
        return UNINSTALL(options, stdin)
    except StillMemberError:
        print_progress(f"{options.member} may still be a member, so it must leave first")
    leave = OnMachine(_leave, with_clients=True, runs_on_delete=True)
    leave(replace(options, command="leave"), stdin)
    return UNINSTALL(options, stdin)


COMMAND = Subcommand(
    name="vacate",
    group=CommandGroup.PULUMI,
    summary="uninstall etcd from the host of a member",
    example="m4 --stack production",
    changes=Scope.INSTALLATION,
    consent=Consent.FROM_PULUMI,
    allowed_during=Unfinished.RESTORE | Unfinished.DESTROY,
    is_destroy_step=True,
    options=MemberOptions,
    action=_vacate,
)
