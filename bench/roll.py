"""python -m bench.roll [--output FILE]: changes a setting of 3, 5, 7 and 9 members while clients write.

The whole `pulumi up` is compared with a loop of `systemctl restart` of the same unit on the same machines. The speed of
a machine varies, so both are measured several times, in turns. The benchmark creates container machines for this. If an
acknowledged write is lost, or if clients have longer gaps or more failed writes than in the loop, the exit code is 1.
"""

import sys
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from itertools import count

from rich.console import Console
from rich.table import Table

from bench import compare
from bench.bare import time_bare_restarts
from bench.command import ROUNDS, SIZES, config_for_all, run_benchmark, spread, stack_on, time_work
from bench.compare import ChangeFigures
from bench.hosts import time_no_op
from bench.writes import measure_change
from tests.engine.conftest import made
from tests.engine.stack import Stack

WRITES = 80  # a second, of all clients together
GOALS = "goals for the medians of `pulumi up`: at most 2 times the loop, gaps of at most 60 ms and 1.5 s"
_VALUES = count(101)


@dataclass(frozen=True)
class Round:
    """Both ways, one after the other."""

    members: int
    loop: ChangeFigures
    up: ChangeFigures
    no_op: float  # seconds of a `pulumi up` without changes


def time_roll(stack: Stack) -> float:
    """The seconds of a `pulumi up` that restarts all members. The setting has no effect on the speed of etcd."""
    stack.pulumi(
        "config",
        "set",
        "--path",
        "etcd-cluster:settings.warning_apply_duration",
        f"{next(_VALUES)}ms",
    )
    return time_work(stack.up)


def rounds(size: int) -> list[Round]:
    """Measures a new cluster of this size, and removes it."""
    with (
        made("roll", size) as machines,
        stack_on(machines, "roll", config_for_all(machines, "roll"), Stack.forget) as stack,
    ):
        stack.up()
        measured = partial(measure_change, stack=stack, rate=WRITES // (size + 1))
        loop, up = partial(time_bare_restarts, machines), partial(time_roll, stack)
        return [
            Round(
                size,
                measured("the loop", change=loop),
                measured(f"{size} members", change=up),
                time_no_op(stack),
            )
            for _ in range(ROUNDS)
        ]


def print_table(figures: Sequence[Round]) -> None:
    """Prints the figures as a table."""
    table = Table(
        *("members", "pulumi up", "the loop", "times the loop", "without changes"),
        *(
            "longest gap",
            "in the loop",
            "gap with one endpoint",
            "in the loop",
            "failed writes",
            "in the loop",
        ),
    )
    for size in sorted({one.members for one in figures}):
        runs = [one for one in figures if one.members == size]
        table.add_row(
            str(size),
            spread([one.up.seconds for one in runs], "{:.1f} s".format),
            spread([one.loop.seconds for one in runs], "{:.1f} s".format),
            spread([one.up.seconds / one.loop.seconds for one in runs], "{:.1f}".format),
            spread([one.no_op for one in runs], "{:.1f} s".format),
            spread([one.up.gap * 1000 for one in runs], "{:.0f} ms".format),
            spread([one.loop.gap * 1000 for one in runs], "{:.0f} ms".format),
            spread([one.up.pinned_gap for one in runs], "{:.2f} s".format),
            spread([one.loop.pinned_gap for one in runs], "{:.2f} s".format),
            spread([one.up.failed for one in runs], "{:.0f}".format),
            spread([one.loop.failed for one in runs], "{:.0f}".format),
        )
    Console().print(table, GOALS)


def worse(figures: Sequence[Round]) -> list[str]:
    """Compares the rounds of each size."""
    sizes = [
        [one for one in figures if one.members == size]
        for size in sorted({one.members for one in figures})
    ]
    return [
        line
        for runs in sizes
        for line in compare.worse_figures([one.up for one in runs], [one.loop for one in runs])
    ]


def main() -> int:
    """Runs the benchmark and returns the exit code."""
    return run_benchmark(
        "roll", __doc__, lambda: [one for size in SIZES for one in rounds(size)], print_table, worse
    )


if __name__ == "__main__":
    sys.exit(main())
