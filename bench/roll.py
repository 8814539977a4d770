"""Changes a setting of 3, 5, 7 and 9 members while clients write.

    python -m bench.roll [--output FILE]

The whole `pulumi up` is compared with a loop of `systemctl restart` of the same unit on the same
machines. The speed of a machine varies, so both are measured several times, in turns. The benchmark
creates container machines for this. If an acknowledged write is lost, or if clients have longer
gaps or more failed writes than in the loop, the exit code is 1.
"""

import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import count

from rich.table import Table

from bench import compare
from bench.bare import time_bare_restarts
from bench.command import ROUNDS, SIZES, config_for_all, run_benchmark, spread, stack_on, time_work
from bench.compare import ChangeFigures
from bench.console import CONSOLE
from bench.hosts import time_no_op
from bench.writes import measure_change
from tests.engine.conftest import made
from tests.engine.helpers.stack import Stack

WRITES = 80  # a second, of all clients together
GOALS = (
    "goals for the medians of `pulumi up`: at most 2 s for each member on top of the loop, "
    "gaps of at most 60 ms and 1.5 s"
)
_VALUES = count(101)


@dataclass(frozen=True)
class Round:
    """Both ways, one after the other."""

    members: int
    loop: ChangeFigures
    up: ChangeFigures
    no_op: float  # seconds of a `pulumi up` without changes

    @property
    def extra_per_member(self) -> float:
        """The seconds that `pulumi up` needs for each member on top of the loop."""
        return (self.up.seconds - self.loop.seconds) / self.members


COLUMNS: tuple[tuple[str, Callable[[Round], float], str], ...] = (  # title, value, format
    ("pulumi up", lambda one: one.up.seconds, "{:.1f} s"),
    ("the loop", lambda one: one.loop.seconds, "{:.1f} s"),
    ("more for each member", lambda one: one.extra_per_member, "{:.1f} s"),
    ("times the loop", lambda one: one.up.seconds / one.loop.seconds, "{:.1f}"),
    ("without changes", lambda one: one.no_op, "{:.1f} s"),
    ("longest gap", lambda one: one.up.gap * 1000, "{:.0f} ms"),
    ("in the loop", lambda one: one.loop.gap * 1000, "{:.0f} ms"),
    ("gap with one endpoint", lambda one: one.up.pinned_gap, "{:.2f} s"),
    ("in the loop", lambda one: one.loop.pinned_gap, "{:.2f} s"),
    ("failed writes", lambda one: one.up.failed, "{:.0f}"),
    ("in the loop", lambda one: one.loop.failed, "{:.0f}"),
)


def time_roll(stack: Stack) -> float:
    """The seconds of a `pulumi up` that restarts all members."""
    key = "etcd-cluster:settings.warning_apply_duration"  # has no effect on the speed of etcd
    stack.pulumi("config", "set", "--path", key, f"{next(_VALUES)}ms")
    return time_work(stack.up)


def measure_size(size: int) -> list[Round]:
    """Measures a new cluster of this size, and removes it."""
    rate = WRITES // (size + 1)
    rounds = []
    with (
        made("roll", size) as machines,
        stack_on(machines, "roll", config_for_all(machines, "roll"), Stack.forget) as stack,
    ):
        stack.up()
        for _ in range(ROUNDS):
            loop = measure_change(
                "the loop", stack, lambda: time_bare_restarts(machines), rate=rate
            )
            up = measure_change(f"{size} members", stack, lambda: time_roll(stack), rate=rate)
            rounds.append(Round(size, loop, up, time_no_op(stack)))
    return rounds


def measure_all() -> list[Round]:
    """Measures each size."""
    return [one for size in SIZES for one in measure_size(size)]


def rounds_by_size(figures: Sequence[Round]) -> dict[int, list[Round]]:
    """The rounds of each size, the smallest size first."""
    by_size: dict[int, list[Round]] = {}
    for one in sorted(figures, key=lambda one: one.members):
        by_size.setdefault(one.members, []).append(one)
    return by_size


def print_table(figures: Sequence[Round]) -> None:
    """Prints the figures as a table."""
    table = Table("members", *(title for title, _, _ in COLUMNS))
    for size, rounds in rounds_by_size(figures).items():
        cells = [spread(list(map(value, rounds)), form.format) for _, value, form in COLUMNS]
        table.add_row(str(size), *cells)
    CONSOLE.print(table, GOALS)


def worse_sizes(figures: Sequence[Round]) -> list[str]:
    """Compares the rounds of each size."""
    lines = []
    for rounds in rounds_by_size(figures).values():
        ups = [one.up for one in rounds]
        loops = [one.loop for one in rounds]
        lines += compare.worse_figures(ups, loops)
    return lines


def main() -> int:
    """Runs the benchmark and returns the exit code."""
    return run_benchmark("roll", __doc__, measure_all, print_table, worse_sizes)


if __name__ == "__main__":
    sys.exit(main())
