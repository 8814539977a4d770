"""The timers that defragment, a host that does not reboot, and a higher quota for a full database."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.engine.helpers.maintenance import MIB, PUT, SETTINGS, status
from tests.engine.helpers.members import etcdctl, processes, voters
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak
NAMES = ("m1", "m2", "m3")
ONCE = "env ETCD_DEFRAG_PATIENCE=0 /opt/etcd/defrag/run"


@pytest.fixture(scope="module")
def cluster(machines, tmp_path_factory):
    stack = Stack(
        "upkeep", tmp_path_factory.mktemp("upkeep"), machines.config("upkeep", settings=SETTINGS, allow=["no_backups"])
    )
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    for name in NAMES:  # otherwise, the time of day decides when members are defragmented
        machines.run(name, "systemctl is-active etcd-defrag.timer && systemctl stop etcd-defrag.timer")
    yield stack
    stack.forget()


def leader_last(machines):
    return sorted(NAMES, key=lambda name: (one := status(machines, name))["leader"] == one["header"]["member_id"])


def wait_for_backups_runs_and_other_members(cluster, machines):
    assert machines.run("m1", ONCE) == "", "a small database is left alone"
    # A compaction also writes all changes to the database, so that its size is exact.
    compact, size = "/opt/etcd/check/compact", "etcdctl endpoint status -w fields | sed -n 's/^.DBSize. : //p'"
    large = f"((n > 12)) && {compact} && (($({size} | sort -n | head -n 1) > 20500000))"
    machines.run("m1", f"for n in $(seq 25); do {PUT}; if {large}; then break; fi; done")
    machines.run("m1", f"etcdctl del --prefix /registry/; for _ in 1 2 3; do etcdctl put a b; {compact}; done")
    follower, _, leader = leader_last(machines)
    for name, command, why in (
        (leader, ONCE, "the leader waits for the other members"),
        (follower, f"flock /run/etcd-maintenance.lock {ONCE}", "a backup or a drill runs on this host"),
        (follower, f"flock /run/etcd-operations.held {ONCE}", "this host is locked by"),
        (follower, f"etcdctl put /etcd-cluster/defrag x; {ONCE}", "another member defragments its database"),
    ):
        done = machines.attempt(name, command)
        assert (done.returncode, why in done.stdout) == (75, True), done
    machines.run("m1", "etcdctl del /etcd-cluster/defrag")
    printed = one_line(cluster.pulumi("preview", "--expect-no-changes"))
    assert f"{follower}: the last automatic defragmentation was not done: another member" in printed
    assert "% of settings.quota" in printed


def start_all_timers_together(cluster, machines):
    leader = leader_last(machines)[-1]
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda name: machines.run(name, "systemctl start etcd-defrag"), NAMES))
    last = """journalctl --sync; journalctl -u etcd -o cat | grep -E '"(starting|finished) defragment"' | tail -n 2"""
    events = sorted((json.loads(line)["ts"], name) for name in NAMES for line in machines.run(name, last).splitlines())
    order = [name for _, name in events]
    assert order[::2] == order[1::2]
    assert order[-1] == leader != leader_last(machines)[-1]
    assert all(status(machines, name)["dbSize"] < 6 * MIB for name in NAMES)
    assert json.loads(cluster.attempt_operation("status", "--json").stdout)["warnings"] == []
    assert "kvs" not in etcdctl(machines, "m1", "get --prefix /etcd-cluster/")


def test_timers_wait_for_their_turn_and_defragment_one_member_at_a_time_and_the_leader_last(cluster, machines):
    wait_for_backups_runs_and_other_members(cluster, machines)
    start_all_timers_together(cluster, machines)


def test_a_member_continues_if_its_host_refuses_to_reboot(cluster, machines):
    machines.run("m2", "systemctl mask --runtime reboot.target")
    done = cluster.attempt_operation("reboot", "M2")
    assert done.returncode == 1
    assert "the host does not reboot, so etcd was started again" in done.stderr
    machines.run("m2", "systemctl unmask --runtime reboot.target; etcdctl --command-timeout=60s endpoint health")


def test_no_member_is_interrupted_while_one_runs_without_its_data(cluster, machines):
    delete = "rm /opt/etcd/data/member/wal/*.wal"  # without the directory, etcd would exit within 30 s
    machines.run("m2", delete)
    before = processes(machines, *NAMES)
    for command in ("reboot", "defrag", "free-space"):
        refused = cluster.attempt_operation(command)
        assert (refused.returncode, "the data of m2 is missing on disk" in refused.stderr) == (3, True), refused
    assert processes(machines, *NAMES) == before
    machines.run("m3", f"systemctl stop etcd && {delete}")
    repaired = cluster.up()
    assert repaired.index("s  remove m3") < repaired.index("s  remove m2"), "the quorum needs m2 while m3 is listed"
    assert voters(machines) == [*NAMES]
    cluster.operation("defrag")


def test_a_higher_quota_for_a_full_database_does_not_pause(cluster, machines):
    assert "space exceeded" in machines.run("m1", f"for _ in $(seq 40); do {PUT} 2>&1 || break; done")
    cluster.configure({"settings": SETTINGS | {"quota": "128MiB"}, "pause_after": 1})
    before = processes(machines, *NAMES)
    assert "accepts no writes until the change has reached all members" in one_line(cluster.failed_up())
    assert processes(machines, *NAMES) == before
    cluster.pulumi("config", "rm", "etcd-cluster:pause_after")
    cluster.up()
    assert voters(machines) == [*NAMES]
