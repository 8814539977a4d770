"""`report`: prints the facts for a bug report, without secrets, names or addresses."""

from argparse import ArgumentParser
from collections.abc import Mapping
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


def report_text(sections: Mapping[str, str]) -> str:
    """Lay out the sections of a report as Markdown."""
    return "\n\n".join(f"## {title}\n{text}" for title, text in sections.items())


async def _show_report(options: ReportOptions, desired: Desired, hosts: Hosts) -> Answer:
    sections = await read_sections(options.stack, options.lines, desired, hosts, wide_table)
    return Answer.of_json(sections) if options.json else Answer(report_text(sections))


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
