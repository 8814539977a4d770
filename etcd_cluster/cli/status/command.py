"""`status`: shows the health of every member, and what does not match the configuration.

This module avoids slow imports, so that Pulumi can read the stack while the rest is imported.
"""

from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.cli.status.options import StatusOptions
from etcd_cluster.common.command import Answer


def _show_status(options: StatusOptions, stdin: str) -> Answer:
    from etcd_cluster.cli.status.show import ACTION  # noqa: PLC0415

    return ACTION(options, stdin)


COMMAND = Subcommand(
    name="status",
    group=CommandGroup.LOOK,
    summary="show the health of every member, and what does not match the configuration",
    example="--stack production",
    changes=Scope.NOTHING,
    options=StatusOptions,
    action=_show_status,
)
