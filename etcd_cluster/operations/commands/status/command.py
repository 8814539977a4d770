"""`status`: the health of every member, and what does not match the configuration."""

import asyncio
from argparse import ArgumentParser
from dataclasses import dataclass

from etcd_cluster.operations.commands.shared.declaration import (
    Answer,
    CommandGroup,
    CommandOptions,
    Subcommand,
)
from etcd_cluster.operations.commands.shared.edits import read_edits
from etcd_cluster.operations.commands.shared.on_hosts import OnHosts
from etcd_cluster.operations.commands.status.model import read_status, with_edits
from etcd_cluster.operations.commands.status.page import write_page
from etcd_cluster.operations.commands.status.table import status_table, wide_table
from etcd_cluster.operations.commands.status.watch import watch_status
from etcd_cluster.operations.plan.findings.verdict import NOT_WELL
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.state.desired import Desired


@dataclass(frozen=True, kw_only=True)
class StatusOptions(CommandOptions):
    """The options of `status`."""

    wide: bool
    strict: bool
    watch: bool
    html: str | None

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Declares --strict, and the other views: --wide, and --watch or --html."""
        wide = "also show the unit, the term, the lag and the file set, and break no line"
        parser.add_argument("--wide", action="store_true", help=wide)
        strict = "end with 4 on any warning too, for cron and CI"
        parser.add_argument("--strict", action="store_true", help=strict)
        views = parser.add_mutually_exclusive_group()
        watch = "keep the table up to date until Ctrl-C"
        views.add_argument("--watch", action="store_true", help=watch)
        html = "also write the status into this file, as a page for a browser"
        views.add_argument("--html", metavar="FILE", help=html)


async def show_status(options: StatusOptions, desired: Desired, hosts: Hosts) -> Answer:
    """The status, as a table or as JSON."""
    if options.watch:
        return await watch_status(options, desired, wide=options.wide)
    status, edits = await asyncio.gather(
        read_status(desired, hosts), asyncio.to_thread(read_edits, options.stack, desired)
    )
    status = with_edits(status, edits)
    if options.html:
        write_page(options.html, status)
    code = 0 if status.as_desired and not (options.strict and status.has_warning) else NOT_WELL
    if options.json:
        return Answer(status.model_dump_json(indent=2, by_alias=True), code)
    return Answer(wide_table(status) if options.wide else status_table(status), code)


COMMAND = Subcommand(
    name="status",
    group=CommandGroup.LOOK,
    summary="show the health of every member, and what does not match the configuration",
    example="--stack production",
    options=StatusOptions,
    action=OnHosts(show_status, with_clients=True),
)
