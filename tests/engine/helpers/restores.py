"""Restores a cluster, and compares the writes of a client with what the restore has reported as lost."""

import json
import re
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from tests.engine.conftest import Machines
from tests.engine.helpers.stack import PROJECT, Stack, kill_tree

MEMBERS = ("m1", "m2", "m3")
LOSE_DATA = "systemctl kill --signal=KILL etcd; rm -r /opt/etcd/data/*"
# `systemctl start` would wait until systemd repeats a run that failed before the cluster existed.
# The lock lets a running backup finish. One that is stopped before it was read back is made again.
RUN_TIMER = """flock /run/etcd-maintenance.lock systemctl restart etcd-backup
while systemctl is-active --quiet etcd-backup; do sleep 0.2; done"""
# A command in the advice of this program.
RESTORE_COMMAND = re.compile(r"^ *(etcd-cluster restore .+?) *$", re.MULTILINE)
WRITE = "i=0; while {etcdctl} --write-out=json put {name}/$i x; do i=$((i + 1)); sleep 0.3; done"
WATCH = "exec {etcdctl} watch --prefix {name}/ 2>&1"
LOSS = re.compile(r"What is lost: all changes after revision (\d+)\.")
ENOUGH = 10  # writes
SECONDS = 60  # for them, and until a client notices a fault or a restore


@dataclass(frozen=True)
class Client:
    """Writes one key after the other until a write fails, and watches all of them."""

    writer: subprocess.Popen[bytes]
    watcher: subprocess.Popen[bytes]
    written: Path

    @property
    def name(self) -> str:
        """The first part of its keys. No other client has it."""
        return self.written.parent.name

    def write_more(self) -> None:
        """Returns after some more writes were acknowledged."""
        end = len(self._revisions()) + ENOUGH
        for _ in range(10 * SECONDS):
            if len(self._revisions()) >= end:
                return
            time.sleep(0.1)
        raise AssertionError(f"only {len(self._revisions())} of {end} writes were acknowledged")

    def acknowledged(self) -> dict[str, int]:
        """The revision of each acknowledged write by its key. Waits for the write that fails."""
        self.writer.wait(SECONDS)
        return {f"{self.name}/{number}": revision for number, revision in enumerate(self._revisions())}

    def _revisions(self) -> list[int]:
        lines = self.written.read_text().split("\n")[:-1]
        return [json.loads(line)["header"]["revision"] for line in lines]


@contextmanager
def client(stack: Stack, folder: Path) -> Iterator[Client]:
    """A client with the certificate and the command that the stack has for administrators."""
    etcdctl, running = stack.output("etcdctl"), []
    for name, command in (("written", WRITE), ("watched", WATCH)):
        argv = [str(PROJECT / "lab/run"), "sh", "-c", command.format(etcdctl=etcdctl, name=folder.name)]
        with (folder / name).open("w") as file:
            running.append(subprocess.Popen(argv, cwd=PROJECT, stdout=file))
    try:
        yield Client(*running, folder / "written")
    finally:
        for process in running:
            kill_tree(process)


def check_loss(output: str, machines: Machines, writing: Client) -> list[str]:
    """Checks that exactly the writes that the restore called lost are lost, and returns them."""
    announced = LOSS.search(output)
    assert announced, output
    acknowledged = writing.acknowledged()
    kept = {key for key, revision in acknowledged.items() if revision <= int(announced[1])}
    found = set(machines.run("m1", f"etcdctl get --prefix {writing.name}/ --keys-only").split())
    assert kept <= found, f"lost, but not announced: {kept - found}"
    # The write that failed may be there or not.
    assert found - kept <= {f"{writing.name}/{len(acknowledged)}"}, (
        f"announced as lost, but still there: {found - kept}"
    )
    return sorted(acknowledged.keys() - kept)


def on_all(machines: Machines, command: str) -> None:
    """Runs the command on the hosts of all members at the same time."""
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda name: machines.run(name, command), MEMBERS))


def restore(stack: Stack, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Runs a restore without its question. The command must succeed."""
    return stack.operation("restore", *arguments, "--yes")


def run_printed(stack: Stack, command: str) -> subprocess.CompletedProcess[str]:
    """Runs a restore that an advice has printed, without its question. The command must succeed."""
    program, *arguments, option, name = command.split()
    assert (program, option, name) == ("etcd-cluster", "--stack", stack.name), command
    return stack.operation(*arguments, "--yes")


def lose_and_restore_everything(stack: Stack, machines: Machines, folder: Path) -> None:
    """Deletes the data of all members while a client writes, and restores the newest backup."""
    with client(stack, folder) as writing:
        writing.write_more()
        stack.operation("backup")
        assert " passed " in stack.operation("drill").stdout
        writing.write_more()
        on_all(machines, LOSE_DATA)
        writing.writer.wait(SECONDS)
        done = restore(stack, "--from", "latest")
        assert check_loss(done.stderr, machines, writing)
        assert writing.watcher.wait(SECONDS) != 0
    assert "required revision has been compacted" in (folder / "watched").read_text()
    stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
