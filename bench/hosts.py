"""Measures `pulumi up` of a new cluster with 3, 5, 7 and 9 members, and then `status`.

    python -m bench.hosts [--output FILE]

Each run gets new container machines, and again new ones for a plain shell script that starts the
same release. The machines share the processors of this machine, so a larger cluster takes longer in
both cases. The time of the script varies much, so both are measured several times, in turns.
Connections and commands are counted in the logs of sshd. If a cluster does not become healthy, the
exit code is 1.
"""

import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass

from rich.table import Table

from bench.bare import time_bare_bootstrap
from bench.command import ROUNDS, SIZES, config_for_all, run_benchmark, spread, stack_on, time_work
from bench.console import CONSOLE
from tests.engine.conftest import Machines, made
from tests.engine.helpers.stack import Stack

GOALS = (
    "goals for the medians: at most 2.5 times the shell script, "
    "4 commands per member before the rollout"
)
# sshd logs this at LogLevel VERBOSE for each command and each use of SFTP.
COMMANDS = "Starting session"
CONNECTIONS = "Accepted publickey"


@dataclass(frozen=True)
class CreateFigures:
    """The figures of one run. Connections and commands are those of the member with the most."""

    members: int
    seconds: float
    bare: float  # seconds of a plain shell script that only uploads and starts the same release
    no_op: float
    status: float
    connections: int
    commands_before_rollout: int
    commands: int


def time_up(stack: Stack) -> tuple[float, float]:
    """Runs `pulumi up`. Returns its seconds, and the time at which its rollout began."""
    began = time.monotonic()
    rollout = 0.0
    lines = []
    with stack.start("up", "--yes", "--skip-preview", "--suppress-outputs") as process:
        assert process.stdout is not None  # noqa: S101  Stack.start opens a pipe
        for line in process.stdout:
            lines.append(line)
            if not rollout and "-rollout creating" in line:
                rollout = time.time()
    assert process.returncode == 0, "".join(lines)  # noqa: S101  a failed run has no figures
    return time.monotonic() - began, rollout


def count_logged(machines: Machines, what: str, until: float | None = None) -> int:
    """The most of these lines in sshd's log on one machine. A call adds one line of each kind."""
    end = f"--until @{until:.3f}" if until else ""
    command = f"journalctl -u ssh -o cat --no-pager {end} | grep -c '^{what}' || true"
    return max(int(machines.run(machine["name"], command)) for machine in machines.machines)


def measure(size: int) -> CreateFigures:
    """Measures a new cluster of this size, and removes it."""
    with made("bare", size) as machines:
        bare = time_bare_bootstrap(machines)
    with (
        made("bench", size) as machines,
        stack_on(machines, "hosts", config_for_all(machines, "bench"), Stack.forget) as stack,
    ):
        # Lines from before the run, and lines from counting, do not count.
        connections = count_logged(machines, CONNECTIONS)
        commands = count_logged(machines, COMMANDS)
        seconds, rollout = time_up(stack)
        return CreateFigures(
            members=size,
            seconds=round(seconds, 1),
            bare=round(bare, 1),
            no_op=round(time_no_op(stack), 1),
            commands_before_rollout=count_logged(machines, COMMANDS, rollout) - commands,
            connections=count_logged(machines, CONNECTIONS) - connections - 3,
            commands=count_logged(machines, COMMANDS) - commands - 3,
            # Last, because its connections and commands do not count.
            status=round(time_work(lambda: stack.operation("status")), 1),
        )


def time_no_op(stack: Stack) -> float:
    """The seconds of a `pulumi up` without changes."""
    return time_work(lambda: stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes"))


def print_table(figures: Sequence[CreateFigures]) -> None:
    """Prints the figures as a table."""
    table = Table(
        "members",
        "seconds",
        "seconds for each member",
        "seconds of a shell script",
        "times the script",
        "seconds without changes",
        "seconds of status",
        "SSH connections",
        "commands before the rollout",
        "all commands",
    )
    for size in sorted({one.members for one in figures}):
        runs = [one for one in figures if one.members == size]
        times = [
            (
                one.seconds,
                one.seconds / size,
                one.bare,
                one.seconds / one.bare,
                one.no_op,
                one.status,
            )
            for one in runs
        ]
        counts = [(one.connections, one.commands_before_rollout, one.commands) for one in runs]
        time_cells = [spread(column, "{:.1f}".format) for column in zip(*times, strict=True)]
        count_cells = [str(max(column)) for column in zip(*counts, strict=True)]
        table.add_row(str(size), *time_cells, *count_cells)
    CONSOLE.print(table, GOALS)


def measure_all() -> list[CreateFigures]:
    """Measures each size several times."""
    return [measure(size) for size in SIZES for _ in range(ROUNDS)]


def main() -> int:
    """Runs the benchmark and returns the exit code."""
    return run_benchmark("hosts", __doc__, measure_all, print_table)


if __name__ == "__main__":
    sys.exit(main())
