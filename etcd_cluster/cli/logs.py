"""`logs`: shows the last lines of a member's journal."""

from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    MemberOptions,
    Scope,
    Subcommand,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.logs import read_journal

DEFAULT_LINES = 100


def add_lines_option(parser: ArgumentParser) -> None:
    """Add the --lines option to `parser`."""
    text = f"the number of lines from each journal (default: {DEFAULT_LINES})"
    parser.add_argument("--lines", type=int, default=DEFAULT_LINES, help=text)


@dataclass(frozen=True, kw_only=True)
class LogsOptions(MemberOptions):
    """The options of `logs`."""

    lines: int

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the member argument and the --lines option."""
        super().add_arguments(parser)
        add_lines_option(parser)


async def show_logs(options: LogsOptions, _desired: Desired, hosts: Hosts) -> Answer:
    """Return the last lines of the member's journal, as text or as a JSON list."""
    journal = await read_journal(options.member, options.lines, hosts)
    if options.json:
        return Answer.of_json(journal.splitlines())
    return Answer(journal.rstrip())


COMMAND = Subcommand(
    name="logs",
    group=CommandGroup.LOOK,
    summary="show the end of a member's journal",
    example="m1 --lines 50 --stack production",
    changes=Scope.NOTHING,
    options=LogsOptions,
    action=OnHosts(show_logs),
)
