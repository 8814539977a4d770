"""`last-backup`: saves the cluster's data before `pulumi destroy` deletes anything.

Pulumi also runs it when `backup` is removed from the configuration. That run keeps the cluster, so
the command does nothing.
"""

from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.cli.shared.declaration import (
    NO_RESULT,
    CommandGroup,
    Scope,
    Subcommand,
    Unfinished,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.plan.questions import with_only
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack.roster import read_roster
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.destroy.last_backup import (
    save_last_backup,
)


@dataclass(frozen=True, kw_only=True)
class LastBackupOptions(CommandOptions):
    """The options of `last-backup`."""

    required: bool

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the --required option."""
        parser.add_argument("--required", action="store_true", help="fail if no member answers")


async def _save(options: LastBackupOptions, desired: Desired, hosts: Hosts) -> Answer:
    await save_last_backup(desired, hosts, is_required=options.required)
    return NO_RESULT


COMMAND = Subcommand(
    name="last-backup",
    group=CommandGroup.PULUMI,
    summary="save a snapshot on this machine and a backup in the store, before anything is deleted",
    example="--required --stack production",
    changes=Scope.BACKUPS,
    allowed_during=Unfinished.RESTORE | Unfinished.DESTROY,
    is_destroy_step=True,
    options=LastBackupOptions,
    action=OnHosts(
        _save,
        waits_for_boot=True,
        runs_on_delete=True,
        # An interrupted run may have recorded additional members that never started.
        refresh=lambda _, desired: with_only(read_roster(desired), desired.names),
    ),
)
