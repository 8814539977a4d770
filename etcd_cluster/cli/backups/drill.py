"""`drill`: test-restores a backup immediately, with the same script as the timers on the hosts."""

from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.text_layout import wrap_text
from etcd_cluster.common.units import duration_text
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.backups.reports import SHORT_ID_LENGTH, Drill
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.backups.drill import run_drill


@dataclass(frozen=True, kw_only=True)
class DrillOptions(CommandOptions):
    """The options of `drill`."""

    backup: str

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the optional backup ID argument."""
        text = "the ID that `backups` prints; if not set, the newest backup"
        parser.add_argument("backup", nargs="?", default="", metavar="ID", help=text)


async def _show_drill(options: DrillOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Test-restore a backup on one host, and return the result with the script's exit code."""
    name, drill, result = await run_drill(options.backup, desired, hosts)
    return Answer(
        result.output if options.json else wrap_text(_drill_text(drill, name)), result.code
    )


def _drill_text(drill: Drill, name: str) -> str:
    text = "the drill"
    if drill.id:
        text += f" of backup {drill.id[:SHORT_ID_LENGTH]}"
    text += f" on {name} {drill.ended}"
    if drill.seconds:
        text += f" after {duration_text(drill.seconds)}"
    if drill.reason:
        text += f": {drill.reason}"
    return text


COMMAND = Subcommand(
    name="drill",
    group=CommandGroup.BACKUPS,
    summary="restore a backup in a sandbox on one host, and compare it with its record",
    example="4f0c21ab --stack production",
    changes=Scope.BACKUPS,
    options=DrillOptions,
    action=OnHosts(_show_drill),
)
