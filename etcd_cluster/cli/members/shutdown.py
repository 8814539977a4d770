"""`shutdown`: stops a member before its machine is deleted."""

from etcd_cluster.cli.members.machine import OnMachine
from etcd_cluster.cli.shared.declaration import (
    NO_RESULT,
    CommandGroup,
    Consent,
    MemberOptions,
    Scope,
    Subcommand,
)
from etcd_cluster.common.command import Answer
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_notes import MemberNotes
from etcd_cluster.workflows.members.shutdown import (
    stop_member,
)


async def _shut_down(
    options: MemberOptions, desired: Desired, hosts: Hosts, notes: MemberNotes
) -> Answer:
    await stop_member(options.member, desired, hosts, notes)
    return NO_RESULT


COMMAND = Subcommand(
    name="shutdown",
    group=CommandGroup.PULUMI,
    summary="stop a member before its machine is deleted, unless the cluster needs the member",
    example="m2 --stack production",
    changes=Scope.SERVICE,
    consent=Consent.FROM_PULUMI,
    options=MemberOptions,
    action=OnMachine(
        _shut_down,
        waits_for_boot=True,
        runs_on_delete=True,
    ),
    detaches=True,
)
