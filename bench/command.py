"""The common part of the benchmarks in the lab: start, measure, print and store the figures."""

import argparse
import os
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from statistics import median
from typing import TYPE_CHECKING

from bench.keep import store_figures
from tests.engine.conftest import PULUMI_LOGS, VERSION, Machines, lab
from tests.engine.helpers.stack import PROJECT, Stack

if TYPE_CHECKING:
    from _typeshed import DataclassInstance

SIZES = tuple(map(int, os.environ.get("BENCH_SIZES", "3 5 7 9").split()))
ROUNDS = 3


def run_benchmark[Figures: "DataclassInstance"](
    name: str,
    about: str | None,
    measure: Callable[[], Sequence[Figures]],
    print_table: Callable[[Sequence[Figures]], None],
    worse: Callable[[Sequence[Figures]], list[str]] = lambda _: [],
) -> int:
    """Runs a benchmark and returns the exit code.

    It is 1 if something fails, or if `worse` returns a line.
    """
    parser = argparse.ArgumentParser(prog=f"python -m bench.{name}", description=about)
    default_output = PROJECT / ".cache" / f"bench-{name}.json"
    parser.add_argument(
        "--output", type=Path, default=default_output, help="file for the figures, as JSON"
    )
    arguments = parser.parse_args()
    lab("up")
    if PULUMI_LOGS.is_file():  # the tests turn these logs off, but users wait for them
        PULUMI_LOGS.unlink()
    lab("release", VERSION)
    try:
        figures = measure()
    except AssertionError as error:
        sys.stderr.write(f"{error}\n")
        return 1
    print_table(figures)
    store_figures(figures, arguments.output)
    lines = worse(figures)
    sys.stderr.writelines(f"worse than bare restarts: {line}\n" for line in lines)
    return 1 if lines else 0


def time_work(work: Callable[[], object]) -> float:
    """The seconds that the work takes."""
    began = time.monotonic()
    work()
    return time.monotonic() - began


def spread(values: Sequence[float], format_value: Callable[[float], str]) -> str:
    """The median, the smallest and the largest value."""
    extremes = f"{format_value(min(values))} to {format_value(max(values))}"
    return f"{format_value(median(values))} ({extremes})"


def config_for_all(machines: Machines, name: str) -> dict[str, object]:
    """The configuration of a cluster on all these machines, however many they are."""
    return machines.config(name, allow=["many_members"] if len(machines.machines) > 7 else [])


@contextmanager
def stack_on(
    machines: Machines,
    name: str,
    config: dict[str, object],
    end: Callable[[Stack], None] = Stack.remove,
) -> Iterator[Stack]:
    """A stack with SSH access to these machines. `end` removes it."""
    with tempfile.TemporaryDirectory(prefix="etcd-cluster-bench-") as folder:
        stack = Stack(f"bench-{name}", Path(folder), config)
        stack.secret("ssh.private_key", machines.key)
        try:
            yield stack
        finally:
            end(stack)
