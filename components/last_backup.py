"""Saves the data of the cluster before `pulumi destroy` deletes anything."""

from dataclasses import replace

import pulumi

from etcd_cluster.components import recovery_sheet
from etcd_cluster.components.hosts.hosts import ClusterHosts
from etcd_cluster.components.operation import command_line, local_command
from etcd_cluster.components.operation_input import member_input
from etcd_cluster.components.stack_state import own_name
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.config.stack_names import typed_name


def back_up_on_destroy(
    spec: ClusterSpec,
    hosts: ClusterHosts,
    password: pulumi.Output[str],
    *everything: pulumi.Input[pulumi.Resource],
) -> list[pulumi.Resource]:
    """A resource that does this when it is deleted; none without `backup`.

    It depends on all others, so Pulumi deletes it first.
    """
    backup = spec.backup
    if backup is None:
        return []
    stack = typed_name(own_name())
    options = ["--required"] if backup.before_destroy == "required" else []
    members = [member_input(host) for _, host in sorted(hosts.hosts.items())]
    # The machine that runs `pulumi destroy` may have no page, and the password is deleted with the
    # stack.
    page = password.apply(lambda text: recovery_sheet.page_text(spec, backup, stack, text))
    last_backup = local_command(
        f"{spec.name}-last-backup",
        stdin=replace(hosts.common_input, members=members, recovery_page=page).as_stdin(),
        delete=command_line("last-backup", *options),
        opts=pulumi.ResourceOptions(depends_on=list(everything)),
    )
    return [last_backup]
