"""Restores a database of 500 MB from the backup store, on three members.

    python -m bench.restore [--output FILE]

The command `restore` is compared with a shell script that reads the same backup with restic on all
hosts at the same time, restores it with etcdutl, starts etcd, and waits until it is healthy. The
speed of a machine varies, so both are measured several times, in turns. The benchmark creates
container machines for this.
"""

import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, replace

from rich.table import Table

from bench.command import ROUNDS, run_benchmark, spread, stack_on
from bench.console import CONSOLE
from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.sftp_store import CREATE_USER, STORE
from tests.engine.helpers.stack import PROJECT, Stack

VALUES = 500  # of 1 MB each
AT_ONCE = 50  # so many values are written by one command
GOAL = "goal for the median of the command: at most 2 times the script"
SCRIPT = "the script"
RESTORE = "etcd-cluster restore"
FILL = """
for number in {{{first}..{last}}}; do
  openssl rand -base64 750000 | tr -d '\\n' | etcdctl put "value/$number" >/dev/null
done
"""
# Only the reading of the backup uses a file of this program, which has the login for the store.
BARE = """
set -euo pipefail
source /opt/etcd/backup/bin/lib
cd /opt/etcd/data
restic 600 --no-lock dump {backup} "$SNAPSHOT/etcd.db" >bare.db
../current/bin/etcdutl snapshot restore bare.db --data-dir bare --name {name} \
  --initial-cluster '{members}' --initial-advertise-peer-urls {peer} \
  --initial-cluster-token bare --bump-revision 1000000000 --mark-compacted
sed '/^data-dir/s/data"/data\\/bare"/; s/InitialCorruptCheck=true/InitialCorruptCheck=false/' \
  ../cfg/etcd.yml >bare.yml
systemd-run --quiet --unit=bare /opt/etcd/current/bin/etcd --config-file /opt/etcd/data/bare.yml
until etcdctl endpoint health; do sleep 0.1; done
"""


@dataclass(frozen=True)
class RestoreFigures:
    """One restore."""

    what: str
    seconds: float


def run_everywhere(machines: Machines, command_for: Callable[[dict[str, str]], str]) -> None:
    """Runs a command on all machines at the same time."""
    with ThreadPoolExecutor(len(machines.machines)) as pool:
        list(pool.map(lambda one: machines.run(one["name"], command_for(one)), machines.machines))


def time_script(members: Machines, backup: str) -> float:
    """The seconds of the shell script. The cluster does not run meanwhile."""
    peers = {one["name"]: f"https://{one['address']}:2380" for one in members.machines}
    cluster = ",".join(f"{name}={url}" for name, url in peers.items())

    def script_for(machine: dict[str, str]) -> str:
        name = machine["name"]
        return BARE.format(name=name, peer=peers[name], members=cluster, backup=backup)

    run_everywhere(members, lambda _: "systemctl stop etcd")
    began = time.monotonic()
    run_everywhere(members, script_for)
    seconds = time.monotonic() - began
    clean_up = "systemctl stop bare; rm -r /opt/etcd/data/bare*; systemctl start --no-block etcd"
    run_everywhere(members, lambda _: clean_up)
    run_everywhere(members, lambda _: "until etcdctl endpoint health; do sleep 0.1; done")
    return seconds


def time_restore(stack: Stack, members: Machines, backup: str) -> float:
    """The seconds of the command, from its start to its end."""
    arguments = ["restore", "--from", backup, "--yes", "--again", "--stack", stack.name]
    argv = ["./lab/run", "etcd-cluster", *arguments]
    environment = os.environ | {"PULUMI_OPTION_CONFIG_FILE": str(stack.file)}
    began = time.monotonic()
    done = subprocess.run(argv, cwd=PROJECT, env=environment, capture_output=True, text=True)
    seconds = time.monotonic() - began
    assert done.returncode == 0, done.stderr  # noqa: S101  a failed restore has no figures
    sys.stderr.write(done.stderr)
    run_everywhere(members, lambda _: "rm -r /opt/etcd/data/before-*")
    return seconds


def write_values(members: Machines, count: int) -> None:
    """Writes so many values of 1 MB."""
    for first in range(0, count, AT_ONCE):
        members.run("m1", FILL.format(first=first, last=first + AT_ONCE - 1))


def fill_and_back_up(members: Machines) -> str:
    """Writes the database, makes a backup of it, and returns the ID of the backup."""
    write_values(members, VALUES)
    return str(json.loads(members.run("m1", "/opt/etcd/backup/bin/backup now"))["id"])


def forget_stack(stack: Stack) -> None:
    """Removes the stack without a last backup of its machines."""
    stack.forget()
    shutil.rmtree(PROJECT / ".recovery" / stack.name, ignore_errors=True)


def print_table(figures: Sequence[RestoreFigures]) -> None:
    """Prints the figures as a table."""
    table = Table("restore of 500 MB", "seconds", "times the script")
    scripts = [one.seconds for one in figures if one.what == SCRIPT]
    for what in (SCRIPT, RESTORE):
        runs = [one.seconds for one in figures if one.what == what]
        times = [seconds / beside for seconds, beside in zip(runs, scripts, strict=True)]
        table.add_row(what, spread(runs, "{:.1f}".format), spread(times, "{:.1f}".format))
    CONSOLE.print(table)
    CONSOLE.print(GOAL)


@contextmanager
def cluster_with_store(name: str) -> Iterator[tuple[Stack, Machines]]:
    """The stack and the machines of three members, whose backups go to a fourth over SFTP."""
    lab("restic")
    with made(name, 4) as machines:
        machines.run(STORE, CREATE_USER)
        members = replace(machines, machines=machines.machines[:-1])
        store = machines.machines[-1]
        backups = {
            "store": f"sftp:keeper@{store['address']}:/home/keeper/etcd",
            "host_key": store["host_key"],
            "restic": {"archive": ".cache/restic/restic.deb"},
        }
        with stack_on(members, name, members.config(name, backup=backups), forget_stack) as stack:
            stack.secret("backup.credentials", machines.run(STORE, "cat /root/keeper"))
            stack.up()
            yield stack, members


def measure_all() -> list[RestoreFigures]:
    """Measures both in turns."""
    results = []
    with cluster_with_store("restore") as (stack, members):
        backup = fill_and_back_up(members)
        for _ in range(ROUNDS):
            results.append(RestoreFigures(SCRIPT, time_script(members, backup)))
            results.append(RestoreFigures(RESTORE, time_restore(stack, members, backup)))
    return results


def main() -> int:
    """Runs the benchmark and returns the exit code."""
    return run_benchmark("restore", __doc__, measure_all, print_table)


if __name__ == "__main__":
    sys.exit(main())
