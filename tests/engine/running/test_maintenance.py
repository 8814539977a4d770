"""A full database is repaired, and all hosts reboot. No acknowledged write may be lost."""

import json
import re

import pytest

from tests.engine.helpers.maintenance import MIB, PUT, status
from tests.engine.helpers.members import leader, processes, voters
from tests.engine.helpers.writes import writing

NAMES = ("m1", "m2", "m3")


@pytest.fixture
def without_defragmentation(cluster, machines):  # noqa: ARG001
    """Stop the timers. Otherwise, the time of day decides when members are defragmented."""
    for name in NAMES:
        machines.run(name, "systemctl stop etcd-defrag.timer")
    yield
    for name in NAMES:
        machines.run(name, "systemctl start etcd-defrag.timer")


@pytest.mark.usefixtures("without_defragmentation")
def test_one_command_repairs_a_database_that_became_full_while_clients_wrote(cluster, machines):
    before = processes(machines, *NAMES)
    with writing(cluster):
        assert "space exceeded" in machines.run("m1", f"for _ in $(seq 40); do {PUT} 2>&1 || break; done")
        assert "free-space --stack running" in cluster.attempt_operation("status").stdout
        done = cluster.operation("free-space")
    assert "running accepts writes." in done.stdout
    assert re.search(r"/registry/secrets/ +100 +978 KiB", done.stdout)
    [(host, snapshot)] = re.findall(r"verified snapshot .* on the host of (m\d): (\S+)", done.stderr)
    assert int(machines.run(host, f"stat -c %s {snapshot}")) > 20 * MIB
    assert all(status(machines, name)["dbSize"] < 6 * MIB for name in NAMES)
    assert processes(machines, *NAMES) == before


@pytest.mark.soak
def test_all_members_restart_with_the_leader_last_and_then_only_a_named_one(cluster, machines):
    before, last = processes(machines, *NAMES), leader(machines)
    with writing(cluster):
        restarted = json.loads(cluster.operation("restart", "--json").stdout)["restarted"]
    after = processes(machines, *NAMES)
    assert (restarted[-1], after.items() & before.items()) == (last, set())

    assert "The restart of m2 is done." in cluster.operation("restart", "m2").stdout
    assert dict(processes(machines, *NAMES).items() - after.items()).keys() == {"m2"}


@pytest.mark.soak
def test_all_hosts_reboot_while_clients_write(cluster, machines):
    for name in NAMES:
        machines.run(name, "touch /run/before")
    with writing(cluster):
        done = cluster.operation("reboot", "--json")
    assert sorted(json.loads(done.stdout)["rebooted"]) == voters(machines) == [*NAMES]
    for name in NAMES:
        machines.run(name, "test ! -e /run/before && systemctl is-active etcd-defrag.timer etcd-firewall")
