"""`init`: writes the project and the stack for a new cluster on existing hosts."""

from etcd_cluster.operations.commands.init import add, create
from etcd_cluster.operations.commands.init.request import InitRequest
from etcd_cluster.operations.commands.init.terminal import wrap_error
from etcd_cluster.operations.commands.shared.declaration import Answer, CommandGroup, Subcommand
from etcd_cluster.operations.errors import OperationError


def initialize(options: InitRequest, _stdin: str) -> Answer:
    """What was written and what to do next, or the lines for more members."""
    try:
        return add.member_lines(options) if options.add else create.create_stack(options)
    except OperationError as error:
        if not options.json:
            error.args = (wrap_error(str(error)),)
        raise


COMMAND = Subcommand(
    name="init",
    group=CommandGroup.CREATE,
    summary=(
        "log in to hosts, and write the project and the stack for a cluster on them; "
        "then 'pulumi up' creates the cluster"
    ),
    example="root@db1 root@db2 root@db3",
    options=InitRequest,
    action=initialize,
    stack_option=None,
)
