"""What commands end with when hosts only look well. Real firewalld runs on m2."""

import re
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.helpers import packages
from tests.engine.helpers.members import processes
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

NAMES = ("m1", "m2", "m3")
WALL = "nft 'table inet wall { chain in { type filter hook input priority 0; iifname != lo tcp dport 2379 reject; }; }'"


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("ending", 3) as those:
        yield those


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    stack = Stack("ending", tmp_path_factory.mktemp("ending"), machines.config("test", allow=["no_backups"]))
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def printed(stack: Stack, code: int, *arguments: str) -> str:
    """Both outputs in one line. The command must end with this code."""
    done = stack.attempt_operation(*arguments)
    assert done.returncode == code, done.stdout + done.stderr
    return one_line(done.stdout + done.stderr)


def test_no_command_calls_a_cluster_with_closed_client_ports_well(cluster: Stack, machines: Machines) -> None:
    for name in NAMES:
        machines.run(name, WALL)
    for command in (["converge"], ["defrag", "m1"]):
        assert "test needs attention: a client port is closed" in printed(cluster, 4, *command)
    for name in NAMES:
        machines.run(name, "nft delete table inet wall")
    assert "test is healthy: 3 of 3" in printed(cluster, 0, "restore", "--from", "m1", "--yes")
    cluster.up()


def test_strict_fails_for_edits_and_for_the_warnings_of_up(cluster: Stack) -> None:
    printed(cluster, 0, "status", "--strict")
    sound = cluster.file.read_text()
    cluster.file.write_text(f"{sound}\n\t: [")
    assert "cannot be read" in printed(cluster, 4, "status", "--strict")
    cluster.file.write_text(sound)
    cluster.configure({"allow": []})
    assert "pending configuration edits" in printed(cluster, 4, "status", "--strict")
    end = cluster.up().rpartition("what_was_done")[2]
    assert re.search(r'"Attention: [^"]*" => "Attention: Read the warnings under Diagnostics', end), end
    assert "has no backups" in printed(cluster, 4, "status", "--strict")
    cluster.file.write_text(sound)
    cluster.up()


def test_programs_that_fail_and_an_empty_journal_are_not_well(cluster: Stack, machines: Machines) -> None:
    off = "/run/systemd/journald.conf.d"
    machines.run("m1", "mount --bind /bin/false /usr/bin/journalctl")
    machines.run("m2", "mount --bind /bin/false /usr/bin/setpriv")
    machines.run("m3", f"mkdir -p {off} && printf '[Journal]\\nStorage=none\\n' >{off}/off.conf")
    machines.run("m3", "systemctl restart systemd-journald")
    status = printed(cluster, 4, "status")
    for message in ("m1: rejected clients", "'journalctl' fails", "'setpriv'", "the journal is empty"):
        assert message in status
    machines.run("m1", "umount /usr/bin/journalctl")
    machines.run("m2", "umount /usr/bin/setpriv")
    machines.run("m3", f"rm {off}/off.conf && systemctl restart systemd-journald")
    printed(cluster, 0, "status")


def test_up_names_the_edited_file_that_keeps_etcd_from_starting(cluster: Stack, machines: Machines) -> None:
    edit = "sed -i 's/^quota-backend-bytes.*/quota-backend-bytes: 8G/' /opt/etcd/cfg/etcd.yml"
    machines.run("m2", f"{edit} && ! systemctl restart etcd")
    failed = cluster.failed_up()
    assert "test needs attention: m2 is unhealthy" in failed
    assert "Remove the cause" not in failed
    advice = r"you do not need these changes, on m2, move these files aside as root:\n +mv \S+ (\S+/etcd.yml) /root/"
    [file] = set(re.findall(advice, failed))
    machines.run("m2", f"mv {file} /root/")
    assert "Now: 3 of 3 members healthy" in cluster.up()


def test_no_reboot_closes_the_ports_of_a_range_that_firewalld_forgets(cluster: Stack, machines: Machines) -> None:
    packages.install(machines, "m2", "firewalld netbase")
    machines.run("m2", "systemctl enable --now firewalld")
    machines.run("m2", "firewall-cmd --add-port=2379-2380/tcp")
    before = processes(machines, *NAMES)
    assert "firewalld opens port 2379 and 2380 only until" in printed(cluster, 4, "status")
    assert "firewall-cmd --runtime-to-permanent" in printed(cluster, 3, "reboot")

    machines.run("m2", "firewall-cmd --reload")  # as after a reboot by hand
    status = printed(cluster, 4, "status")
    assert ("TCP port 2379" in status, "TCP port 2380" in status) == (True, True)
    machines.run("m2", "firewall-cmd --add-port=2380/tcp && firewall-cmd --runtime-to-permanent")
    assert "Open TCP port 2379" in printed(cluster, 3, "reboot", "m1", "m3")
    assert processes(machines, *NAMES) == before

    machines.run("m2", "firewall-cmd --add-port=2379-2380/tcp && firewall-cmd --runtime-to-permanent")
    assert "test is healthy: 3 of 3" in printed(cluster, 0, "reboot")
