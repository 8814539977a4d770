"""Saves the data of the cluster before `pulumi destroy` deletes anything."""

import pulumi

from etcd_cluster.components import operation, recovery_sheet
from etcd_cluster.components.hosts.hosts import ClusterHosts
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
    backup, stack = spec.backup, typed_name(own_name())
    if backup is None:
        return []
    required = ["--required"] if backup.before_destroy == "required" else []
    members = [operation.target(host) for _, host in sorted(hosts.hosts.items())]
    # The machine that runs `pulumi destroy` may have no page, and the password is deleted with the stack.
    page = password.apply(lambda known: recovery_sheet.page_text(spec, backup, stack, known))
    return [
        operation.local_command(
            f"{spec.name}-last-backup",
            stdin=operation.targets(hosts.cluster | {"recovery_page": page}, members),
            delete=operation.command_line("last-backup", *required),
            opts=pulumi.ResourceOptions(depends_on=list(everything)),
        )
    ]
