"""Changes a cluster that is far away, has 50 clients, or has 2 GB of data.

    python -m bench.large [--output FILE]

Each `pulumi up` is compared with a loop of `systemctl restart` just before it, with the same data
and the same delay. The benchmark creates container machines for this, and needs 25 GB of disk
space. It also counts the entries in etcd's log that the users of 4 and of 40 clients take. With
BENCH_PART=users, it does only that.
"""

import os
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import Any

from rich.table import Table

from bench.bare import time_bare_restarts
from bench.command import run_benchmark, stack_on, time_work
from bench.console import CONSOLE
from bench.restore import write_values
from bench.roll import time_roll
from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.members import etcdctl
from tests.engine.helpers.releases import LAST, release
from tests.engine.helpers.stack import PROJECT, Stack

CLIENTS = 50
MEGABYTES = 2000
# Without raft snapshots, each start would also read 2 GB of write-ahead log:
# the values are unusually large.
SETTINGS = {"quota": "4GiB", "snapshot_count": 100}
USER_COUNTS = (4, 40)
PREFIXES = 5  # of each user
GOAL = "goal: at most 2 times the loop"


@dataclass(frozen=True)
class LargeFigures:
    """One change."""

    what: str
    loop: float  # seconds
    up: float


@dataclass(frozen=True)
class UserFigures:
    """The entries in etcd's log for clients with their own prefixes."""

    clients: int
    changes: int  # of users and roles, as etcd counts them
    entries: int  # of the run that adds the clients
    idle_entries: int  # of a run without changes


@contextmanager
def far_away(machines: Machines) -> Iterator[None]:
    """In this context, SSH to the machines has a round trip of 20 ms."""
    addresses = [machine["address"] for machine in machines.machines]
    argv = ["./lab/run", "python", "-m", "bench.delay", *addresses]
    with subprocess.Popen(
        argv, cwd=PROJECT, stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as delay:
        began = delay.stdout and delay.stdout.readline()
        assert began, "nftables cannot redirect connections on this machine"  # noqa: S101  then there are no figures
        yield


def measure_changes(stack: Stack, three: Machines, four: Machines) -> Iterator[LargeFigures]:
    """Measures one change after the other."""

    def up(config: dict[str, Any]) -> float:
        stack.configure(config)
        return time_work(stack.up)

    def compare(what: str, change: Callable[[], float]) -> LargeFigures:
        return LargeFigures(what, loop=round(time_bare_restarts(three), 1), up=round(change(), 1))

    yield compare("a setting", lambda: time_roll(stack))
    with far_away(three):
        yield compare("a setting, 20 ms to the hosts", lambda: time_roll(stack))
    clients = [f"client-{number}" for number in range(CLIENTS)]
    yield compare(f"add {CLIENTS} clients", lambda: up({"certificates": {"clients": clients}}))
    yield compare(f"a setting, {CLIENTS} clients", lambda: time_roll(stack))
    up({"certificates": {}})
    write_values(three, MEGABYTES)
    time_bare_restarts(three)  # the first restarts wait until the disk has written the data
    yield compare("a setting, 2 GB", lambda: time_roll(stack))
    yield compare("the next minor version, 2 GB", lambda: up({"release": release(LAST)}))
    with_four = {"members": four.config("")["members"], "allow": ["even_size"]}
    yield compare("add a member, 2 GB", lambda: up(with_four))


def count_entries(machines: Machines, clients: int) -> UserFigures:
    """Adds so many clients to a new cluster with authentication."""

    def up(stack: Stack) -> int:
        before = etcdctl(machines, "m1", "endpoint status")[0]["Status"]["raftIndex"]
        stack.up()
        return int(etcdctl(machines, "m1", "endpoint status")[0]["Status"]["raftIndex"] - before)

    def auth_revision() -> int:
        return int(etcdctl(machines, "m1", "auth status")["authRevision"])

    declared = {
        f"client-{one}": {"access": {"write": [f"/{one}/{part}/" for part in range(PREFIXES)]}}
        for one in range(clients)
    }
    config = machines.config("users", certificates={"clients": []})
    with stack_on(machines, "users", config, Stack.forget) as stack:
        stack.up()
        revision = auth_revision()
        stack.configure({"clients": declared})
        entries = up(stack)
        return UserFigures(clients, auth_revision() - revision, entries, idle_entries=up(stack))


def measure_all() -> list[LargeFigures | UserFigures]:
    """Creates the machines and the stacks, and measures all changes."""
    counted: list[LargeFigures | UserFigures] = []
    for clients in USER_COUNTS:
        with made("users") as machines:
            counted.append(count_entries(machines, clients))
    if os.environ.get("BENCH_PART") == "users":
        return counted
    lab("release", LAST)
    with made("large", 4) as four:
        three = replace(four, machines=four.machines[:3])
        config = three.config("large", settings=SETTINGS)
        with stack_on(three, "large", config, Stack.forget) as stack:
            stack.up()
            return [*measure_changes(stack, three, four), *counted]


def print_table(measured: Sequence[LargeFigures | UserFigures]) -> None:
    """Prints the figures as tables."""
    times = Table("change", "pulumi up", "the loop", "times the loop")
    users = Table("new clients", "changes", "entries in the log", "entries of the next run")
    for one in measured:
        if isinstance(one, UserFigures):
            users.add_row(*map(str, (one.clients, one.changes, one.entries, one.idle_entries)))
        else:
            ratio = f"{one.up / one.loop:.1f}"
            times.add_row(one.what, f"{one.up:.1f} s", f"{one.loop:.1f} s", ratio)
    if times.rows:
        CONSOLE.print(times, GOAL)
    CONSOLE.print(users)


if __name__ == "__main__":
    sys.exit(run_benchmark("large", __doc__, measure_all, print_table))
