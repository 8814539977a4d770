"""`pulumi up --plan` does what `pulumi preview --save-plan` has shown, for each kind of change."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.stack import Stack

pytestmark = pytest.mark.soak


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("plans", 4) as those:
        yield those


def members_on(machines: Machines, *names: str) -> dict:
    return {"members": {name: machines.config("")["members"][name] for name in names}}


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    restic = Path(lab("restic").strip()).with_name("restic.deb")
    backup = {"store": "/srv/shared/backups", "restic": {"archive": str(restic)}}
    config = machines.config("plans", backup=backup) | members_on(machines, "m1", "m2", "m3")
    stack = Stack("plans", tmp_path_factory.mktemp("plans"), config)
    stack.secret("ssh.private_key", machines.key)
    assert "bootstrap a new cluster" in stack.planned_up()
    yield stack
    stack.forget()


def test_a_plan_without_changes_changes_nothing(cluster: Stack) -> None:
    assert " updated" not in cluster.planned_up()


def test_a_plan_changes_a_setting(cluster: Stack) -> None:
    cluster.set_key("settings.heartbeat_interval", "150ms")
    assert "restart m1" in cluster.planned_up()


def test_only_a_plan_that_has_seen_the_fault_repairs_it(cluster: Stack, machines: Machines, tmp_path: Path) -> None:
    cluster.pulumi("preview", "--save-plan", str(tmp_path / "plan"))
    machines.run("m2", "systemctl stop etcd")
    assert cluster.run("up", "--yes", "--plan", str(tmp_path / "plan")).code != 0
    assert "start m2" in cluster.planned_up()


def test_a_plan_replaces_a_member(cluster: Stack, machines: Machines) -> None:
    cluster.configure(members_on(machines, "m1", "m2", "m4"))
    assert "promote m4" in cluster.planned_up()


def test_a_plan_turns_authentication_on_and_reaches_the_host_of_a_client(cluster: Stack, machines: Machines) -> None:
    host = {key: machines.machines[2][key] for key in ("address", "host_key")}
    client = {"hosts": {"db": host}, "directory": "/etc/app", "access": {"write": ["/app/"]}, "gateway": True}
    cluster.configure({"authentication": False})
    assert "turn authentication off" in cluster.planned_up()
    cluster.configure({"authentication": True, "clients": {"app": client, "apiserver": {"access": "all"}}})
    assert "turn authentication on" in cluster.planned_up()
    assert "endpoints" in machines.run("m3", "ls /etc/app")


def test_a_plan_accepts_a_restored_cluster(cluster: Stack) -> None:
    previous = cluster.output("cluster_id")
    cluster.operation("backup")
    cluster.operation("restore", "--from", "latest", "--yes")
    cluster.set_key("settings.heartbeat_interval", "120ms")
    cluster.planned_up()
    assert cluster.output("cluster_id") != previous


def test_plans_rotate_the_authorities(cluster: Stack) -> None:
    cluster.set_key("limits.quiet", "2s")
    cluster.set_key("certificates.authority.generation", "2")
    for phase in ("trust", "sign", "check"):
        cluster.planned_up()
        assert phase in cluster.output("certificates")["phase"]
    cluster.planned_up()
    assert "phase" not in cluster.output("certificates")
