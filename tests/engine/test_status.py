"""The output of `status`, `plan` and `logs`."""

import json
import re
from collections.abc import Iterator
from typing import Any

import pytest

from tests.engine.conftest import Machines, lab
from tests.engine.stack import Stack, start_program, wait_for_end


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """One cluster for all tests of this module. It is healthy at the end of each test."""
    stack = Stack("status", tmp_path_factory.mktemp("status"), machines.config("status"))
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def members(stack: Stack) -> dict[str, dict[str, Any]]:
    status = json.loads(stack.attempt_operation("status", "--json").stdout)
    return {member["name"]: member for member in status["members"]}


def test_status_shows_the_state_of_each_healthy_member(cluster: Stack) -> None:
    done = cluster.operation("status")
    assert "3 of 3 members healthy" in done.stdout
    assert "plan: nothing to change" in done.stdout
    assert max(map(len, done.stdout.splitlines())) <= 100
    assert "PRIVATE KEY" not in done.stdout + done.stderr
    by_name = members(cluster)
    assert [member["leader"] for member in by_name.values()].count(True) == 1
    for member in by_name.values():
        assert (member["health"], member["version"], member["unit"]) == ("healthy", "3.6.18", "active/running")
        assert member["revision"] == member["running"] == member["wanted"]
        assert not member["changed"]
        assert member["lag"] < 100
        assert 0 < member["db_size"] < member["quota"]
        assert 0 < member["uptime"] < 3600
        assert {"server", "peer"} <= set(member["certificates"])


def test_python_m_operations_works_in_a_checkout(cluster: Stack) -> None:
    assert "3 of 3 members healthy" in lab("run", "python", "-m", "operations", "status", "--stack", cluster.name)


def test_status_shows_a_stopped_member_and_the_plan(cluster: Stack, machines: Machines) -> None:
    machines.run("m2", "systemctl stop etcd")
    done = cluster.attempt_operation("status")
    assert done.returncode == 4
    assert "2 of 3 members healthy" in done.stdout
    assert max(map(len, done.stdout.splitlines())) <= 100
    assert "plan: start m2 (not running)" in done.stdout
    assert "start m2" in cluster.attempt_operation("plan").stdout
    logs = cluster.attempt_operation("logs", "m2", "--lines", "5")
    assert len(logs.stdout.splitlines()) == 5
    assert "etcd" in logs.stdout
    cluster.operation("converge")
    cluster.operation("status")


def test_status_names_every_file_that_was_changed_on_a_host(cluster: Stack, machines: Machines) -> None:
    changed = [
        machines.run("m3", f"realpath {file}").strip()
        for file in (
            "/opt/etcd/cfg/etcd.yml",
            "/opt/etcd/current/settings/guard",
            "/opt/etcd/current/bin/etcdutl",
            "/opt/etcd/ssl/peer-ca.crt",
            "/etc/systemd/system/etcd.service",
        )
    ]
    machines.run("m3", f"tar -cPf /root/before.tar {' '.join(changed)}")
    machines.run("m3", f"for file in {' '.join(changed)}; do echo '# mine' >>$file; done; rm {changed[-2]}")
    machines.run("m3", "echo '# mine' >/etc/systemd/system/etcd.service.d/mine.conf")
    done = cluster.attempt_operation("status")
    machines.run("m3", "tar -xPf /root/before.tar; rm /etc/systemd/system/etcd.service.d/mine.conf")
    assert done.returncode == 4
    printed = " ".join(done.stdout.split())
    named = re.findall(
        r"/[^ ,]*[^ ,.]", re.search(r"m3: these files were changed on the host:((?: /\S+)+)", printed)[1]
    )
    assert sorted(named) == sorted([*changed, "/etc/systemd/system/etcd.service.d/mine.conf"])
    cluster.operation("status")


def test_compact_removes_previous_values_and_can_run_twice(cluster: Stack, machines: Machines) -> None:
    written = machines.run("m1", "etcdctl put compacted previous -w fields; etcdctl put compacted current")
    revision = written.partition('"Revision" : ')[2].split()[0]
    for _ in range(2):
        assert "is compacted" in machines.run("m1", "/opt/etcd/check/compact")
    assert machines.run("m1", "etcdctl get compacted --print-value-only").strip() == "current"
    previous = machines.attempt("m1", f"etcdctl get compacted --rev {revision}")
    assert "required revision has been compacted" in previous.stderr
    cluster.operation("status")


@pytest.mark.soak
def test_clients_that_members_reject_are_named_by_status_and_before_a_change(
    cluster: Stack, machines: Machines
) -> None:
    m1, m2 = (machine["address"] for machine in machines.machines[:2])
    machines.run("m1", "openssl req -x509 -newkey rsa:2048 -nodes -keyout /root/x.key -out /root/x.crt -subj /CN=x")
    assert machines.attempt("m1", f"curl -k --cert /root/x.crt --key /root/x.key https://{m2}:2379/version").returncode
    rejected = f"{m1}: certificate signed by unknown authority"
    status = cluster.attempt_operation("status")
    assert status.returncode == 0
    assert f"this client cannot connect: {rejected}" in status.stdout
    assert "client certificates until: admin 2" in status.stdout

    cluster.set_key("certificates.authority.renew", "400d")
    cluster.set_key("certificates.leaf.validity", "400d")
    output = cluster.up()
    assert f"these clients cannot connect to status because of a certificate: {rejected}" in output
    assert "warning: the certificate of the client apiserver was renewed" in output

    [expiry] = json.loads(cluster.attempt_operation("status", "--json").stdout)["expiring"]
    _, confirm, _ = expiry["fix"][0]["actions"]
    cluster.set_key(confirm["key"], confirm["value"])
    assert "was renewed" not in cluster.up()
    assert "was renewed" not in cluster.attempt_operation("status").stdout


def test_an_unknown_member_or_stack_is_reported_without_a_traceback(cluster: Stack) -> None:
    no_member = cluster.attempt_operation("logs", "m7")
    assert no_member.returncode == 2
    assert "Use one of these names: m1, m2, m3" in no_member.stderr
    no_stack = wait_for_end(start_program("status", "--stack", "nowhere"))
    assert no_stack.returncode == 1
    assert "the stack nowhere cannot be read" in no_stack.stderr
    assert "Traceback" not in no_member.stderr + no_stack.stderr
