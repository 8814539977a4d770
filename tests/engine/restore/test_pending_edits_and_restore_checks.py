"""`status` and `restore` say what they can know, for a cluster of one member."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from etcd_cluster.environments.edits import APPLIED
from tests.engine.conftest import Machines, made
from tests.engine.helpers.restores import RESTORE_COMMAND, restore, run_printed
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.released import VERSIONS, checkout

pytestmark = [pytest.mark.soak, pytest.mark.usefixtures("the_lab")]

FILL = "for n in $(seq 60); do printf %01000000d | etcdctl put large/$n; done"
EMPTY = "etcdctl del --prefix large/"
SETTINGS = {"quota": "256MiB", "heartbeat_interval": "400ms", "election_timeout": "4s", "snapshot_count": 100000}


@pytest.fixture
def machines() -> Iterator[Machines]:
    with made("told", 1) as those:
        yield those


@pytest.fixture
def stack(machines: Machines, tmp_path: Path) -> Iterator[Stack]:
    stack = Stack("told", tmp_path, machines.config("told", settings=SETTINGS))
    stack.secret("ssh.private_key", machines.key)
    yield stack
    stack.forget()


def edits(stack: Stack) -> list[str]:
    """`status` must end with 0."""
    return json.loads(stack.operation("status", "--json").stdout).get("edits", [])


@pytest.mark.parametrize("release", VERSIONS, ids=VERSIONS.get)
def test_a_released_stack_has_edits_only_after_an_edit(
    stack: Stack, tmp_path_factory: pytest.TempPathFactory, release: str
) -> None:
    stack.program = checkout(tmp_path_factory.mktemp("released"), release)
    stack.up()
    stack.program = PROJECT
    stack.set_key("certificates.leaf.validity", "365d")  # the default of these releases
    assert edits(stack) == []
    stack.set_key("members.m1.address", "192.0.2.1")
    assert edits(stack) == ["members.m1"]


def test_edits_a_snapshot_above_the_quota_and_deleted_data(stack: Stack, machines: Machines) -> None:
    stack.up()
    assert edits(stack) == []
    assert re.search(rf'"{APPLIED}": {{[^}}]*"ciphertext"', stack.pulumi("stack", "export"))
    machines.run("m1", FILL)
    snapshot = restore_the_only_member_from_its_process(stack, machines)
    machines.run("m1", EMPTY)
    stack.operation("free-space")
    lower_the_quota(stack)
    restore_with_the_printed_quota(stack, machines, snapshot)


def restore_the_only_member_from_its_process(stack: Stack, machines: Machines) -> str:
    """Returns the file with its snapshot."""
    # Every 30 s, etcd looks for old files to purge, and ends if their directories are gone.
    machines.run("m1", "find /opt/etcd/data/member -type f -delete; etcdctl put last write")
    printed = stack.attempt_operation("status").stdout
    assert printed.startswith("told: 0 of 1 members healthy"), printed
    assert ("UNHEALTHY" in printed, "remove m1" in printed) == (True, False), printed
    assert "m1 is the only voting member" in stack.failed_up()
    done = run_printed(stack, RESTORE_COMMAND.findall(printed)[0])
    assert machines.run("m1", "etcdctl get last").split() == ["last", "write"]
    return re.findall(r"secrets of the cluster, is in (\S+)", done.stderr)[0]


def lower_the_quota(stack: Stack) -> None:
    stack.set_key("settings.quota", "32MiB")
    stack.set_key("defrag", "false")
    assert "pending configuration edits: defrag, settings.quota" in stack.operation("status").stdout
    stack.up()
    assert edits(stack) == []
    stack.set_key("limits.quiet", "77s")  # no resource has it now
    stack.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
    assert edits(stack) == []


def restore_with_the_printed_quota(stack: Stack, machines: Machines, snapshot: str) -> None:
    refused = stack.attempt_operation("restore", "--from", snapshot, "--again", "--yes")
    assert refused.returncode == 3, refused.stderr
    machines.run("m1", "etcdctl put still writable")
    stack.set_key("settings.quota", re.findall(r"etcd-cluster:settings\.quota (\w+)", refused.stderr)[0])
    stack.up()
    assert "quota" not in restore(stack, "--from", snapshot, "--again").stderr
    assert len(machines.run("m1", "etcdctl get --prefix large/ --keys-only").split()) == 60
