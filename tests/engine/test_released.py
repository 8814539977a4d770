"""Upgrades and destroys clusters that earlier releases created."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.members import named, processes, set_members, voters
from tests.engine.stack import PROJECT, Stack, kill_up_at
from tests.released import SECOND, checkout

ELSEWHERE = ("/usr/local/bin", "/etc/systemd/system", "/etc/chrony", "/root")


@pytest.fixture(scope="module")
def released(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The program of the first release."""
    return checkout(tmp_path_factory.mktemp("released"))


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Four machines for a cluster of three members."""
    with made("released", 4) as those:
        yield those


@pytest.fixture
def cluster(machines: Machines, released: Path, tmp_path: Path) -> Stack:
    """Three members that the first release created. The next command uses the current program."""
    stack = Stack("released", tmp_path, machines.config("test"))
    stack.secret("ssh.private_key", machines.key)
    set_members(stack, machines, named("m1", "m2", "m3"))
    stack.program = released
    stack.up()
    stack.program = PROJECT
    return stack


def test_a_cluster_of_the_first_release_needs_no_restart(cluster: Stack, machines: Machines) -> None:
    before = processes(machines, "m1", "m2", "m3")
    preview = cluster.pulumi("preview")
    assert "restart m" not in preview  # changed scripts update each member without a restart
    assert "replace" not in preview
    kill_up_at(cluster, "-install updating")  # only some resources have moved below the component
    assert not re.search("replace|delete", cluster.pulumi("preview"))
    cluster.up()
    assert processes(machines, "m1", "m2", "m3") == before
    cluster.pulumi("preview", "--expect-no-changes")
    set_members(cluster, machines, named("m1", "m2", "m4"))
    cluster.up()
    assert voters(machines) == ["m1", "m2", "m4"]
    assert processes(machines, "m1", "m2") == {name: before[name] for name in ("m1", "m2")}
    cluster.remove()


def test_destroy_removes_a_cluster_of_the_first_release_without_an_up(cluster: Stack, machines: Machines) -> None:
    cluster.remove()
    for name in ("m1", "m2", "m3"):
        left = machines.run(name, "find /opt/etcd -mindepth 1 -maxdepth 2").split()
        assert left[0] == "/opt/etcd/data"
        assert all(path.startswith("/opt/etcd/data/left-") for path in left[1:])
        assert "etcd" not in machines.run(name, "cat /etc/hosts; nft list tables; systemctl list-unit-files")
        assert "etcd" not in machines.run(name, f"find {' '.join(ELSEWHERE)} 2>/dev/null || true")


def test_a_stack_of_the_second_release_goes_on_with_its_backup_and_its_rotation(
    machines: Machines, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    lab("restic")
    backup = {"store": "/srv/shared/etcd", "restic": {"archive": ".cache/restic/restic.deb"}}
    stack = Stack("released-2", tmp_path, machines.config("test", backup=backup, limits={"quiet": "10s"}))
    stack.secret("ssh.private_key", machines.key)
    set_members(stack, machines, named("m1", "m2", "m3"))
    stack.program = checkout(tmp_path_factory.mktemp("second"), SECOND)
    stack.up()
    machines.run("m1", "etcdctl put written before-the-backup")
    stored = json.loads(stack.operation("backup", "--json").stdout)["id"]
    stack.configure({"certificates": {"authority": {"generation": 2}}})
    assert "generation 2, phase 'trust'" in stack.up()
    assert "generation 2, phase 'sign'" in stack.up()
    password = stack.output("backup_password")
    stack.program = PROJECT

    def list_drill_and_restore() -> None:
        machines.run("m1", "etcdctl put written after-the-backup")
        assert stored in [one["id"] for one in json.loads(stack.operation("backups", "--json").stdout)]
        assert " passed " in stack.operation("drill", stored).stdout
        stack.operation("restore", "--from", stored, "--again", "--yes")
        assert machines.run("m2", "etcdctl get written --print-value-only") == "before-the-backup\n"

    list_drill_and_restore()  # the hosts still have the scripts of that release
    assert "no client needs generation 1" in stack.up()
    assert "generation 2, phase 'done'" in stack.up()
    assert stack.output("backup_password") == password
    list_drill_and_restore()
    assert voters(machines) == ["m1", "m2", "m3"]
    stack.forget()
