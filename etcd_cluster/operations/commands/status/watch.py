"""`status --watch`: the table of `status` on the whole terminal, until Ctrl-C."""

import asyncio
import shutil
import sys
from collections.abc import Iterator
from datetime import datetime

from etcd_cluster.operations.commands.shared.arguments import Answer, Arguments
from etcd_cluster.operations.commands.shared.rejections import rejected_clients
from etcd_cluster.operations.commands.status.inspection import Inspection, inspect_hosts
from etcd_cluster.operations.commands.status.model import build_status
from etcd_cluster.operations.commands.status.table import status_table
from etcd_cluster.operations.errors import InvalidInputError, OperationError
from etcd_cluster.operations.observe.cluster import observe
from etcd_cluster.operations.ssh.connections import Connections
from etcd_cluster.operations.ssh.interface import Hosts
from etcd_cluster.operations.stack import export
from etcd_cluster.operations.state.desired import Desired

PAUSE = 2  # seconds between two observations
RARELY = 30  # seconds between two checks of files and journals, which are work for the hosts, and of the stack
OPEN, CLOSE = (
    "\x1b[?1049h\x1b[?25l",
    "\x1b[?25h\x1b[?1049l",
)  # the second screen of the terminal, without a cursor
NO_TERMINAL = (
    "--watch shows a table on a terminal. In a script, run 'status --json' as often as you need it"
)


async def watch_status(asked: Arguments, desired: Desired) -> Answer:
    """Shows the status until Ctrl-C, then returns the last table. InvalidInputError if there is no terminal."""
    if asked.json or not sys.stdout.isatty():
        raise InvalidInputError(NO_TERMINAL)
    view = View(desired, asked.stack)
    _write(OPEN + frame("connecting to the hosts", *shutil.get_terminal_size()))
    try:
        while True:
            async with Connections(view.desired.members, view.desired.limits, patience=0) as hosts:
                await view.refresh_until_other_hosts(hosts)
    except asyncio.CancelledError:  # Ctrl-C is the usual end
        return Answer(view.shown)
    finally:
        _write(CLOSE)


class View:
    """The last table, and what it is made of."""

    def __init__(self, desired: Desired, stack: str | None) -> None:
        self.desired, self.shown = desired, ""
        self._stack = stack
        self._inspections: dict[str, Inspection] = {}
        self._rejected: tuple[str, ...] = ()

    async def refresh_until_other_hosts(self, hosts: Hosts) -> None:
        """Shows new tables. Returns when the stack has another member, or another login to a host."""
        due, logins = hosts.clock(), _logins(self.desired)
        while _logins(self.desired) == logins:
            if due <= hosts.clock():
                self._inspections, self._rejected = await asyncio.gather(
                    inspect_hosts(self.desired, hosts), rejected_clients(self.desired, hosts)
                )
                due = hosts.clock() + RARELY
                await self._show(hosts)
                await self._read_stack()
            else:
                await self._show(hosts)
                await hosts.sleep(PAUSE)

    async def _show(self, hosts: Hosts) -> None:
        status = build_status(await observe(self.desired, hosts), self._inspections, self.desired)
        columns, lines = shutil.get_terminal_size()
        self.shown = status_table(status.model_copy(update={"rejected": self._rejected}), columns)
        _write(frame(self.shown, columns, lines))

    async def _read_stack(self) -> None:
        """Another run can change the desired state at any time. While the stack cannot be read, the last one counts."""
        if self._stack:
            try:
                self.desired = await asyncio.to_thread(export.read_desired, self._stack)
            except OperationError:
                return


def frame(text: str, columns: int, lines: int, now: datetime | None = None) -> str:
    """What replaces the screen by this text. It clears nothing that it writes again, so the screen does not flicker."""
    wrapped = [part for line in text.splitlines() for part in _wrapped(line.rstrip(), columns)]
    room = max(1, lines - 2)  # the last two lines are an empty one and the end
    if len(wrapped) > room:
        wrapped = [
            *wrapped[: room - 1],
            f"({len(wrapped) - room + 1} more lines: enlarge the window)",
        ]
    end = f"{now or datetime.now():%H:%M:%S}  Ctrl-C ends"
    return (
        "\x1b[H"
        + "".join(f"{line[:columns]}\x1b[K\r\n" for line in [*wrapped, ""])
        + f"{end[:columns]}\x1b[J"
    )


def _wrapped(line: str, columns: int) -> Iterator[str]:
    yield line[:columns]
    for start in range(columns, len(line), columns):
        yield line[start : start + columns]


def _logins(desired: Desired) -> list[tuple[str, object]]:
    return [(target.name, target.host) for target in desired.members]


def _write(text: str) -> None:
    sys.stdout.write(text)
    sys.stdout.flush()
