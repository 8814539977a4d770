"""Each client gets its own keys only. test_access_with_other_features.py has the long scenarios."""

import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab
from tests.engine.helpers import access
from tests.engine.helpers.members import voters
from tests.engine.helpers.restores import restore
from tests.engine.helpers.rights import assert_only_their_rights
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line


@pytest.fixture(scope="module")
def stack(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    lab("restic")
    config = machines.config("test", clients=access.CLIENTS, backup=access.BACKUP, authentication=False)
    made = Stack("access", tmp_path_factory.mktemp("access"), config)
    made.secret("ssh.private_key", machines.key)
    made.up()
    yield made
    made.forget()


@pytest.mark.soak
def test_authentication_is_turned_on_changed_and_turned_off_while_clients_write(
    stack: Stack, machines: Machines
) -> None:
    assert access.rights(stack, machines) == access.WITHOUT_LIMITS
    access.turn_on_change_and_turn_off(stack, machines)


@pytest.mark.soak
def test_a_member_joins_and_a_restore_brings_the_users_of_the_configuration(stack: Stack, machines: Machines) -> None:
    stack.configure({"authentication": True})
    stack.up()
    machines.run("m1", "etcdctl user grant-role calico root && etcdctl user add previous --no-password")
    began = machines.run("m1", "date +%s.%N").strip()[:-3]
    status = stack.attempt_operation("status")
    assert (status.returncode, "then revoke from calico the role root" in one_line(status.stdout)) == (4, True)
    assert "cannot find a user" not in machines.run("m1", f"journalctl -u etcd --since @{began}")
    stack.operation("backup")

    members = machines.config("test")["members"]
    stack.configure({"members": members | {"m3": members["m3"] | {"rebuild": 1}}})
    stack.up()
    assert (voters(machines), access.rights(stack, machines, "m3")) == (list(access.NAMES), access.RIGHTS)

    printed = restore(stack).stderr
    assert printed.index("s  turn authentication on") < printed.index("s  open the client port")
    assert (access.users(machines), access.rights(stack, machines)) == (access.USERS, access.RIGHTS)


def test_one_run_makes_a_stolen_key_useless_and_no_client_gets_more_than_its_rights(
    stack: Stack, machines: Machines, tmp_path: Path
) -> None:
    files = access.files_of(stack, "apiserver")
    stolen = shutil.copytree(files, tmp_path / "stolen")
    authority = {"generation": 2, "revoke_former": "now"}
    stack.configure({"authentication": True, "certificates": {"authority": authority}})
    stack.up()
    shutil.copy(files / "ca.crt", stolen)  # a thief trusts any server
    for url in access.urls(machines).values():
        assert access.etcdctl(files, url, "put", "/registry/a", "x").returncode == 0
        assert access.etcdctl(stolen, url, "--command-timeout=3s", "get", "/registry/a").returncode != 0
    assert_only_their_rights(stack, machines, ["calico", "patroni"])
