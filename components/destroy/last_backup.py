"""Saves the data of the cluster before `pulumi destroy` deletes anything."""

from dataclasses import replace

import pulumi

from etcd_cluster.components.bridge.local_commands import local_command, subcommand_line
from etcd_cluster.components.bridge.operation_input import member_input
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.hosts.hosts import ClusterHosts
from etcd_cluster.components.members import recovery_sheet
from etcd_cluster.state.recorded import LAST_BACKUP


def back_up_on_destroy(
    late: LateSpec, hosts: ClusterHosts, password: pulumi.Output[str], opts: pulumi.ResourceOptions
) -> pulumi.Resource | None:
    """Create a resource that takes a backup when it is deleted. Return None without `backup`.

    `opts` makes it depend on the other resources, so Pulumi deletes it first.
    """
    backup = late.spec.backup
    if backup is None:
        return None
    options = ["--required"] if backup.before_destroy == "required" else []
    members = [member_input(host) for _, host in sorted(hosts.hosts.items())]
    # The machine that runs `pulumi destroy` may have no recovery sheet, and the password is deleted
    # with the stack.
    page = recovery_sheet.current_page(late, password)
    return local_command(
        f"{late.spec.name}{LAST_BACKUP}",
        stdin=replace(hosts.common_input, members=members, recovery_page=page).as_stdin(),
        delete=subcommand_line("last-backup", *options),
        opts=opts,
    )
