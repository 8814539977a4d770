"""`report`: prints the facts for a bug report, without secrets, names or addresses."""

from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.cli.logs import add_lines_option
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.cli.status.table import wide_table
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.report.sections import (
    read_sections,
)


@dataclass(frozen=True, kw_only=True)
class ReportOptions(CommandOptions):
    """The options of `report`."""

    lines: int

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the --lines option."""
        add_lines_option(parser)


async def report_text(stack: str, lines: int, desired: Desired, hosts: Hosts) -> str:
    """Return the anonymized report: versions, configuration, status, plan and journals."""
    sections = await read_sections(stack, lines, desired, hosts, wide_table)
    return "\n\n".join(f"## {title}\n{text}" for title, text in sections.items())


async def _show_report(options: ReportOptions, desired: Desired, hosts: Hosts) -> Answer:
    if options.json:
        sections = await read_sections(options.stack, options.lines, desired, hosts, wide_table)
        return Answer.of_json(sections)
    return Answer(await report_text(options.stack, options.lines, desired, hosts))


COMMAND = Subcommand(
    name="report",
    group=CommandGroup.LOOK,
    summary=(
        "print what a bug report needs, without secrets; names, addresses and keys are replaced"
    ),
    example="--lines 500 --stack production",
    changes=Scope.NOTHING,
    options=ReportOptions,
    action=OnHosts(_show_report, with_clients=True),
)
