"""Restores snapshots with many leases on three members, and measures the outage.

    python -m bench.leases [--output FILE]

The outage lasts from the step that closes the client ports to the end of the command. Every
snapshot contains one lock, because a restore looks at leases only if there is a lock to delete. The
benchmark creates container machines for this. `make bench ONLY=restore` runs it too.
"""

import sys
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

from rich.table import Table

from bench.command import ROUNDS, run_benchmark, spread, stack_on
from bench.console import CONSOLE
from tests.engine.conftest import VERSION, Machines, made
from tests.engine.helpers.stack import Stack
from tests.ssh.real_member import running

GOAL = "goal: leases without keys add at most 10 s to the median, and those with keys at most 30 s"
BEGINS = "close the client port and stop etcd"
FIRST_ID = 1 << 62  # as long as the IDs that etcd chooses
TTL = 3600


@dataclass(frozen=True)
class LeaseCase:
    """The leases of a snapshot, besides that of its lock."""

    what: str
    without_keys: int = 0
    with_keys: int = 0


CASES = (
    LeaseCase("none"),
    LeaseCase("30,000 without keys", without_keys=30_000),
    LeaseCase("3,000 with keys", with_keys=3000),
)


@dataclass(frozen=True)
class LeaseFigures:
    """One restore, in seconds."""

    what: str
    seconds: float
    outage: float
    silence: float  # the longest time of the outage without a line of output


def save_snapshot(case: LeaseCase, folder: Path) -> Path:
    """Return a new snapshot with these leases, from a temporary etcd on this machine."""
    leases = range(FIRST_ID, FIRST_ID + 1 + case.with_keys + case.without_keys)
    with running(VERSION, folder / "data") as member:
        member.grant(leases, TTL)
        member.put({b"/locks/%x" % lease: lease for lease in leases[: 1 + case.with_keys]})
        member.etcdctl("snapshot", "save", folder / "etcd.db")
    return folder / "etcd.db"


def measure_restore(stack: Stack, machines: Machines, what: str, snapshot: Path) -> LeaseFigures:
    """Restore the snapshot, and check that its locks are gone."""
    began = time.monotonic()
    outage: list[float] = []  # the time of each line
    with stack.start_operation("restore", "--from", str(snapshot), "--yes", "--again") as process:
        for line in process.stderr or ():
            sys.stderr.write(line)
            if outage or (BEGINS in line and "plan:" not in line):
                outage.append(time.monotonic())
    ended = time.monotonic()
    assert process.returncode == 0, "the restore failed"  # noqa: S101  then it has no figures
    assert not machines.run("m1", "etcdctl get /locks/ --prefix"), "locks are left"  # noqa: S101
    silence = max(later - earlier for earlier, later in pairwise([*outage, ended]))
    return LeaseFigures(what, ended - began, ended - outage[0], silence)


def print_table(figures: Sequence[LeaseFigures]) -> None:
    """Print the figures as a table."""
    table = Table("leases", "restore (s)", "outage (s)", "longest silence (s)")
    for case in CASES:
        runs = [(one.seconds, one.outage, one.silence) for one in figures if one.what == case.what]
        columns = zip(*runs, strict=True)
        table.add_row(case.what, *(spread(column, "{:.1f}".format) for column in columns))
    CONSOLE.print(table)
    CONSOLE.print(GOAL)


def measure_all() -> list[LeaseFigures]:
    """Measure the cases in turns."""
    with (
        tempfile.TemporaryDirectory(prefix="etcd-cluster-bench-") as folder,
        made("leases") as machines,
        stack_on(machines, "leases", machines.config("leases"), Stack.forget) as stack,
    ):
        snapshots = {case.what: save_snapshot(case, Path(folder, case.what)) for case in CASES}
        stack.up()
        return [
            measure_restore(stack, machines, what, snapshot)
            for _ in range(ROUNDS)
            for what, snapshot in snapshots.items()
        ]


def main() -> int:
    """Run the benchmark and return the exit code."""
    return run_benchmark("leases", __doc__, measure_all, print_table)


if __name__ == "__main__":
    sys.exit(main())
