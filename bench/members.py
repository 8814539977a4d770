"""Adds, removes, replaces and rebuilds a member while clients write.

    python -m bench.members [--output FILE]

Each change is one `pulumi up` of a cluster with three members on new container machines. The
clients connect and wait like API servers of Kubernetes. If an acknowledged write is lost, or if a
change causes longer gaps or more failed writes than bare restarts of the members, the exit code is
1.
"""

import sys
import time
from collections.abc import Callable, Sequence
from typing import Any

from rich.table import Table

from bench import compare, writes
from bench.bare import time_bare_restarts
from bench.command import ROUNDS, run_benchmark, stack_on, time_work
from bench.compare import ChangeFigures
from bench.console import CONSOLE
from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.members import etcdctl, fresh, listed, named, set_members
from tests.engine.helpers.stack import Stack

AWAY = 20.0  # seconds; longer than etcd lets any request wait
BARE = "bare restarts"
POWER_CUT = "lose the host of the leader"  # no change of this program, so it is not compared


def time_up(stack: Stack, machines: Machines, members: dict[str, dict[str, Any]]) -> float:
    """Sets the members in the configuration, and returns the seconds of `pulumi up`."""
    set_members(stack, machines, members)
    return time_work(stack.up)


def lose_leader(machines: Machines) -> float:
    """Cuts the power of m3 while it leads, and returns the seconds until it starts m3 again."""
    [status] = etcdctl(machines, "m3", "endpoint status")
    own = status["Status"]["header"]["member_id"]
    leader = status["Status"]["leader"]
    names = {one["ID"]: one["name"] for one in listed(machines)}
    if leader != own:
        etcdctl(machines, names[leader], f"move-leader {own:x}")
    lab("machines", "kill", "--set", machines.name, "m3")
    time.sleep(AWAY)
    lab("machines", "start", "--set", machines.name, "m3")
    return AWAY


def measure_changes(stack: Stack, machines: Machines) -> list[ChangeFigures]:
    """Measures one change after the other."""
    three = named("m1", "m2", "m3")
    four = named("m1", "m2", "m3", "m4")
    rebuilt = three | {"m3": {"rebuild": 1}}
    successor = named("m1", "m2", "m4")
    figures = []

    def measure(what: str, change: Callable[[], float], *removed: str) -> None:
        figures.append(writes.measure_change(what, stack, change, removed=removed, kubernetes=True))

    time_up(stack, machines, three)
    for _ in range(ROUNDS):
        measure(BARE, lambda: time_bare_restarts(machines, three))
    measure("add a member", lambda: time_up(stack, machines, four))
    measure("remove a member", lambda: time_up(stack, machines, three), "m4")
    measure("rebuild a member", lambda: time_up(stack, machines, rebuilt), "m3")
    measure(POWER_CUT, lambda: lose_leader(machines), "m3")

    lab("machines", "kill", "--set", machines.name, "m3")
    # If m3 was the leader, requests wait for some seconds. Continue when a request is answered.
    etcdctl(machines, "m1", "--command-timeout=30s put led who")
    measure("replace a lost host", lambda: time_up(stack, machines, successor), "m3")

    lab("machines", "wipe", "--set", machines.name, "m2", "--new-host-key")
    reinstalled = fresh(machines)
    measure("replace a reinstalled host", lambda: time_up(stack, reinstalled, successor), "m2")
    return figures


def print_table(figures: Sequence[ChangeFigures]) -> None:
    """Prints the figures as a table."""
    columns = ("longest gap", "gap with one remaining member", "writes", "failed", "longest wait")
    table = Table("change", "seconds", *columns)
    for change in figures:
        table.add_row(
            change.what,
            f"{change.seconds:.1f}",
            f"{change.gap * 1000:.0f} ms",
            f"{change.pinned_gap * 1000:.0f} ms",
            str(change.acknowledged),
            str(change.failed),
            f"{change.wait:.1f} s",
        )
    CONSOLE.print(table)


def worse_changes(figures: Sequence[ChangeFigures]) -> list[str]:
    """Compares each change with the bare restarts."""
    bare = [change for change in figures if change.what == BARE]
    lines = []
    for change in figures:
        if change.what not in {BARE, POWER_CUT}:
            lines += compare.worse_figures([change], bare)
    return lines


def measure_all() -> list[ChangeFigures]:
    """Creates the machines and the stack, and measures all changes."""
    with made("bmembers", 4) as machines:
        config = machines.config("members", allow=["even_size"], limits={"connect": "5s"})
        with stack_on(machines, "members", config) as stack:
            return measure_changes(stack, machines)


def main() -> int:
    """Runs the benchmark and returns the exit code."""
    return run_benchmark("members", __doc__, measure_all, print_table, worse_changes)


if __name__ == "__main__":
    sys.exit(main())
