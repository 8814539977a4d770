"""Faults while members join or leave: the cluster stays healthy, and the next run finishes the change."""

import re
from collections.abc import Callable, Iterator

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.helpers.members import ETCDCTL, ids, listed, named, set_members, voters, wait_until
from tests.engine.helpers.stack import Stack
from tests.engine.helpers.writes import writing
from tests.helpers.wrapping import one_line

PARTITION = (
    "table inet partition {"
    " chain in { type filter hook input priority -10; tcp dport 2380 drop; tcp sport 2380 drop; };"
    " chain out { type filter hook output priority -10; tcp dport 2380 drop; tcp sport 2380 drop; }; }"
)


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Four machines. The last one becomes a member during the tests."""
    with made("mfaults", 4) as those:
        yield those


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """Three members with a short limits.step. The preflight skips connections, because the tests break them."""
    limits = {"connect": "5s", "step": "40s"}
    config = machines.config("mfaults", limits=limits, allow=["even_size"], preflight={"skip": ["reach"]})
    stack = Stack("member-faults", tmp_path_factory.mktemp("faults"), config)
    stack.secret("ssh.private_key", machines.key)
    set_members(stack, machines, named("m1", "m2", "m3"))
    stack.up()
    yield stack
    stack.forget()


def change_member_list(machines: Machines, change: str, holds: Callable[[], bool]) -> None:
    """Changes the member list with etcdctl. Tries again while etcd refuses: its peers may have only just connected."""

    def request() -> bool:
        machines.attempt("m1", f"{ETCDCTL} {change}")
        return holds()

    wait_until(change, request)


def join_a_member_that_cannot_reach_its_peers_at_first(cluster: Stack, machines: Machines) -> None:
    [m4] = [machine for machine in machines.machines if machine["name"] == "m4"]
    # The same state as after a run that was killed just after etcd had added the member.
    change_member_list(
        machines, f"member add m4 --learner --peer-urls=https://{m4['address']}:2380", lambda: "m4" in ids(machines)
    )
    added = ids(machines)
    machines.run("m4", f"nft '{PARTITION}'")
    set_members(cluster, machines, named("m1", "m2", "m3", "m4"))
    with writing(cluster) as writer:
        failed = cluster.run("up", "--yes", "--skip-preview")
        assert failed.code != 0
        assert "m4 cannot be promoted to a voter" in failed.text
        below_heading = failed.text.partition("Diagnostics:")[2].partition("-rollout):\n")[2]
        assert "m4 cannot be promoted to a voter" in below_heading.partition("error: exit status")[2]
        assert re.search(r"(?s)Cause: m4 cannot be promoted.*m4: etcd .*pulumi up --stack", failed.text), failed.text
        assert "Traceback" not in failed.text
        assert ids(machines) == added
        assert {one["name"] for one in listed(machines) if not one.get("isLearner")} == {"m1", "m2", "m3"}
        # If etcd on m4 keeps running, m4 may join without the next run: it tries again every ten seconds.
        machines.run("m4", "systemctl stop etcd; nft delete table inet partition")
        # With another file set, m4 starts again without data. The data of its first start are archived.
        cluster.set_key("settings.heartbeat_interval", "150ms")
        cluster.up()
        print(writer.finish())  # noqa: T201  the effect on clients
    assert voters(machines) == ["m1", "m2", "m3", "m4"]
    assert ids(machines) == added
    assert "left-" in machines.run("m4", "ls /opt/etcd/data")


def reject_the_data_of_a_removed_member_and_join_it_again(cluster: Stack, machines: Machines) -> None:
    before = ids(machines)["m3"]
    change_member_list(machines, f"member remove {before:x}", lambda: "m3" not in ids(machines))
    wait_until("m3 has ended", lambda: "removed" in machines.run("m3", "journalctl -u etcd -o cat --no-pager -n 200"))
    machines.run("m3", "systemctl reset-failed etcd; systemctl start --no-block etcd")
    assert voters(machines) == ["m1", "m2", "m4"]
    status = cluster.attempt_operation("status")
    assert status.returncode == 4
    assert "archive the data of m3 (this member was removed)" in one_line(status.stdout)
    assert "In the project directory, run: pulumi up" in one_line(status.stdout)
    with writing(cluster):
        cluster.operation("converge")
    assert voters(machines) == ["m1", "m2", "m3", "m4"]
    assert ids(machines)["m3"] != before
    assert "left-" in machines.run("m3", "ls /opt/etcd/data")


@pytest.mark.soak
def test_the_next_run_finishes_a_failed_join_and_brings_back_a_removed_member(
    cluster: Stack, machines: Machines
) -> None:
    join_a_member_that_cannot_reach_its_peers_at_first(cluster, machines)
    reject_the_data_of_a_removed_member_and_join_it_again(cluster, machines)
