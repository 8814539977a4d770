"""A cluster whose configuration chooses nothing keeps its limits, and shows who can reach it."""

import json
import re
import shutil
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.helpers.access import etcdctl, files_of, rights_of, urls
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

CLIENTS = {"calico": {"access": {"write": ["/calico/"]}}}


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("safe", 1) as those:
        yield those


@pytest.fixture(scope="module")
def stack(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    keys = {"clients": CLIENTS | {"app": {}}, "certificates": {"clients": []}, "allow": ["no_backups"]}
    safe = Stack("safe", tmp_path_factory.mktemp("safe"), machines.config("test", **keys))
    safe.secret("ssh.private_key", machines.key)
    safe.up()
    yield safe
    safe.forget()


def listed(stack: Stack) -> dict[str, dict[str, Any]]:
    return {one["name"]: one for one in json.loads(stack.operation("clients", "--json").stdout)["clients"]}


def test_a_limit_holds_and_the_cluster_can_be_left_alone(stack: Stack, machines: Machines) -> None:
    assert rights_of(files_of(stack, "calico"), urls(machines)["m1"]) == "-w-"
    clients = listed(stack)
    assert clients["calico"]["permissions"] == ["read and write /calico/"]
    assert (clients["root"]["origin"], clients["root"]["hosts"]) == ("members", ["m1"])
    assert datetime.fromisoformat(clients["calico"]["expires"]) > datetime.now(UTC) + timedelta(days=3600)
    assert 'auto-compaction-retention: "28800s"' in machines.run("m1", "cat /opt/etcd/cfg/etcd.yml")
    backlog = machines.run("m1", "ss -Hltn 'sport = 2379'").split()[2]
    assert backlog == machines.run("m1", "cat /proc/sys/net/core/somaxconn").strip()


def test_an_empty_list_of_networks_is_refused_with_both_meanings(stack: Stack) -> None:
    sound = stack.file.read_text()
    stack.configure({"client_networks": []})
    refused = one_line(stack.failed_up())
    stack.file.write_text(sound)
    assert re.search(r"client_networks.*(?i:remove).*", refused), refused
    assert "127.0.0.1/32" in refused


def test_a_user_that_somebody_added_fails_the_strict_status_until_it_is_deleted(
    stack: Stack, machines: Machines
) -> None:
    machines.run("m1", "etcdctl user add mallory --no-password && etcdctl user grant-role mallory root")
    status = stack.attempt_operation("status", "--strict")
    assert status.returncode == 4
    assert "the etcd user mallory is not in the configuration, and has access: all permissions" in status.stdout
    assert re.search(r"mallory +unknown +all permissions", stack.operation("clients").stdout)
    machines.run("m1", re.search(r"etcdctl user delete .*mallory", status.stdout)[0])
    stack.operation("status", "--strict")


def test_a_removed_client_is_locked_out_and_its_name_waits_for_a_rotation(
    stack: Stack, machines: Machines, tmp_path: Path
) -> None:
    url = urls(machines)["m1"]
    folder = files_of(stack, "app").parent
    colleague = shutil.copytree(folder, tmp_path / "colleague")
    assert rights_of(colleague / "app", url) == "www"
    stack.configure({"clients": CLIENTS})
    stack.up()
    assert rights_of(colleague / "app", url) == "---"
    assert [listed(stack)["app"][key] for key in ("origin", "permissions")] == ["removed", []]
    stack.configure({"clients": CLIENTS | {"app": {}}})
    assert "a removed client had this name: app" in stack.failed_up()

    authority = {"generation": 2, "revoke_former": "now"}
    stack.configure({"clients": CLIENTS, "certificates": {"clients": [], "authority": authority}})
    printed = stack.up()
    assert "need new files: calico." in printed
    assert "admin/client.key" not in printed
    status = stack.attempt_operation("status", "--strict")
    assert (status.returncode, "the rotation of the CAs is unfinished" in status.stdout) == (4, True)

    for command in (("clients",), ("etcdctl", "put", "greeting", "hello")):
        shutil.rmtree(folder)
        shutil.copytree(colleague, folder)
        stack.operation(*command)
        assert sorted(one.name for one in folder.iterdir()) == ["admin", "calico"]
        assert etcdctl(folder / "calico", url, "put", "/calico/a", "x").returncode == 0
    assert "app" not in listed(stack)
    assert "PRIVATE KEY" not in stack.pulumi("stack", "export")
