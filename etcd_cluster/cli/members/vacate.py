"""`vacate`: uninstalls etcd from the host of a member. It works without a running cluster."""

from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Consent,
    MemberOptions,
    Scope,
    Subcommand,
    Unfinished,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts, for_member
from etcd_cluster.stack.roster import read_roster
from etcd_cluster.workflows.members.vacate import (
    uninstall_etcd,
)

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
    action=OnHosts(
        for_member(uninstall_etcd),
        waits_for_boot=True,
        runs_on_delete=True,
        refresh=lambda options, desired: read_roster(desired, options.member),
    ),
)
