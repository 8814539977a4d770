"""python -m bench.members [--output FILE]: adds, removes, replaces and rebuilds a member while clients write.

Each change is one `pulumi up` of a cluster with three members on new container machines. The clients connect and wait
like API servers of Kubernetes. If an acknowledged write is lost, or if a change causes longer gaps or more failed
writes than bare restarts of the members, the exit code is 1.
"""

import sys
import time
from collections.abc import Sequence
from functools import partial
from typing import Any

from rich.console import Console
from rich.table import Table

from bench import compare, writes
from bench.bare import time_bare_restarts
from bench.command import ROUNDS, run_benchmark, stack_on, time_work
from bench.compare import ChangeFigures
from tests.engine.conftest import Machines, lab, made
from tests.engine.members import etcdctl, fresh, listed, named, set_members
from tests.engine.stack import Stack

AWAY = 20.0  # seconds; longer than etcd lets any request wait
BARE = "bare restarts"
POWER_CUT = "lose the host of the leader"  # no change of this program, so it is not compared


def up(stack: Stack, machines: Machines, members: dict[str, dict[str, Any]]) -> float:
    """Sets the members in the configuration, and returns the seconds of `pulumi up`."""
    set_members(stack, machines, members)
    return time_work(stack.up)


def lose_leader(machines: Machines) -> float:
    """Cuts the power of m3 while it leads, and starts it again later. Returns the seconds between both."""
    [status] = etcdctl(machines, "m3", "endpoint status")
    own, leader = status["Status"]["header"]["member_id"], status["Status"]["leader"]
    names = {one["ID"]: one["name"] for one in listed(machines)}
    if leader != own:
        etcdctl(machines, names[leader], f"move-leader {own:x}")
    lab("machines", "kill", "--set", machines.name, "m3")
    time.sleep(AWAY)
    lab("machines", "start", "--set", machines.name, "m3")
    return AWAY


def changes(stack: Stack, machines: Machines) -> list[ChangeFigures]:
    """Measures one change after the other."""
    three, four = named("m1", "m2", "m3"), named("m1", "m2", "m3", "m4")
    up(stack, machines, three)
    measure = partial(writes.measure_change, kubernetes=True)
    figures = [
        *(measure(BARE, stack, lambda: time_bare_restarts(machines, three)) for _ in range(ROUNDS)),
        measure("add a member", stack, lambda: up(stack, machines, four)),
        measure("remove a member", stack, lambda: up(stack, machines, three), removed={"m4"}),
        measure(
            "rebuild a member",
            stack,
            lambda: up(stack, machines, three | {"m3": {"rebuild": 1}}),
            removed={"m3"},
        ),
        measure(POWER_CUT, stack, lambda: lose_leader(machines), removed={"m3"}),
    ]
    lab("machines", "kill", "--set", machines.name, "m3")
    # If m3 was the leader, requests wait for some seconds. Continue when a request is answered.
    etcdctl(machines, "m1", "--command-timeout=30s put led who")
    successor = named("m1", "m2", "m4")
    figures.append(
        measure(
            "replace a lost host", stack, lambda: up(stack, machines, successor), removed={"m3"}
        )
    )
    lab("machines", "wipe", "--set", machines.name, "m2", "--new-host-key")
    reinstalled = fresh(machines)
    figures.append(
        measure(
            "replace a reinstalled host",
            stack,
            lambda: up(stack, reinstalled, successor),
            removed={"m2"},
        )
    )
    return figures


def print_table(figures: Sequence[ChangeFigures]) -> None:
    """Prints the figures as a table."""
    columns = ("longest gap", "gap with one remaining member", "writes", "failed", "longest wait")
    table = Table("change", "seconds", *columns)
    for one in figures:
        gaps = (f"{one.gap * 1000:.0f} ms", f"{one.pinned_gap * 1000:.0f} ms")
        table.add_row(
            one.what,
            f"{one.seconds:.1f}",
            *gaps,
            str(one.acknowledged),
            str(one.failed),
            f"{one.wait:.1f} s",
        )
    Console().print(table)


def worse(figures: Sequence[ChangeFigures]) -> list[str]:
    """Compares each change with the bare restarts."""
    bare = [one for one in figures if one.what == BARE]
    return [
        line
        for one in figures
        if one.what not in {BARE, POWER_CUT}
        for line in compare.worse_figures([one], bare)
    ]


def figures() -> list[ChangeFigures]:
    """Creates the machines and the stack, and measures all changes."""
    with made("bmembers", 4) as machines:
        config = machines.config("members", allow=["even_size"], limits={"connect": "5s"})
        with stack_on(machines, "members", config) as stack:
            return changes(stack, machines)


def main() -> int:
    """Runs the benchmark and returns the exit code."""
    return run_benchmark("members", __doc__, figures, print_table, worse)


if __name__ == "__main__":
    sys.exit(main())
