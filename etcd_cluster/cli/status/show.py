"""The implementation of `status`: checks the hosts, and prints the result in the selected view."""

import asyncio

from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.cli.status.options import StatusOptions
from etcd_cluster.cli.status.page import write_page
from etcd_cluster.cli.status.table import status_table, wide_table
from etcd_cluster.cli.status.watch import watch_status
from etcd_cluster.common.command import Answer
from etcd_cluster.plan.findings.verdict import EXIT_NEEDS_ATTENTION
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.status.edits import read_edits
from etcd_cluster.workflows.status.model import read_status, with_edits


async def show_status(options: StatusOptions, desired: Desired, hosts: Hosts) -> Answer:
    """Return the cluster's status as a table or JSON, with exit code 4 if it needs attention."""
    if options.watch:
        return await watch_status(options, desired, wide=options.wide)
    status, edits = await asyncio.gather(
        read_status(desired, hosts), asyncio.to_thread(read_edits, options.stack, desired)
    )
    status = with_edits(status, edits)
    if options.html:
        write_page(options.html, status)
    code = (
        0
        if status.as_desired and not (options.strict and status.has_warning)
        else EXIT_NEEDS_ATTENTION
    )
    if options.json:
        return Answer(status.model_dump_json(indent=2, by_alias=True), code)
    return Answer(wide_table(status) if options.wide else status_table(status), code)


ACTION = OnHosts(show_status, with_clients=True)
