"""A member that runs but does not answer is reported with evidence. No rule knows any of these faults."""

import json
import re
from collections.abc import Iterator
from typing import NamedTuple

import pytest

from etcd_cluster.state.causes import RESTART_FROZEN
from tests.components.stacks import host_key
from tests.engine.conftest import Machines
from tests.engine.helpers.members import wait_until
from tests.engine.helpers.screens import shown, status
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

PID = "$(systemctl show etcd -P MainPID)"
IN_BACKGROUND = "systemd-run --quiet --collect --unit fault"
END = "systemctl stop fault"
# etcd closes a connection without a handshake after some seconds, so the client keeps opening more.
CONNECT = "for i in {1..900}; do exec {socket}<>/dev/tcp/127.0.0.1/2379; ((i < 300)) || sleep 0.05; done; sleep 60"
# PTRACE_SEIZE and PTRACE_INTERRUPT for each thread, as a debugger does.
TRACE = "for (@ARGV) { syscall(101, 0x4206, 0 + $_, 0, 0); syscall(101, 0x4207, 0 + $_, 0, 0) } sleep 600"
DROP = "table inet other { chain input { type filter hook input priority -1; iif lo tcp dport 2379 drop; }; }"
NAT = "add table ip nat; add chain ip nat out { type nat hook postrouting priority 100; }; add rule ip nat out"
LOSS = "; ".join(f"tcp {side} 2380 numgen random mod 100 < 30 drop" for side in ("dport", "sport"))
LOSE = f"table inet other {{ chain input {{ type filter hook input priority -1; {LOSS}; }}; }}"


class Fault(NamedTuple):
    cause: str  # commands on the host
    repair: str
    printed: str  # a pattern for the evidence


FAULTS = {
    "leaked connections": Fault(
        f"prlimit --nofile=150:150 --pid {PID}; echo '{CONNECT}' >/root/leak; {IN_BACKGROUND} bash /root/leak",
        f"{END}; {RESTART_FROZEN}",
        r"it has 1\d\d open files, and its limit is 150.* 127.0.0.1 has \d+ connections to port 2379",
    ),
    "debugger": Fault(
        f"echo '{TRACE}' >/root/trace; {IN_BACKGROUND} perl /root/trace $(ls /proc/{PID}/task)", END, "traced by perl"
    ),
    "locked database": Fault(
        f"systemctl stop etcd; {IN_BACKGROUND} flock /opt/etcd/data/member/snap/db sleep 600; sleep 1; "
        "systemctl start --no-block etcd",
        END,
        "db file is flocked by another process",
    ),
    "frozen cgroup": Fault("systemctl freeze etcd", "systemctl thaw etcd", "its cgroup is frozen"),
    "filtered loopback": Fault(f"nft '{DROP}'", "nft delete table inet other", "loopback interface and the firewall"),
}


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    settings = {"heartbeat_interval": "200ms", "election_timeout": "4s"}  # load starts no election
    stack = Stack("silent", tmp_path_factory.mktemp("silent"), machines.config("c", settings=settings))
    stack.configure({"allow": ["no_backups"]})
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def screen_of(stack: Stack, *options: str) -> str:
    return one_line(shown(stack.attempt_operation("status", *options).stdout))


def wait_until_healthy(stack: Stack) -> None:
    wait_until("the cluster is healthy", lambda: stack.attempt_operation("status").returncode == 0)


@pytest.mark.parametrize("name", FAULTS)
def test_status_shows_evidence_and_does_not_only_say_wait(cluster: Stack, machines: Machines, name: str) -> None:
    fault = FAULTS[name]
    machines.run("m2", fault.cause)
    try:
        wanted = f"(?=.*{fault.printed}).*fix the cause that the journal shows"
        wait_until(name, lambda: bool(re.match(wanted, screen_of(cluster))), 60)
    finally:
        machines.run("m2", fault.repair)
    wait_until_healthy(cluster)


def test_lost_peer_packets_are_a_warning_until_the_network_is_repaired(cluster: Stack, machines: Machines) -> None:
    def warns() -> bool:
        done = cluster.attempt_operation("status", "--strict", "--json")
        return any(one["kind"] == "lost_packets" for one in json.loads(done.stdout)["findings"])

    assert not warns()
    machines.run("m2", f"systemctl restart etcd; nft '{LOSE}'")
    try:
        wait_until("the warning", warns)
        screen_of(cluster)
    finally:
        machines.run("m2", "nft delete table inet other")
    wait_until("the warning ends", lambda: not warns())


def test_the_preflight_and_status_both_name_source_nat(cluster: Stack, machines: Machines) -> None:
    address = machines.machines[2]["address"]
    other = f"{address.rpartition('.')[0]}.251"
    device = machines.run("m3", f"ip -o address show to {address}").split()[1]
    machines.run("m3", f"ip address add {other}/32 dev {device} && nft '{NAT} tcp dport 2380 snat to {other}'")
    try:
        for screen in (cluster.attempt_operation("preflight").stderr, status(cluster)):
            assert re.search(rf"no member has \({other}\).*source NAT", one_line(screen)), screen
    finally:
        machines.run("m3", f"nft delete table ip nat && ip address delete {other}/32 dev {device}")
    cluster.operation("preflight")


def test_the_preview_names_the_ip_versions_of_a_new_member(cluster: Stack, machines: Machines) -> None:
    members = machines.config("c")["members"]
    cluster.configure({"members": members | {"m4": {"kind": "ssh", "address": "2001:db8::4", "host_key": host_key(4)}}})
    assert "is an IPv6 address, but other members have IPv4" in one_line(cluster.run("preview").text)
    cluster.configure({"members": members})
