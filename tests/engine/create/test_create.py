"""Creates a cluster on ready hosts, checks it, and destroys it."""

import json
import subprocess
from collections.abc import Iterator
from datetime import UTC, datetime

import pytest

from bench.hosts import COMMANDS, count_logged, time_up
from tests.engine.conftest import Machines
from tests.engine.helpers.stack import PROJECT, Stack

NAMES = {"m1": "m1", "m2": "DXHJZW146", "m3": "db3.example.org"}  # machine: member, with names that hosts can have


@pytest.fixture(scope="module")
def stack(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """A stack without a cluster."""
    config = machines.config("create")
    config["members"] = {NAMES[machine]: member for machine, member in config["members"].items()}
    stack = Stack("create", tmp_path_factory.mktemp("create"), config)
    stack.secret("ssh.private_key", machines.key)
    yield stack
    stack.forget()


@pytest.fixture(scope="module")
def command_count(stack: Stack, machines: Machines) -> int:
    """Creates the cluster. Returns the number of commands before the rollout, on the host with the most."""
    before = count_logged(machines, COMMANDS)
    _, rollout = time_up(stack)
    return count_logged(machines, COMMANDS, rollout) - before


@pytest.fixture(scope="module")
def cluster(stack: Stack, command_count: int) -> Stack:  # noqa: ARG001
    """One cluster for all tests of this module. Only the last test changes it: it destroys the cluster."""
    return stack


def test_a_host_gets_few_commands_before_the_rollout(command_count: int) -> None:
    """The three commands are the preflight, the upload of the release and the installation.

    A preflight that starts too late to read the result of the first one checks all hosts again, at most twice.
    """
    assert 3 <= command_count <= 3 + 2


def etcdctl(stack: Stack, *arguments: str) -> subprocess.CompletedProcess[str]:
    line = " ".join([stack.output("etcdctl"), *arguments])
    return subprocess.run(["./lab/run", "sh", "-c", line], cwd=PROJECT, capture_output=True, text=True, timeout=60)


def test_the_etcdctl_command_in_the_outputs_reports_three_healthy_members(cluster: Stack) -> None:
    done = etcdctl(cluster, "endpoint health --cluster -w json")
    assert done.returncode == 0, done.stderr
    assert [endpoint["health"] for endpoint in json.loads(done.stdout)] == [True, True, True]


def test_every_member_is_a_started_voter_of_the_same_cluster(cluster: Stack) -> None:
    listed = json.loads(etcdctl(cluster, "member list -w json").stdout)
    assert {member["name"] for member in listed["members"]} == set(NAMES.values())
    assert not any(member.get("isLearner") for member in listed["members"])
    assert f"{listed['header']['cluster_id']:x}" == cluster.output("cluster_id")


def test_the_outputs_have_addresses_endpoints_and_certificate_dates(cluster: Stack, machines: Machines) -> None:
    outputs = cluster.outputs()
    addresses = {NAMES[machine["name"]]: machine["address"] for machine in machines.machines}
    assert outputs["endpoints"] == [f"https://{address}:2379" for _, address in sorted(addresses.items())]
    assert {name: member["address"] for name, member in outputs["members"].items()} == addresses
    assert all(endpoint in outputs["kubeadm_external_etcd"] for endpoint in outputs["endpoints"])
    assert all(datetime.fromisoformat(end) > datetime.now(UTC) for end in outputs["certificates"].values())
    assert "admin_key" in json.loads(cluster.pulumi("stack", "output", "--json"))


def test_secret_outputs_are_hidden_without_show_secrets(cluster: Stack) -> None:
    shown = json.loads(cluster.pulumi("stack", "output", "--json"))
    assert shown["admin_key"] == "[secret]"
    assert "PRIVATE KEY" not in json.dumps(shown["clients"])


def test_the_state_has_no_readable_private_key(cluster: Stack) -> None:
    assert "PRIVATE KEY" not in cluster.pulumi("stack", "export")


def test_a_second_up_and_a_preview_change_nothing(cluster: Stack) -> None:
    assert "unchanged" in cluster.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
    cluster.pulumi("preview", "--expect-no-changes")


def test_only_the_owner_can_read_the_client_files(cluster: Stack) -> None:
    folder = PROJECT / ".clients" / cluster.name
    assert {str(path.relative_to(folder)): oct(path.stat().st_mode & 0o777) for path in folder.glob("*/*")} == {
        f"{client}/{name}": "0o600"
        for client in ("admin", "apiserver")
        for name in ("ca.crt", "client.crt", "client.key")
    }
    assert not subprocess.run(["git", "status", "--porcelain", ".clients"], cwd=PROJECT, capture_output=True).stdout


def test_the_group_etcd_can_read_only_the_key_of_the_tools(cluster: Stack, machines: Machines) -> None:  # noqa: ARG001
    found = machines.run("m1", "find -L /opt/etcd/ssl -name '*.key' -printf '%f %m %u %g\\n' | sort")
    assert found.splitlines() == ["peer.key 600 etcd etcd", "server.key 600 etcd etcd", "tools.key 640 etcd etcd"]
    assert machines.run("m1", "stat -c '%a %U' /opt/etcd/data").split() == ["700", "etcd"]


def test_the_peer_port_rejects_a_client_certificate(cluster: Stack, machines: Machines) -> None:  # noqa: ARG001
    address = machines.machines[0]["address"]
    client = "--cert /opt/etcd/ssl/tools.crt --key /opt/etcd/ssl/tools.key"  # signed by the client authority
    # With TLS 1.3, the rejection arrives after the client's handshake, so curl's exit code depends on timing.
    done = machines.attempt("m2", f"curl -sS -k -m 10 --tls-max 1.2 {client} https://{address}:2380/members")
    assert done.returncode == 35, done.stderr  # the client can connect, but the TLS handshake fails
    journal = machines.run("m1", "journalctl -u etcd --no-pager -o cat | grep 'rejected connection on peer endpoint'")
    assert "certificate signed by unknown authority" in journal


def test_a_new_member_keeps_running_if_its_host_changes_the_target(cluster: Stack, machines: Machines) -> None:  # noqa: ARG001
    machines.run("m2", "systemctl isolate multi-user.target")
    assert machines.run("m2", "systemctl is-active etcd etcd-firewall etcd-defrag.timer").split() == ["active"] * 3


def test_destroy_deletes_all_resources_and_leaves_only_data_on_hosts(cluster: Stack, machines: Machines) -> None:
    machines.run("m3", "systemctl stop etcd && rm -r /opt/etcd/data/member")  # no running cluster, and no data on m3
    machines.run("m2", "systemctl stop etcd")
    text = cluster.pulumi("destroy", "--yes", "--skip-preview")
    assert "leave" not in text
    assert "not checked whether" not in text
    for name in ("m1", "m2"):
        left = machines.run(name, "find /opt/etcd -mindepth 1 -maxdepth 2").split()
        assert left[0] == "/opt/etcd/data"
        assert [path.startswith("/opt/etcd/data/left-") for path in left[1:]] == [True]
        assert f" in {left[1]}. 'etcd-cluster help troubleshooting' explains how to recover the cluster" in text
        assert "etcd" in machines.run(name, "getent passwd etcd")
    assert machines.attempt("m3", "ls -d /opt/etcd").returncode != 0
    assert machines.attempt("m3", "getent passwd etcd || getent group etcd").returncode != 0
    for one in machines.machines:
        assert "etcd" not in machines.run(one["name"], "cat /etc/hosts; nft list tables; systemctl list-unit-files")
        assert machines.attempt(one["name"], "ls /usr/local/bin/etcdctl /etc/systemd/system/*etcd*").returncode != 0
    assert not json.loads(cluster.pulumi("stack", "export"))["deployment"].get("resources")
    cluster.pulumi("destroy", "--yes", "--skip-preview")
