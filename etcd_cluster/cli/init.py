"""`init`: writes the project and the stack for a new cluster, on hosts or on VMs."""

from etcd_cluster.cli.shared.declaration import CommandGroup, Scope, Subcommand
from etcd_cluster.common.command import Answer
from etcd_cluster.project.init import add, create
from etcd_cluster.project.init.repair import repair_environment
from etcd_cluster.project.init.request import InitRequest
from etcd_cluster.project.init.vms.add import vm_lines


def initialize(options: InitRequest, _stdin: str) -> Answer:
    """Create a project and a stack or, with --add, return the entries for additional members."""
    if options.repair:
        return repair_environment()
    if not options.add:
        return create.create_stack(options)
    return vm_lines(options) if options.is_for_vms else add.member_lines(options)


COMMAND = Subcommand(
    name="init",
    group=CommandGroup.CREATE,
    summary=(
        "read hosts or hypervisors, and write the project and the stack for a cluster on them; "
        "then 'pulumi up' creates the cluster"
    ),
    example="root@db1 root@db2 root@db3",
    changes=Scope.LOCAL_FILES,
    options=InitRequest,
    action=initialize,
    stack_option=None,
)
