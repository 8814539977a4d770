"""force-new-cluster stays on a host after a manual repair. The tests follow the printed fixes."""

import json
from collections.abc import Iterator

import pytest

from etcd_cluster.advice.actions import MoveAway, OnHost
from etcd_cluster.advice.fixes import FixOption
from tests.engine.conftest import Machines
from tests.engine.helpers.members import ETCDCTL, etcdctl, listed, processes, voters, wait_until
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak
NAMES = ("m1", "m2", "m3")
CONFIG = "/opt/etcd/cfg/etcd.yml"
FORCE = f"echo 'force-new-cluster: true' >>{CONFIG}"
DROP_INS = "/run/systemd/system/etcd.service.d"


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    stack = Stack("forced", tmp_path_factory.mktemp("forced"), machines.config("forced", allow=["no_backups"]))
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def refusal_of(stack: Stack, *arguments: str) -> str:
    done = stack.attempt_operation(*arguments)
    assert done.returncode == 3, done
    return done.stdout + done.stderr


def follow_on_hosts(stack: Stack, machines: Machines, option: int = 0) -> None:
    """Run the commands for the hosts in one option of the fix that `plan` reports."""
    printed = json.loads(stack.attempt_operation("plan", "--json").stdout)["fix"][option]
    for action in FixOption.model_validate(printed).actions:
        if isinstance(action, OnHost | MoveAway):
            for name in action.members:
                machines.run(name, action.command)


def put(machines: Machines, name: str, key: str) -> None:
    wait_until(f"{name} accepts {key}", lambda: machines.attempt(name, f"{ETCDCTL} put {key} x").returncode == 0)


def has_key(machines: Machines, name: str, key: str) -> bool:
    return "kvs" in etcdctl(machines, name, f"get {key}")


def test_no_command_restarts_a_member_with_the_option(cluster: Stack, machines: Machines) -> None:
    before = processes(machines, *NAMES)
    machines.run("m1", FORCE)
    drop_in = "[Service]\\nExecStart=\\nExecStart=/opt/etcd/current/bin/etcd --force-new-cluster\\n"
    machines.run("m2", f"mkdir -p {DROP_INS} && printf '{drop_in}' >{DROP_INS}/repair.conf")
    places = f"force-new-cluster is set on m1 ({CONFIG}); m2 ({DROP_INS}/repair.conf)"
    assert places in one_line(refusal_of(cluster, "reboot"))
    assert places in one_line(refusal_of(cluster, "restore", "--from", "m3", "--yes"))
    assert places in one_line(cluster.failed_up())
    assert cluster.attempt_operation("status").returncode == 4
    assert processes(machines, *NAMES) == before

    follow_on_hosts(cluster, machines)
    cluster.operation("status")


def test_other_edits_are_refused_by_a_reboot_and_reported_before_a_start(cluster: Stack, machines: Machines) -> None:
    machines.run("m1", f"echo 'max-txn-ops: 200' >>{CONFIG}")
    assert "this file was changed on the host: /opt/etcd/revisions/" in one_line(refusal_of(cluster, "reboot", "m1"))
    machines.run("m1", "systemctl stop etcd")
    printed = one_line(cluster.attempt_operation("converge").stderr)
    assert printed.index("starts etcd on m1, whose files were changed") < printed.index("s start m1")
    machines.run("m1", f"sed -i '/^max-txn-ops: 200/d' {CONFIG}")
    assert voters(machines) == [*NAMES]


@pytest.mark.parametrize(("option", "kept", "lost"), [(1, "acknowledged", "later"), (0, "later", "acknowledged")])
def test_the_user_chooses_the_data_after_the_others_were_expelled(
    cluster: Stack, machines: Machines, option: int, kept: str, lost: str
) -> None:
    machines.run("m1", f"systemctl stop etcd && {FORCE}")
    put(machines, "m2", f"acknowledged{option}")
    machines.run("m1", "systemctl start etcd")
    put(machines, "m1", f"later{option}")
    assert [member["name"] for member in listed(machines)] == ["m1"]
    follow_on_hosts(cluster, machines)  # removes the option

    data = {name: machines.run(name, "ls /opt/etcd/data") for name in NAMES}
    refused = cluster.failed_up()
    assert "the data of m2, m3 may contain writes that m1 lacks" in one_line(refused)
    assert {name: machines.run(name, "ls /opt/etcd/data") for name in NAMES} == data

    follow_on_hosts(cluster, machines, option)
    put(machines, "m2" if option else "m1", "quorum")
    cluster.up()
    assert voters(machines) == [*NAMES]
    assert all(has_key(machines, name, f"{kept}{option}") for name in NAMES)
    assert not has_key(machines, "m1", f"{lost}{option}")
