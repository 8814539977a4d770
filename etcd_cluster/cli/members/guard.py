"""`guard`: waits for a member after its machine was created."""

from etcd_cluster.cli.members.machine import OnMachine
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    MemberOptions,
    Scope,
    Subcommand,
)
from etcd_cluster.common.command import Answer
from etcd_cluster.common.copies import copy_with
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.roster import read_member_roster
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.member_notes import MemberNotes
from etcd_cluster.workflows.members.guard import (
    wait_for_member,
)


async def _guard_member(
    options: MemberOptions, desired: Desired, hosts: Hosts, notes: MemberNotes
) -> Answer:
    return Answer(await wait_for_member(options.member, desired, hosts, notes))


def _read_roster(desired: Desired, own: str) -> tuple[Desired, MemberNotes]:
    """Return `desired` with all members in the stack's state, and notes on the member `own`.

    The entry for `own` comes from `desired` and not from the state, because its SSH credentials in
    `desired` are newer.
    """
    roster, notes = read_member_roster(desired, own)
    others = [member for member in roster.members if member.name != own]
    return copy_with(roster, members=(desired.target(own), *others)), notes


COMMAND = Subcommand(
    name="guard",
    group=CommandGroup.PULUMI,
    summary="wait until a member is healthy after its machine was created",
    example="m2 --stack production",
    changes=Scope.NOTHING,
    options=MemberOptions,
    action=OnMachine(
        _guard_member,
        waits_for_boot=True,
        read=_read_roster,
    ),
)
