"""Measures each command on a cluster with authentication and 5, 50 and 500 clients.

    [CLIENTS="5 50"] python -m bench.clients [--output FILE]

Each client may write its own prefix. The CPU time is that of this program's Python processes, and
the memory is the peak of Pulumi's engine and plugins. Both are sampled, so they miss short peaks.
"""

import os
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from rich.table import Table

from bench.command import run_benchmark, stack_on
from bench.console import CONSOLE
from bench.memory import Peak
from tests.engine.conftest import made
from tests.engine.helpers.stack import Stack, wait_for_end

SIZES = tuple(map(int, os.environ.get("CLIENTS", "5 50 500").split()))
SECONDS = 3600  # for one command
UP = ("up", "--yes", "--skip-preview")


@dataclass(frozen=True)
class CommandFigures:
    """The figures of one command."""

    clients: int
    command: str
    seconds: float
    own_cpu: float  # seconds
    engine_mib: int


def commands(stack: Stack) -> Iterator[tuple[str, subprocess.Popen[str]]]:
    """Starts one command after the other."""
    yield "first up", stack.start(*UP)
    yield "preview", stack.start("preview")
    yield "up without changes", stack.start(*UP)
    yield "status", stack.start_operation("status")
    yield "clients", stack.start_operation("clients")
    yield "restore", stack.start_operation("restore", "--from", "m1", "--yes")


def measure(size: int) -> Iterator[CommandFigures]:
    """Creates a cluster with so many clients, and measures all commands."""
    clients = {f"app{one}": {"access": {"write": [f"/app{one}/"]}} for one in range(size)}
    with made("bclients", 3) as machines:
        config = machines.config("clients", authentication=True, clients=clients)
        # A destroy would take as long as the first run.
        with stack_on(machines, "clients", config, Stack.forget) as stack:
            for command, process in commands(stack):
                began = time.monotonic()
                with Peak(process.pid) as peak:
                    done = wait_for_end(process, SECONDS)
                assert done.returncode == 0, f"{done.stdout}{done.stderr}"  # noqa: S101
                figures = CommandFigures(
                    size, command, time.monotonic() - began, peak.own_cpu, peak.mib
                )
                sys.stderr.write(f"{figures}\n")
                yield figures


def print_table(figures: Sequence[CommandFigures]) -> None:
    """Prints one row for each command and size."""
    caption = "goal: ten times the clients cost at most twelve times the own CPU time"
    table = Table("command", "clients", "seconds", "own CPU", "engine", caption=caption)
    for one in sorted(figures, key=lambda one: (one.command, one.clients)):
        times = (f"{one.seconds:.1f}", f"{one.own_cpu:.1f} s")
        table.add_row(one.command, str(one.clients), *times, f"{one.engine_mib} MiB")
    CONSOLE.print(table)


def main() -> int:
    """Runs the benchmark and returns the exit code."""
    return run_benchmark(
        "clients", __doc__, lambda: [one for size in SIZES for one in measure(size)], print_table
    )


if __name__ == "__main__":
    sys.exit(main())
