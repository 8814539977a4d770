"""Faults during the first `pulumi up`: the run reports them and leaves no partial release. The next run finishes."""

import shlex
import time

import pytest

from tests.engine.conftest import Machines, lab
from tests.engine.helpers.findings import has_finding
from tests.engine.helpers.members import only
from tests.engine.helpers.stack import Stack, kill_tree

# Stops the first upload as soon as a part of the file has arrived.
CUTTER = "while :; do for file in /root/.etcd-cluster-*; do [[ ! -s $file ]] || break 2; done; done; pkill sftp-server"
UPLOAD_STARTED = "ls -A /root | grep -q etcd-cluster || ls -d /opt/etcd/releases/3*"  # the upload may have ended


def wait_for(machines: Machines, machine: str, command: str) -> None:
    """Waits until a command on a machine succeeds, for at most 30 s."""
    end = time.monotonic() + 30
    while machines.attempt(machine, command).returncode:
        assert time.monotonic() < end, f"{machine}: {command}"


@pytest.mark.soak
def test_a_host_without_power_is_reported_and_the_next_run_finishes(machines: Machines, stack: Stack) -> None:
    stack.configure({"limits": {"connect": "5s"}})
    lab("machines", "kill", "--set", machines.name, "m2")
    assert has_finding(stack.failed_up(), "m2", "ssh", "error", "")
    assert machines.attempt("m1", "systemctl is-active etcd").stdout.strip() != "active"
    lab("machines", "start", "--set", machines.name, "m2")
    stack.up()
    assert len(stack.outputs()["endpoints"]) == 3


@pytest.mark.soak
@pytest.mark.parametrize(
    ("place", "message", "outcome"),
    [
        ("/root", " to /root: the file needs", "No host was changed."),
        (
            "/opt/etcd/releases",
            "MiB are free for /opt/etcd/releases. Free some disk space there",
            "nothing was changed",
        ),
    ],
)
def test_a_full_disk_during_an_upload_is_reported_and_the_next_run_finishes(
    machines: Machines, stack: Stack, place: str, message: str, outcome: str
) -> None:
    lab("machines", "wipe", "--set", machines.name, "m1")
    small = f"mount -t tmpfs -o size=8m,mode=700 none {place}"
    machines.run("m1", f"mkdir -p {place}; cp -a /root/.ssh /run/ssh; {small}; cp -a /run/ssh {place}/.ssh")
    # The preflight skips the disk, as if the disk had become full after the preflight.
    stack.configure(only(machines, "m1") | {"preflight": {"skip": ["disk"]}})
    output = stack.failed_up()
    assert any("m1: " in line and message in line for line in output.splitlines()), output
    assert outcome in output, output
    assert machines.run("m1", "ls -A /opt/etcd/releases | grep -E '^(3|[.]incoming)' || true") == ""
    # The next run uses files that were uploaded completely.
    assert place != "/root" or "etcd-cluster" not in machines.run("m1", "ls -A /root")
    machines.run("m1", f"umount --lazy {place}")
    stack.up()


@pytest.mark.soak
def test_the_next_run_finishes_an_upload_to_a_host_that_lost_power(machines: Machines, stack: Stack) -> None:
    lab("machines", "wipe", "--set", machines.name, "m2")
    stack.configure(only(machines, "m2"))
    running = stack.start("up", "--yes", "--skip-preview")
    wait_for(machines, "m2", UPLOAD_STARTED)
    lab("machines", "kill", "--set", machines.name, "m2")
    lab("machines", "start", "--set", machines.name, "m2")
    text, _ = running.communicate(timeout=300)
    assert "Traceback" not in text
    stack.up()
    assert machines.run("m2", "cd /opt/etcd/current/bin && sha256sum --check --quiet .sums") == ""


@pytest.mark.soak
def test_an_interrupted_upload_leaves_no_release_and_the_next_run_finishes(machines: Machines, stack: Stack) -> None:
    lab("machines", "wipe", "--set", machines.name, "m1")
    machines.run("m1", f"systemd-run --quiet --unit cutter bash -c {shlex.quote(CUTTER)}")
    stack.configure(only(machines, "m1"))
    assert "test-m1-software-upload" in stack.failed_up()
    assert machines.run("m1", "ls /opt/etcd/releases 2>/dev/null || true") == ""
    stack.up()
    assert machines.run("m1", "cd /opt/etcd/current/bin && sha256sum --check --quiet .sums") == ""


@pytest.mark.soak
def test_a_second_run_is_refused_and_the_first_run_finishes(machines: Machines, stack: Stack) -> None:
    lab("machines", "wipe", "--set", machines.name, "m3")
    stack.configure(only(machines, "m3"))
    first = stack.start("up", "--yes", "--skip-preview")
    try:
        wait_for(machines, "m3", UPLOAD_STARTED)
        assert "the stack is currently locked by" in stack.failed_up()
        text, _ = first.communicate(timeout=300)
    except BaseException:
        kill_tree(first)
        raise
    assert first.returncode == 0, text


def test_data_of_another_etcd_are_never_changed(machines: Machines, stack: Stack) -> None:
    lab("machines", "wipe", "--set", machines.name, "m1")
    machines.run("m1", "mkdir -p /opt/etcd/data/member/wal && echo precious >/opt/etcd/data/member/wal/0.wal")
    stack.configure(only(machines, "m1"))
    assert has_finding(stack.failed_up(), "m1", "data", "error", "that no member of this cluster created")
    assert machines.run("m1", "cat /opt/etcd/data/member/wal/0.wal") == "precious\n"
    machines.run("m1", "mv /opt/etcd/data/member /root/kept")
    stack.up()
