"""No client gets more than its rights, whatever has happened to its cluster."""

import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers import access
from tests.engine.helpers.adoption_clusters import DEFAULTS_OF_LOST_STACK
from tests.engine.helpers.restores import restore
from tests.engine.helpers.rights import BY_PASSWORD, NOTHING, assert_only_their_rights, by_gateway, by_grpc
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.released import V0_3_0, checkout
from tests.helpers.wrapping import one_line

CLIENTS = access.CLIENTS | {"viewer": {"access": {"read": ["/calico/"]}, "gateway": True}}
# What an adoption has advised, and a password that the configuration does not have.
BY_HAND = """set -e
etcdctl user add m2 --no-password; etcdctl user grant-role m2 root
etcdctl user delete calico; etcdctl user add calico:theirs; etcdctl user grant-role calico etcd-cluster:calico
"""


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("matrix", 2) as those:
        yield those


@pytest.mark.soak
def test_no_client_gets_more_than_its_rights_after_a_creation_an_adoption_and_a_restore(
    machines: Machines, tmp_path: Path
) -> None:
    lab("restic")
    config = machines.config("test", clients=CLIENTS, authentication=True, backup=access.BACKUP, allow=["even_size"])
    config["members"]["admin"] = config["members"].pop("m1")
    lost = Stack("matrix-lost", tmp_path, config)
    lost.secret("ssh.private_key", machines.key)
    lost.up()
    assert_only_their_rights(lost, machines)

    machines.run("m2", BY_HAND)
    status = lost.attempt_operation("status")
    shown = one_line(status.stdout)
    assert (status.returncode, "has the permissions of m2 without a password" in shown) == (4, True)
    assert "remove the password of calico" in shown
    lost.operation("backup")

    new = Stack("matrix-new", tmp_path, config | DEFAULTS_OF_LOST_STACK | {"adopt": lost.output("cluster_id")})
    new.secret("ssh.private_key", machines.key)
    for client in BY_PASSWORD:
        new.secret(f"clients.{client}.password", (access.files_of(lost, client) / "password").read_text())
    assert "the former passwords of these users still work, from every client: calico." in new.up()
    assert_only_their_rights(new, machines)

    printed = restore(new).stderr
    assert printed.index("s  delete the user m2") < printed.index("s  open the client port")
    assert_only_their_rights(new, machines)
    for stack in (lost, new):
        stack.forget()
        shutil.rmtree(PROJECT / ".recovery" / stack.name, ignore_errors=True)


@pytest.mark.soak
def test_a_stack_of_the_third_release_is_told_of_its_open_gateway_and_repaired(
    machines: Machines, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    config = machines.config("test", clients=CLIENTS, authentication=True, allow=["even_size"])
    config["members"]["admin"] = config["members"].pop("m1")
    stack = Stack("matrix-third", tmp_path, config)
    stack.secret("ssh.private_key", machines.key)
    stack.program = checkout(tmp_path_factory.mktemp("third"), V0_3_0)
    stack.up()
    machines.run("m2", BY_HAND)
    viewer = stack.program / ".clients" / stack.name / "viewer"
    assert [by_gateway(viewer, url, ())[0] for url in access.urls(machines).values()] == ["www"] * 2

    stack.program = PROJECT
    status = stack.attempt_operation("status", "--json")
    assert (status.returncode, json.loads(status.stdout)["authentication"]["open_users"]) == (4, ["admin", "m2"])
    printed = stack.up()
    assert [name for name in ("admin", "m2") if f"restart {name} (to close open watches)" not in printed] == []
    assert_only_their_rights(stack, machines)
    assert by_grpc(viewer, access.urls(machines)["m2"], ("calico", "theirs")) == NOTHING
    stack.operation("status")
    stack.forget()
