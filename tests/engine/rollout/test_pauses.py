"""A pause holds back only the restarts for the paused change, and `history` lists each run."""

import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers import access
from tests.engine.helpers.members import etcdctl, processes, serials, voters
from tests.engine.helpers.stack import Stack

pytestmark = pytest.mark.soak

SETTINGS = {"snapshot_count": 7777}


@pytest.fixture(scope="module")
def paused(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    config = machines.config("test", clients=access.CLIENTS, allow=["no_backups"])
    stack = Stack("pauses", tmp_path_factory.mktemp("pauses"), config)
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    stack.configure({"settings": SETTINGS, "pause_after": 1})
    stack.up()
    yield stack
    stack.forget()


def assert_one_has_the_change(machines: Machines) -> None:
    files = [
        machines.run(name, "cat /proc/$(systemctl show etcd -P MainPID)/cwd/cfg/etcd.yml") for name in access.NAMES
    ]
    assert (sum("7777" in text for text in files), voters(machines)) == (1, list(access.NAMES))


def test_status_tries_a_write_that_changes_no_revision(paused: Stack, machines: Machines) -> None:
    def writes_and_revision() -> tuple[int, int]:
        metrics = "".join(machines.run(name, "curl -s --noproxy '*' 127.0.0.1:2381/metrics") for name in access.NAMES)
        accepted = [line for line in metrics.splitlines() if 'grpc_code="OK",grpc_method="Txn"' in line]
        revision = etcdctl(machines, "m1", "get none")["header"]["revision"]
        return sum(int(line.split()[-1]) for line in accepted), revision

    writes, revision = writes_and_revision()
    paused.attempt_operation("status")
    assert writes_and_revision() == (writes + 1, revision)


def test_waiting_members_get_renewed_certificates_without_a_restart(paused: Stack, machines: Machines) -> None:
    running, before = processes(machines, *access.NAMES), serials(machines, *access.NAMES)
    paused.set_key("certificates.leaf.validity", "400d")
    paused.up()
    assert all(set(now).isdisjoint(before[name]) for name, now in serials(machines, *access.NAMES).items())
    assert processes(machines, *access.NAMES) == running
    assert_one_has_the_change(machines)


def test_a_leaked_password_and_a_removed_client_stop_working(paused: Stack, machines: Machines, tmp_path: Path) -> None:
    leaked = (access.files_of(paused, "patroni") / "password").read_text()
    removed = shutil.copytree(access.files_of(paused, "calico"), tmp_path / "calico")
    paused.secret("clients.patroni.password", "a-new-password")
    paused.pulumi("config", "rm", "--path", "etcd-cluster:clients.calico")
    paused.up()
    for url in access.urls(machines).values():
        assert access.rights_of(removed, url) == "---"
        assert access.rights_of(access.files_of(paused, "patroni"), url) == access.RIGHTS["patroni"]
    login = access.etcdctl(removed, url, f"--user=patroni:{leaked}", "get", "/service/a")
    assert "authentication failed" in login.stderr
    assert_one_has_the_change(machines)


def test_a_revocation_ends_and_spreads_no_change(paused: Stack, machines: Machines, tmp_path: Path) -> None:
    files = access.files_of(paused, "apiserver")
    stolen = shutil.copytree(files, tmp_path / "stolen")
    paused.set_key("certificates.authority.generation", "2")
    paused.set_key("certificates.authority.revoke_former", "now")
    for _ in range(3):
        paused.up()
        shutil.copy(files / "ca.crt", stolen)  # a thief trusts any server
        for url in access.urls(machines).values():
            assert access.etcdctl(files, url, "get", "/a").returncode == 0
            assert access.etcdctl(stolen, url, "--command-timeout=1s", "get", "/a").returncode != 0
        assert_one_has_the_change(machines)
    assert [machines.run(name, "grep -c BEGIN /opt/etcd/ssl/peer-ca.crt") for name in access.NAMES] == ["1\n"] * 3


def test_history_has_the_runs_although_one_host_has_lost_it(paused: Stack, machines: Machines) -> None:
    machines.run("m1", "rm /opt/etcd/history")
    paused.attempt_operation("defrag")
    for name in ("m2", "m3"):
        machines.run(name, "echo damaged >/opt/etcd/history")
    creation, pause, *_, defrag = json.loads(paused.operation("history", "--json").stdout)
    assert [one["result"] for one in (creation, pause, defrag)] == ["succeeded", "paused", "succeeded"]
    assert (pause["command"], pause["edits"]) == ("pulumi up", ["settings.snapshot_count", "pause_after"])
    assert "a-new-password" not in machines.run("m1", "cat /opt/etcd/history")
    print(paused.operation("history").stdout)  # noqa: T201
