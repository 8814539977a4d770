"""`status --watch`: shows a full-screen status table, and refreshes it until Ctrl-C."""

import asyncio
import shutil
import sys
from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime

from etcd_cluster.advice.errors import InvalidInputError, OperationError
from etcd_cluster.cli.status.table import WIDTH, status_table, wide_table
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.text_layout import escape_controls
from etcd_cluster.observe.client_hosts.read import observe_with_clients
from etcd_cluster.observe.findings import with_inspections
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.stack import export
from etcd_cluster.state.client_hosts.hosts import all_logins
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from etcd_cluster.workflows.status.edits import WaitingEdits, read_edits
from etcd_cluster.workflows.status.model import build_status, with_edits

PAUSE = 2  # seconds between two observations
# Seconds between the expensive checks: the files and journals on the hosts, and the stack.
RARELY = 30
OPEN = "\x1b[?1049h\x1b[?25l"  # switch to the alternate screen and hide the cursor
CLOSE = "\x1b[?25h\x1b[?1049l"
NO_TERMINAL = "--watch shows a table on a terminal. In a script, use --json instead of --watch"


async def watch_status(options: CommandOptions, desired: Desired, *, wide: bool) -> Answer:
    """Show the status until Ctrl-C, then return the last table.

    Raise InvalidInputError with --json, or if standard output is not a terminal.
    """
    if options.json or not sys.stdout.isatty():
        raise InvalidInputError(NO_TERMINAL)
    view = StatusView(desired, options.stack, wide=wide)
    _write_now(OPEN + frame("connecting to the hosts", *shutil.get_terminal_size()))
    try:
        while True:
            logins = all_logins(view.desired)
            async with Connections(logins, view.desired.limits, patience=0) as hosts:
                await view.refresh_until_other_hosts(hosts)
    except asyncio.CancelledError:  # Ctrl-C is the usual end
        return Answer(view.table)
    finally:
        _write_now(CLOSE)


class StatusView:
    """The most recent status table, and the data that it was built from."""

    def __init__(self, desired: Desired, stack: str, *, wide: bool = False) -> None:
        self.desired = desired
        self.table = ""
        self._stack = stack
        self._wide = wide
        self._edits = WaitingEdits()
        self._inspected = Observation(hosts=())  # the last observation with inspections

    async def refresh_until_other_hosts(self, hosts: Hosts) -> None:
        """Keep refreshing the table until the stack's hosts or their SSH settings change."""
        inspect_at = hosts.clock()
        logins = _logins(self.desired)
        while _logins(self.desired) == logins:
            if inspect_at <= hosts.clock():
                self._edits = await asyncio.to_thread(read_edits, self._stack, self.desired)
                inspect_at = hosts.clock() + RARELY
                await self._show_table(hosts, inspects=True)
                await self._read_stack()
            else:
                await self._show_table(hosts)
                await hosts.sleep(PAUSE)

    async def _show_table(self, hosts: Hosts, *, inspects: bool = False) -> None:
        observation = await observe_with_clients(self.desired, hosts)
        if inspects:
            inspected = await with_inspections(observation, self.desired, hosts)
            self._inspected = inspected.with_failures("links", {})  # links are retested each time
        observation = copy_with(
            observation,
            inspections=self._inspected.inspections,
            closed_ports=self._inspected.closed_ports,
            failed_probes={**self._inspected.failed_probes, **observation.failed_probes},
            rejected=self._inspected.rejected,
            authentication=self._inspected.authentication,
        )
        status = with_edits(build_status(observation, self.desired), self._edits)
        columns, lines = shutil.get_terminal_size()
        self.table = wide_table(status) if self._wide else status_table(status, min(columns, WIDTH))
        _write_now(frame(self.table, columns, lines))

    async def _read_stack(self) -> None:
        """Reload the desired state, which another run can change at any time."""
        if self._stack:
            with suppress(OperationError):  # on error, keep the previous desired state
                cluster = self.desired.cluster
                self.desired = await asyncio.to_thread(export.read_desired, self._stack, cluster)


def frame(text: str, columns: int, lines: int, now: datetime | None = None) -> str:
    """Return the terminal output that replaces the screen with `text`.

    It overwrites lines instead of clearing them first, so the screen does not flicker.
    """
    rows: list[str] = []
    for line in text.splitlines():
        rows += _wrap_line(line.rstrip(), columns)
    room = max(1, lines - 2)  # the last two lines are an empty one and the footer
    if len(rows) > room:
        rows = [*rows[: room - 1], f"({len(rows) - room + 1} more lines: enlarge the window)"]
    body = "".join(f"{escape_controls(row)[:columns]}\x1b[K\r\n" for row in [*rows, ""])
    footer = f"{now or datetime.now():%H:%M:%S}  Ctrl-C quits"
    return f"\x1b[H{body}{footer[:columns]}\x1b[J"


def _wrap_line(line: str, columns: int) -> Iterator[str]:
    yield line[:columns]
    for start in range(columns, len(line), columns):
        yield line[start : start + columns]


def _logins(desired: Desired) -> list[tuple[str, object]]:
    return [(target.name, target.host) for target in all_logins(desired)]


def _write_now(text: str) -> None:
    sys.stdout.write(text)
    sys.stdout.flush()
