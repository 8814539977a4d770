"""`backup`: makes a backup immediately, with the same script as the timers on the hosts."""

from argparse import ArgumentParser
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Self

from etcd_cluster.advice.errors import RefusalError, UnreachableError
from etcd_cluster.advice.fixes import AGAIN, UP, ByHand, Command, fix_option
from etcd_cluster.cli.backups.listing import backup_table
from etcd_cluster.cli.backups.program import program_error, run_program
from etcd_cluster.cli.backups.store import (
    is_healthy_voter,
    is_store_read_only,
    observe_with_backups,
)
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer, CommandOptions, Spelling
from etcd_cluster.local.progress import print_progress
from etcd_cluster.plan.lost_quorum import restore_options
from etcd_cluster.plan.refusals import after_repair
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.backups.reports import Backup
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.observed import Observation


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


async def make_backup(options: BackupOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Make a backup on one member, and return its details as a table or as JSON."""
    observation, names = await observe_with_backups(desired, hosts)
    if is_store_read_only(observation):
        words = "set a backup.store that no other cluster uses, and remove backup.read_only"
        raise RefusalError(
            f"{desired.cluster} makes no backups, because backup.read_only is set",
            fix_option(ByHand(task="configure_backups", words=words), UP, AGAIN),
        )
    name = _choose_member(options.member, names, observation, desired)
    print_progress(f"{name} makes a backup")
    result = await run_program(name, "backup", hosts, "now")
    if result.code:
        raise program_error(f"{name}: the backup failed", result)
    if options.json:
        return Answer(result.output)
    backup = Backup.model_validate_json(result.output)
    return Answer(backup_table(f"new backup of {desired.cluster}:", [backup], observation))


def _choose_member(
    typed: str | None, names: Sequence[str], observation: Observation, desired: Desired
) -> str:
    """Return `typed`, or else the first of `names`. Raise an error if it cannot make a backup."""
    if typed is None:
        if is_healthy_voter(observation[names[0]]):
            return names[0]
        problem = "no member has quorum, so the newest writes could be missing in a backup."
        issues = health_issues(observation, desired)
        raise after_repair(problem, issues, *restore_options(observation, desired)).error()
    if typed in observation.why_unreachable:
        raise UnreachableError(typed, observation.why_unreachable[typed])
    if typed not in names:
        other = Command(arguments=("backup", names[0]), stack=desired.stack)
        raise RefusalError(
            f"the host of {typed} makes no backups yet",
            fix_option(UP, AGAIN),
            fix_option(other),
        )
    return typed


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
    action=OnHosts(make_backup),
)
