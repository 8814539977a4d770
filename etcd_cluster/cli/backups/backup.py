"""`backup`: makes a backup immediately, with the same script as the timers on the hosts."""

from argparse import ArgumentParser
from dataclasses import dataclass, replace
from typing import Self

from etcd_cluster.cli.backups.listing import backup_table
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer, CommandOptions, Spelling
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.backups.reports import Backup
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.backups.backup import make_backup


@dataclass(frozen=True, kw_only=True)
class BackupOptions(CommandOptions):
    """The options of `backup`."""

    member: str | None

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the optional member argument."""
        parser.add_argument(
            "member",
            nargs="?",
            help="the member that makes the backup; "
            "if not set, a healthy follower, or else the leader",
        )

    def with_member_names(self, spelling: Spelling, /) -> Self:
        """Return a copy with the member name spelled as in the configuration."""
        return self if self.member is None else replace(self, member=spelling(self.member))


async def _back_up(options: BackupOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Make a backup on one member, and return its details as a table or as JSON."""
    output, observation = await make_backup(options.member, desired, hosts)
    if options.json:
        return Answer(output)
    backup = Backup.model_validate_json(output)
    return Answer(backup_table(f"new backup of {desired.cluster}:", [backup], observation))


COMMAND = Subcommand(
    name="backup",
    group=CommandGroup.BACKUPS,
    summary=(
        "make a backup now, and print its ID, size and revision; "
        "the cluster can be changed at the same time"
    ),
    example="m2 --stack production",
    changes=Scope.BACKUPS,
    options=BackupOptions,
    action=OnHosts(_back_up),
)
