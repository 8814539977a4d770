"""Hosts that a restore leaves out stay out, and no advice starts a second restore."""

import time
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.members import ETCDCTL, voters, wait_until
from tests.engine.helpers.restores import RESTORE_COMMAND, restore, run_printed
from tests.engine.helpers.screens import status
from tests.engine.helpers.stack import Stack, kill_tree
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

READ_ONLY = "mount --bind {0} {0} && mount -o remount,bind,ro {0}"
FAIL_DISK = f"{READ_ONLY.format('/opt/etcd/data')}; systemctl kill --signal=KILL etcd; true"
REPAIR_DISK = "umount --lazy /opt/etcd/data"


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    stack = Stack("losthosts", tmp_path_factory.mktemp("lost"), machines.config("test", allow=["no_backups"]))
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    machines.run("m1", "etcdctl put kept always")
    yield stack
    stack.forget()


def test_a_read_only_root_is_refused_with_a_way_out(cluster: Stack, machines: Machines) -> None:
    machines.run("m3", READ_ONLY.format("/opt/etcd"))
    try:
        done = cluster.attempt_operation("restore", "--from", "m1", "--yes")
    finally:
        machines.run("m3", "umount --lazy /opt/etcd")
    assert (done.returncode, "--lost m3" in one_line(done.stderr)) == (3, True), done.stderr


def test_a_restore_that_was_finished_without_a_host_is_not_advised_again(cluster: Stack, machines: Machines) -> None:
    process = cluster.start_operation("restore", "--from", "m1", "--yes", "--again")
    next(line for line in process.stderr if "s  start m1, m2, m3" in line)
    kill_tree(process)
    machines.run("m3", f"systemctl stop etcd; {FAIL_DISK}")
    wait_until(
        "no lock is left", lambda: machines.attempt("m1", "flock -n /run/etcd-operations.held true").returncode == 0
    )
    run_printed(cluster, next(one for one in RESTORE_COMMAND.findall(status(cluster)) if "--finish --lost m3" in one))
    machines.run("m1", "etcdctl put after finish")
    assert RESTORE_COMMAND.findall(status(cluster)) == []
    assert cluster.attempt_operation("restore", "--finish", "--lost", "m3").returncode == 3

    machines.run("m3", REPAIR_DISK)
    [finish] = RESTORE_COMMAND.findall(status(cluster))
    cluster.attempt_operation(*finish.split()[1:-2])
    cluster.up()
    assert (voters(machines), machines.run("m3", "etcdctl get after --print-value-only")) == (
        ["m1", "m2", "m3"],
        "finish\n",
    )


def test_lost_hosts_whose_disks_work_again_form_no_second_cluster(cluster: Stack, machines: Machines) -> None:
    for name in ("m2", "m3"):
        machines.run(name, FAIL_DISK)
    wait_until("status advises a restore", lambda: "--lost m2,m3" in one_line(status(cluster)))
    assert "keep etcd on m2, m3 from starting again" in restore(cluster, "--from", "m1", "--lost", "m2,m3").stderr
    for name in ("m2", "m3"):
        machines.run(name, f"{REPAIR_DISK}; systemctl start --no-block etcd")
    time.sleep(5)  # an election would be over by now
    assert [
        machines.attempt(name, f"{ETCDCTL} --command-timeout=1s get kept").returncode != 0 for name in ("m2", "m3")
    ] == [True] * 2
    assert voters(machines) == ["m1"]

    assert "is from before the restore of this cluster" in one_line(cluster.failed_up())
    for name in ("m2", "m3"):
        machines.run(name, "systemctl disable --now etcd && mv /opt/etcd/data/member /opt/etcd/identity.json /root")
    cluster.up()
    assert (voters(machines), machines.run("m3", "etcdctl get kept --print-value-only")) == (
        ["m1", "m2", "m3"],
        "always\n",
    )
