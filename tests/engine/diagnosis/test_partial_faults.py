"""Faults with which a member keeps working, and which `status` must not mistake for others."""

import json
from collections.abc import Iterator
from dataclasses import replace

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.members import ETCDCTL, ids, leader, listed, voters, wait_until
from tests.engine.helpers.stack import Stack

pytestmark = pytest.mark.soak

PROCESS = "$(systemctl show etcd -P MainPID)"
# It still opens connections to the others, and gets their answers.
CLOSE_PORTS = """nft add table inet closed
nft add chain inet closed input '{ type filter hook input priority -10; }'
nft add rule inet closed input iifname != lo tcp dport '{ 22, 2379, 2380 }' reject with tcp reset
"""


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    stack = Stack("partial", tmp_path_factory.mktemp("partial"), machines.config("test", allow=["no_backups"]))
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def status(stack: Stack) -> dict:
    return json.loads(stack.attempt_operation("status", "--json").stdout)


def kinds(stack: Stack) -> list[str]:
    return [finding["kind"] for finding in status(stack)["findings"]]


@pytest.mark.parametrize("typo", ["https://{address}9:2380", "https://{address}:2830"], ids=["address", "port"])
def test_a_mistyped_peer_url_is_corrected_in_etcd(cluster: Stack, machines: Machines, typo: str) -> None:
    before, url = listed(machines), typo.format(address=machines.machines[2]["address"])
    machines.run("m1", f"{ETCDCTL} member update {ids(machines)['m3']:x} --peer-urls={url}")
    assert "correct the peer URL of m3" in status(cluster)["verdict"]["steps"]
    cluster.up()
    assert (listed(machines), voters(machines)) == (before, ["m1", "m2", "m3"])


def test_few_free_descriptors_are_a_warning(cluster: Stack, machines: Machines) -> None:
    assert "descriptors" not in kinds(cluster)
    leak = "for _ in {1..500}; do exec {one}<>/dev/tcp/127.0.0.1/2381; done; sleep 60"
    machines.run("m2", f"prlimit --pid {PROCESS} --nofile=600: && systemd-run --unit=leak bash -c '{leak}'")
    try:
        wait_until("status warns", lambda: "descriptors" in kinds(cluster), 30)
    finally:
        machines.run("m2", "systemctl stop leak; systemctl restart etcd")


def test_an_exit_is_found_behind_12000_lines(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "systemctl kill --signal=KILL etcd")
    wait_until("etcd runs again", lambda: machines.attempt("m2", f"{ETCDCTL} get a").returncode == 0)
    machines.run(
        "m2", "echo $$ >/sys/fs/cgroup/system.slice/etcd.service/cgroup.procs; (seq 12000; sleep 2) | systemd-cat"
    )
    assert int(machines.run("m2", "journalctl -u etcd --since=-1min | wc -l")) > 10_000
    assert "process_ends" in kinds(cluster)
    machines.run("m2", "systemctl restart etcd")


def test_a_member_that_only_opens_connections_is_not_down(cluster: Stack, machines: Machines) -> None:
    console = replace(machines, by_console=True)
    name = max({"m2", "m3"} - {leader(machines)})

    def vote() -> str:
        return next(member["vote"] for member in status(cluster)["members"] if member["name"] == name)

    console.run(name, f"{CLOSE_PORTS}systemctl restart etcd")  # or it keeps writing to the connections that were reset
    try:
        wait_until("it has joined", lambda: console.attempt(name, f"{ETCDCTL} get a").returncode == 0)
        assert vote() == "unknown"
        console.run(name, "systemctl stop etcd")
        assert vote() == "down"
    finally:
        console.run(name, "nft delete table inet closed; systemctl start etcd")
