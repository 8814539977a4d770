"""`backup`, `revoke_former` and `client_networks` keep their promises. The store is on m4, and m5 is a spare host."""

import json
from collections.abc import Iterator
from typing import Any

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers import findings
from tests.engine.helpers.members import named, processes, set_members, voters
from tests.engine.helpers.screens import paste, shown, status
from tests.engine.helpers.sftp_store import CREATE_USER, STORE
from tests.engine.helpers.stack import PROJECT, Stack, kill_up_at
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

NAMES = ("m1", "m2", "m3")
PLACE = "/opt/etcd/backup/repository"
KEYS = "/home/keeper/.ssh/authorized_keys"


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    lab("restic", "13")
    with made("safety", 6) as those:
        those.run(STORE, CREATE_USER)
        yield those


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    stack = Stack("safety", tmp_path_factory.mktemp("safety"), machines.config("test", limits={"connect": "5s"}))
    set_members(stack, machines, named(*NAMES))
    stack.secret("ssh.private_key", machines.key)
    store = machines.machines[3]
    backup = {"store": f"sftp:keeper@{store['address']}:/home/keeper/etcd", "host_key": store["host_key"]}
    stack.configure({"backup": backup | {"restic": {"archive": ".cache/restic-13/restic.deb"}}})
    stack.secret("backup.credentials", machines.run(STORE, "cat /root/keeper"))
    stack.up()
    stack.operation("backup")
    yield stack
    stack.forget()


def host_of(machines: Machines, name: str) -> dict[str, Any]:
    return machines.config("test")["members"][name]


def move(stack: Stack, machines: Machines, member: str, machine: str) -> None:
    for key in ("address", "host_key"):
        stack.set_key(f"members.{member}.{key}", host_of(machines, machine)[key])


def can_read(machines: Machines, folder: str) -> bool:
    """Return whether m3 can read from m2 with the client files in this folder."""
    files = f"--cacert /etc/app/ca.crt --cert {folder}/client.crt --key {folder}/client.key"
    endpoint = f"https://{host_of(machines, 'm2')['address']}:2379"
    command = f"/opt/etcd/current/bin/etcdctl {files} --endpoints {endpoint} --command-timeout 3s get a"
    return machines.attempt("m3", command).returncode == 0


def test_status_reports_backups_that_an_interrupted_run_has_removed(cluster: Stack, machines: Machines) -> None:
    written = cluster.file.read_text()
    cluster.pulumi("config", "rm", "etcd-cluster:backup")
    kill_up_at(cluster, "test-rollout")
    cluster.file.write_text(written)
    assert all(machines.attempt(name, "systemctl is-active etcd-backup.timer").returncode for name in NAMES)
    assert cluster.attempt_operation("status", "--strict").returncode == 4
    assert ("missed_change", "m1,m2,m3") in findings.status(cluster)[1]
    paste(cluster, status(cluster))
    cluster.operation("backup")
    cluster.operation("status")


def test_a_file_whose_name_starts_the_id_of_a_backup_is_ambiguous(cluster: Stack) -> None:
    [backup, *_] = json.loads(cluster.operation("backups", "--json").stdout)
    file = PROJECT / backup["id"][:3]
    file.write_text("a database")
    try:
        refused = cluster.attempt_operation("restore", "--from", file.name, "--no-checksum", "--yes")
    finally:
        file.unlink()
    assert refused.returncode == 2, refused.stderr
    assert f"--from ./{file.name}" in one_line(refused.stderr)
    assert f"--from {backup['id'][:8]}" in one_line(refused.stderr)


def test_empty_client_networks_are_refused_and_both_advised_edits_work(cluster: Stack, machines: Machines) -> None:
    connect = f"timeout 3 bash -c '</dev/tcp/{host_of(machines, 'm2')['address']}/2379'"
    cluster.configure({"client_networks": ["127.0.0.1/32"]})
    cluster.up()
    cluster.operation("status")
    for empty in ([], None):
        cluster.configure({"client_networks": empty})
        assert "Write [127.0.0.1/32] to admit only the members' hosts" in one_line(cluster.failed_up())
        assert machines.attempt(STORE, connect).returncode
    cluster.pulumi("config", "rm", "etcd-cluster:client_networks")
    cluster.up()
    machines.run(STORE, connect)


def test_the_first_member_gets_a_new_host_while_the_store_is_down(cluster: Stack, machines: Machines) -> None:
    machines.run(STORE, f"mv {KEYS} /root/keys")
    try:
        move(cluster, machines, "m1", "m5")
        cluster.up()
    finally:
        machines.run(STORE, f"mv /root/keys {KEYS}")
    assert voters(machines, "m2") == list(NAMES)
    cluster.operation("backup", "m1")


def test_a_run_that_adds_revoke_former_revokes_or_is_refused(cluster: Stack, machines: Machines) -> None:
    cluster.configure({"clients": {"app": {"directory": "/etc/app", "hosts": {"m3": {}}}}})
    cluster.up()
    machines.run("m3", "cp -a /etc/app /root/stolen")
    before = processes(machines, "m2", "m3")
    cluster.set_key("certificates.authority.revoke_former", "now")
    refusal = shown(cluster.failed_up())
    assert "revokes nothing, because generation 1 stays in use" in one_line(refusal)
    assert (processes(machines, "m2", "m3"), can_read(machines, "/root/stolen")) == (before, True)
    paste(cluster, refusal)
    assert (can_read(machines, "/root/stolen"), can_read(machines, "/etc/app")) == (False, True)
    cluster.pulumi("config", "rm", "--path", "etcd-cluster:certificates.authority.revoke_former")
    cluster.up()


def test_a_client_does_not_follow_its_member_to_another_host_unasked(cluster: Stack, machines: Machines) -> None:
    cluster.configure({"clients": {"app": {"directory": "/etc/app", "hosts": {"m3": {}}}}})
    cluster.up()
    move(cluster, machines, "m3", "m6")
    refusal = shown(cluster.failed_up())
    assert "does not say on which of these hosts the client runs" in one_line(refusal)
    paste(cluster, refusal)
    assert host_of(machines, "m6")["address"] in machines.run("m3", "cat /etc/app/endpoints")
    assert machines.attempt("m6", "test -e /etc/app").returncode
    cluster.operation("status")


@pytest.mark.parametrize("kind", ["sftp", "s3", "directory"])
def test_a_report_names_no_part_of_a_failing_store(cluster: Stack, machines: Machines, kind: str) -> None:
    """The hosts get such a store behind the stack's back, because `pulumi up` accepts only one that works."""
    address = machines.machines[3]["address"]
    stores = {
        "sftp": f"sftp:markeduser@{address}:/markedpath",
        "s3": "s3:https://markedhost:9/markedbucket/markedpath",
        "directory": "/markedpath/etcd",
    }
    names = [
        one["name"] for one in machines.machines if not machines.attempt(one["name"], f"test -e {PLACE}").returncode
    ]
    for name in names:
        machines.run(
            name, f"cp {PLACE} /root/place; echo {stores[kind]} >{PLACE}; echo {address} markedhost >>/etc/hosts"
        )
    try:
        assert "marked" in cluster.attempt_operation("backup").stderr + cluster.attempt_operation("status").stdout
        cluster.attempt_operation("drill")
        report = cluster.operation("report").stdout
    finally:
        for name in names:
            machines.run(name, f"cp /root/place {PLACE}")
    assert "backup" in report
    assert [line for line in report.splitlines() if "marked" in line or "keeper" in line] == []
