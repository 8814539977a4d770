"""A cluster whose bootstrap fails first, another stack on its hosts, a change while clients write, a lost state."""

import json
import re
import subprocess
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.members import listed, processes, voters
from tests.engine.helpers.stack import PROJECT, Stack
from tests.engine.helpers.writes import writing

NAMES = ("m1", "m2", "m3")
# The log line about leadership at the last stop of etcd.
LAST_STOP = "journalctl -u etcd --no-pager -o cat | grep 'leadership transfer' | tail -n 1"
BLOCKER = "systemd-run --quiet --unit blocker --collect python3 -m http.server 2380"


@pytest.fixture(scope="module")
def stack(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """A stack without a cluster. Its preflight does not check ports."""
    config = machines.config("test", limits={"bootstrap": "25s"}, preflight={"skip": ["ports"]})
    stack = Stack("bootstrap", tmp_path_factory.mktemp("bootstrap"), config)
    stack.secret("ssh.private_key", machines.key)
    yield stack
    stack.forget()


@pytest.fixture(scope="module")
def cluster(stack: Stack) -> Stack:
    """The same stack with a running cluster, also if the first test has not run."""
    if "cluster_id" not in stack.outputs():
        stack.up()
    return stack


def test_a_failed_bootstrap_prints_the_reason_and_the_next_run_finishes_it(stack: Stack, machines: Machines) -> None:
    machines.run("m3", BLOCKER)
    failed = stack.run("up", "--yes", "--skip-preview")
    assert failed.code != 0
    assert "m3" in failed.text
    assert "address already in use" in failed.text
    assert "Traceback" not in failed.text
    machines.run("m3", "systemctl stop blocker")
    stack.up()
    for machine in machines.machines:
        assert voters(machines, machine["name"]) == ["m1", "m2", "m3"]
    stack.pulumi("preview", "--expect-no-changes")


def test_a_stack_does_not_change_the_cluster_of_another_stack(
    cluster: Stack, machines: Machines, tmp_path: Path
) -> None:
    before = processes(machines, "m1", "m2", "m3"), machines.run("m1", "readlink /opt/etcd/current")
    other = Stack("bootstrap-other", tmp_path, machines.config("test"))
    other.secret("ssh.private_key", machines.key)
    refused = other.run("up", "--yes", "--skip-preview")
    assert refused.code != 0
    assert "belong to a cluster that another stack bootstrapped: m1, m2, m3" in refused.text
    assert "Traceback" not in refused.text
    other.remove()
    assert (processes(machines, "m1", "m2", "m3"), machines.run("m1", "readlink /opt/etcd/current")) == before
    cluster.pulumi("preview", "--expect-no-changes")


def is_leader(machines: Machines, name: str) -> bool:
    """Whether this member reports itself as the leader."""
    [endpoint] = json.loads(machines.run(name, "etcdctl --endpoints=https://127.0.0.1:2379 endpoint status -w json"))
    status = endpoint["Status"]
    return bool(status["leader"] == status["header"]["member_id"])


def downtime(machines: Machines, name: str) -> tuple[float, float]:
    """The times at which the member stopped and was ready again."""
    shown = "$(systemctl show --timestamp=us+utc -p {}Timestamp --value etcd)"
    commands = [f'date -d "{shown.format(what)}" +%s.%N' for what in ("ActiveExit", "ActiveEnter")]
    stopped, ready = machines.run(name, "; ".join(commands)).split()
    return float(stopped), float(ready)


def test_a_setting_is_rolled_out_one_member_at_a_time_without_losing_a_write(
    cluster: Stack, machines: Machines
) -> None:
    [leader] = [name for name in NAMES if is_leader(machines, name)]
    *_, unhealthy = [name for name in NAMES if name != leader]
    cluster.set_key("settings.heartbeat_interval", "150ms")
    with writing(cluster, rate=20) as writer:
        machines.run(unhealthy, "systemctl stop etcd")
        output = cluster.up()
        report = writer.finish()
    [planned] = re.findall(
        rf"plan: restart {unhealthy} \(unhealthy\), then restart m\d, then move leadership from (m\d) to m\d, "
        r"then restart (m\d)",
        output,
    )
    assert planned[0] == planned[1]
    times = sorted((downtime(machines, name), name) for name in NAMES)
    assert times[0][1] == unhealthy
    # On a busy machine, another member may become the leader meanwhile. The leader always restarts last.
    assert set(re.findall(r"\ds  move leadership from (m\d)", output)) <= {times[-1][1]}
    assert all(before[0][1] < after[0][0] for before, after in pairwise(times)), "two members were down at once"
    for name in NAMES:
        assert "skipped leadership transfer; local server is not leader" in machines.run(name, LAST_STOP), name
    for machine in machines.machines:
        assert "heartbeat-interval: 150" in machines.run(machine["name"], "cat /opt/etcd/cfg/etcd.yml")
    assert report.everyone.acknowledged > 100
    assert set(report.pinned) == set(NAMES)
    print(report)  # noqa: T201  the effect on clients


def test_the_writer_reports_a_deleted_write(cluster: Stack) -> None:
    etcdctl = cluster.output("etcdctl")
    # Otherwise, the keys of an earlier writer would end the wait for the first write.
    subprocess.run(["./lab/run", "sh", "-c", f"{etcdctl} del --prefix writer/"], cwd=PROJECT, check=True, timeout=60)
    written = f"until {etcdctl} get --prefix --keys-only writer/ | grep -q /all/000000; do sleep 0.1; done"
    delete = ["./lab/run", "sh", "-c", f"{written}; {etcdctl} del --prefix writer/"]
    with (
        pytest.raises(AssertionError, match=r"all/000000 was acknowledged at revision .* and is lost"),
        writing(cluster),
    ):
        subprocess.run(delete, cwd=PROJECT, check=True, capture_output=True, timeout=60)


@pytest.mark.soak
def test_after_a_lost_state_a_new_stack_adopts_the_cluster_as_its_preview_says(
    cluster: Stack, machines: Machines, tmp_path: Path
) -> None:
    """The last test of this module: the new stack has the name of its stack, whose state is deleted."""
    members = listed(machines)
    with writing(cluster):
        new = Stack(cluster.name, tmp_path, machines.config("test", settings={"heartbeat_interval": "150ms"}))
        new.secret("ssh.private_key", machines.key)
        [cluster_id] = set(re.findall(r"etcd-cluster:adopt (\w+)", new.run("preview").text))
        new.configure({"adopt": cluster_id})
        refusal = new.run("preview").text
        for key, value in re.findall(r"etcd-cluster:(authentication(?= true)|settings\.\S+) (\w+)", refusal):
            new.set_key(key, value)
        assert f"They are now in .recovery/{new.name}/clients-" in new.up()
    assert listed(machines) == members
    subprocess.run(["./lab/run", *new.output("etcdctl").split(), "put", "new", "stack"], cwd=PROJECT, check=True)
