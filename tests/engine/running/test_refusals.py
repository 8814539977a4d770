"""`pulumi up --skip-preview` refuses what the preview refuses, before it changes any resource."""

import shlex

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.mixups import refused_edit, swap_forwarded_ports, swap_ssh_settings, text_of
from tests.engine.helpers.stack import Stack

DISK = "/etc /home /opt /root /usr /var"
# The kernel refuses to make / itself read-only while any process writes to it. A new mount has no writers.
MAKE_READ_ONLY = f"""set -e
mkdir /run/disk
mount --bind --make-private / /run/disk
mount -o remount,bind,ro /run/disk
for place in {DISK}; do mount --bind /run/disk$place $place; done
umount /run/disk
rmdir /run/disk
"""


@pytest.mark.soak
def test_a_mix_up_of_two_hosts_is_reported_as_such(cluster: Stack, machines: Machines) -> None:
    swap_ssh_settings(cluster, machines)
    swap_forwarded_ports(cluster, machines)


def test_a_member_is_not_uninstalled_by_hand(cluster: Stack, machines: Machines) -> None:
    done = cluster.attempt_operation("vacate", "m1")
    assert (done.returncode, "m1 is still a member" in text_of(done.stderr)) == (3, True), done.stderr
    machines.run("m1", "systemctl is-active etcd")


@pytest.mark.soak
def test_a_refused_address_replaces_no_certificate(cluster: Stack, machines: Machines) -> None:
    with refused_edit(cluster, machines):
        cluster.set_key("members.m2.ssh_address", machines.machines[1]["address"])
        cluster.set_key("members.m2.address", "192.0.2.99")
        assert "the configuration has another address" in text_of(cluster.failed_up())


@pytest.mark.soak
def test_a_read_only_disk_gets_the_same_fix_from_status_and_up(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "systemctl stop etcd")
    machines.run("m2", f"{MAKE_READ_ONLY}systemctl start etcd || true")
    try:
        outputs = [cluster.attempt_operation("status").stdout for _ in range(4)] + [cluster.failed_up()]
    finally:
        machines.run("m2", f"umount --lazy {DISK}")
    for output in map(text_of, outputs):
        assert "is read-only" in output, output
        assert "mount it for writing" in output, output
    cluster.up()


def test_logs_says_why_the_journal_is_empty(cluster: Stack, machines: Machines) -> None:
    folder = "/run/systemd/journald.conf.d"
    machines.run("m2", f"mkdir {folder} && printf '[Journal]\\nStorage=none\\n' >{folder}/none.conf")
    done = cluster.attempt_operation("logs", "m2")
    machines.run("m2", f"rm -r {folder}")
    assert "journald has Storage=none" in text_of(done.stderr)
    assert "discarded" not in done.stdout.splitlines()
    assert "Storage" not in cluster.operation("logs", "m2").stderr


def test_logs_prints_no_control_character_of_a_host(cluster: Stack, machines: Machines) -> None:
    script = r"#!/bin/sh\nprintf 'Größe\033[2J\n'\n"
    machines.run(
        "m2", f"printf %b {shlex.quote(script)} >/usr/local/bin/journalctl; chmod +x /usr/local/bin/journalctl"
    )
    done = cluster.attempt_operation("logs", "m2")
    machines.run("m2", "rm /usr/local/bin/journalctl")
    assert done.stdout == "Größe\\u001b[2J\n"
