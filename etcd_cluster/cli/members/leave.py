"""`leave`: removes a member from a running cluster."""

from etcd_cluster.cli.members.machine import OnMachine
from etcd_cluster.cli.shared.declaration import (
    NO_RESULT,
    CommandGroup,
    MemberOptions,
    Scope,
    Subcommand,
)
from etcd_cluster.common.command import Answer
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_notes import MemberNotes
from etcd_cluster.workflows.members.leave import leave_before_rollout, leave_cluster


async def _leave(
    options: MemberOptions, desired: Desired, hosts: Hosts, notes: MemberNotes
) -> Answer:
    leave = leave_cluster if options.stack else leave_before_rollout  # typed: no rollout follows
    await leave(options.member, desired, hosts, notes)
    return NO_RESULT


COMMAND = Subcommand(
    name="leave",
    group=CommandGroup.PULUMI,
    summary="remove a member from the running cluster",
    example="m4 --stack production",
    changes=Scope.CLUSTER,
    options=MemberOptions,
    action=OnMachine(
        _leave,
        with_clients=True,
        runs_on_delete=True,
    ),
    detaches=True,
)
