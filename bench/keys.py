"""Puts 10,000 deleted keys back from a backup of 500 MB, while a client writes.

    python -m bench.keys [--output FILE]

`restore-keys` is compared with a drill of the same backup, in turns. A first round with a backup of
the 10,000 keys alone shows whether the memory of the command grows with the backup.
"""

import json
import os
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass

from rich.table import Table

from bench.command import ROUNDS, run_benchmark, spread
from bench.console import CONSOLE
from bench.restore import cluster_with_store, write_values
from tests.engine.conftest import Machines
from tests.engine.helpers.stack import Stack
from tests.engine.helpers.writes import writing

GOAL = "goal for the median: at most 1.5 times the drill, the same memory, and no failed write"
LARGE_VALUES = 480  # of 1 MB. The 10,000 keys have 2 kB each
FILL = """
value=$(openssl rand -hex 1000)
for block in {0..99}; do
  { echo; printf "put /shop/$block/%s $value\\n" {0..99}; echo; echo; } | etcdctl txn >/dev/null
done
"""


@dataclass(frozen=True)
class KeyFigures:
    """One round."""

    backup_megabytes: int
    drill_seconds: float
    seconds: float
    memory: int  # bytes of the largest process on this machine
    failed_writes: int


def run_measured(stack: Stack, *arguments: str) -> tuple[float, int]:
    """The seconds and the memory of this command."""
    began = time.monotonic()
    process = stack.start_operation(*arguments)
    _, status, usage = os.wait4(process.pid, 0)
    seconds = time.monotonic() - began
    printed = "".join(process.communicate())
    sys.stderr.write(printed)
    assert status == 0, printed  # noqa: S101  a failed command has no figures
    return seconds, usage.ru_maxrss * 1024


def measure_rounds(stack: Stack, members: Machines, rounds: int) -> list[KeyFigures]:
    """Makes a backup, and deletes and restores the keys so many times."""
    backup = json.loads(members.run("m1", "/opt/etcd/backup/bin/backup now"))
    results = []
    for _ in range(rounds):
        members.run("m1", "etcdctl del --prefix /shop/")
        with writing(stack) as writer:
            drill_seconds, _ = run_measured(stack, "drill", backup["id"])
            arguments = ("--from", backup["id"], "/shop/", "--yes")
            seconds, memory = run_measured(stack, "restore-keys", *arguments)
            failed = writer.finish().everyone.failed
        results.append(KeyFigures(backup["size"] // 10**6, drill_seconds, seconds, memory, failed))
    return results


def measure_all() -> list[KeyFigures]:
    """The small backup first."""
    with cluster_with_store("keys") as (stack, members):
        members.run("m1", FILL)
        small = measure_rounds(stack, members, 1)
        write_values(members, LARGE_VALUES)
        return small + measure_rounds(stack, members, ROUNDS)


def print_table(figures: Sequence[KeyFigures]) -> None:
    """A row for each backup."""
    table = Table("backup", "drill, s", "restore-keys, s", "times", "memory, MiB", "failed writes")
    for size in sorted({one.backup_megabytes for one in figures}):
        own = [one for one in figures if one.backup_megabytes == size]
        columns = (
            [one.drill_seconds for one in own],
            [one.seconds for one in own],
            [one.seconds / one.drill_seconds for one in own],
            [one.memory / 2**20 for one in own],
        )
        cells = [spread(column, "{:.1f}".format) for column in columns]
        table.add_row(f"{size} MB", *cells, str(sum(one.failed_writes for one in own)))
    CONSOLE.print(table)
    CONSOLE.print(GOAL)


def main() -> int:
    """Runs the benchmark and returns the exit code."""
    return run_benchmark("keys", __doc__, measure_all, print_table)


if __name__ == "__main__":
    sys.exit(main())
