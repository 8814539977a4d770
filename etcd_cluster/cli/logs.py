"""`logs`: shows the last lines of a member's journal."""

import json
from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    MemberOptions,
    Scope,
    Subcommand,
)
from etcd_cluster.cli.shared.diagnostics import warn
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.causes import keep_journal_actions
from etcd_cluster.state.desired import Desired

DEFAULT_LINES = 100
DISCARDED = "discarded\n"  # printed by logs.sh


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
        return Answer(json.dumps(journal.splitlines(), indent=2))
    return Answer(journal.rstrip())


async def read_journal(name: str, lines: int, hosts: Hosts) -> str:
    """Return the last `lines` lines of the member's journal. Warn if journald stores nothing."""
    printed = await hosts.run(name, Script("logs", {"LINES_ASKED": str(lines)}))
    if printed.startswith(DISCARDED):
        problem = f"{name}: the journal gets no new lines, because journald has Storage=none"
        warn(problem_with_fix(problem, [fix_option(*keep_journal_actions(name))]))
    return printed.removeprefix(DISCARDED)


COMMAND = Subcommand(
    name="logs",
    group=CommandGroup.LOOK,
    summary="show the end of a member's journal",
    example="m1 --lines 50 --stack production",
    changes=Scope.NOTHING,
    options=LogsOptions,
    action=OnHosts(show_logs),
)
