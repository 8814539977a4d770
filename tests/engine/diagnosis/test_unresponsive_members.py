"""Members that systemd reports as running: frozen ones, slow ones, and those with a broken link."""

import json
from contextlib import contextmanager

import pytest

from tests.engine.helpers.members import etcdctl, leader, processes, voters
from tests.engine.helpers.stack import Stack
from tests.engine.helpers.writes import writing

NAMES = ("m1", "m2", "m3")
SETTINGS = {"heartbeat_interval": "400ms", "election_timeout": "4s"}  # load starts no election
FREEZE = "systemctl kill --signal=STOP etcd"


@pytest.fixture(scope="module")
def cluster(machines, tmp_path_factory):
    # The limit is less than the 90 s that systemd waits for a frozen process.
    config = machines.config("silence", settings=SETTINGS, limits={"step": "60s"})
    stack = Stack("silence", tmp_path_factory.mktemp("silence"), config)
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def leader_first(machines):
    first = leader(machines)
    return [first, *(name for name in NAMES if name != first)]


@contextmanager
def blocked(machines, name, source, rule="drop"):
    """Another firewall on the host of `name` has this rule for packets from `source`."""
    [address] = [machine["address"] for machine in machines.machines if machine["name"] == source]
    chain = f"chain input {{ type filter hook input priority -1; ip saddr {address} {rule}; }}"
    machines.run(name, f"nft 'table inet other {{ {chain}; }}'")
    try:
        yield
    finally:
        machines.run(name, "nft delete table inet other")


@pytest.mark.soak
def test_a_broken_link_between_followers_is_shown_and_stops_a_rollout_until_it_is_repaired(cluster, machines):
    first, second, third = leader_first(machines)
    before = processes(machines, *NAMES)
    with blocked(machines, second, third):
        status = cluster.attempt_operation("status")
        assert f"broken link between {second} and {third}" in status.stdout
        assert status.returncode != 0
        cluster.configure({"settings": SETTINGS | {"quota": "1GiB"}})
        assert f"TCP port 2380 in both directions between {second} and {third}" in cluster.failed_up()
        assert (processes(machines, *NAMES), leader(machines)) == (before, first)
    assert "cannot connect" not in cluster.up()
    assert not processes(machines, *NAMES).items() & before.items()


@pytest.mark.soak
def test_a_firewall_that_rejects_only_new_connections_stops_maintenance_of_the_leader(cluster, machines):
    first, second, third = leader_first(machines)
    with blocked(machines, second, third, "tcp flags syn / syn,ack reject with tcp reset"):
        assert f"{third} cannot connect to {second}" in cluster.pulumi("preview")
        for command in (["reboot"], ["defrag"], ["shutdown", first], ["leave", first]):
            done = cluster.attempt_operation(*command)
            assert (done.returncode, f"{third} cannot connect to {second}" in done.stderr) == (3, True), done
        cluster.operation("defrag", second)
    assert leader(machines) == first


@pytest.mark.soak
def test_no_run_waits_for_a_member_that_is_cut_off_from_the_leader(cluster, machines):
    first, second, _ = leader_first(machines)
    with blocked(machines, second, first):
        assert f"{second} cannot become healthy: " in cluster.failed_up()
    cluster.up()


@pytest.mark.soak
def test_the_timer_takes_leadership_back_if_its_successor_cuts_a_member_off(cluster, machines):
    first, second, third = leader_first(machines)
    only_the_leader_is_due = "sed -i 's/worth = .*/worth = id == digits(\"leader\")/' /root/defrag/members.awk"
    machines.run(first, f"cp -rL /opt/etcd/defrag /root/ && {only_the_leader_is_due}")
    with blocked(machines, second, third):
        assert "not healthy under another leader" in machines.attempt(first, "/root/defrag/run").stdout
        assert (voters(machines, first), leader(machines)) == ([*NAMES], first)
    cluster.operation("defrag", first)


@pytest.mark.soak
def test_up_restarts_a_frozen_leader_and_no_other_member(cluster, machines):
    first, *others = leader_first(machines)
    before = processes(machines, *others)
    with writing(cluster):
        machines.run(first, FREEZE)
        status = cluster.attempt_operation("status").stdout
        assert f"plan: restart {first} (etcd is frozen)" in status
        assert "link" not in status
        cluster.up()
    assert (voters(machines), processes(machines, *others)) == ([*NAMES], before)


@pytest.mark.soak
def test_up_brings_the_quorum_back_if_two_members_are_frozen(cluster, machines):
    etcdctl(machines, "m1", "put before freeze")
    machines.run("m2", FREEZE)
    machines.run("m3", FREEZE)
    assert "restart m2, m3 (etcd is frozen)" in cluster.up()
    assert etcdctl(machines, "m3", "get before")["count"] == 1


@pytest.mark.soak
def test_a_member_whose_start_lasts_is_not_restarted(cluster, machines):
    for name in NAMES:
        machines.run(name, "systemctl stop etcd")
    machines.run("m1", "systemctl start --no-block etcd")  # it is not ready before it has quorum
    assert "frozen" not in cluster.attempt_operation("status").stdout
    before = processes(machines, "m1")
    assert "cannot connect" not in cluster.operation("converge").stderr
    assert processes(machines, "m1") == before


@pytest.mark.soak
def test_the_printed_command_restarts_a_frozen_member(cluster, machines):
    machines.run("m2", FREEZE)
    [fix_option] = json.loads(cluster.attempt_operation("status", "--json").stdout)["members"][1]["fix"]
    machines.run("m2", fix_option["actions"][0]["command"])
    assert "frozen" not in cluster.operation("converge").stderr


@pytest.mark.soak
def test_up_repairs_a_member_whose_host_is_too_slow_for_the_preview(cluster, machines):
    script = r"#!/bin/sh\nsystemctl is-active -q etcd || sleep 11\nexec /usr/bin/df $*\n"
    machines.run("m2", f"systemctl stop etcd; printf '{script}' >/usr/local/bin/df; chmod +x /usr/local/bin/df")
    try:
        printed = cluster.pulumi("up", "--yes")
    finally:
        machines.run("m2", "rm /usr/local/bin/df")
    assert "not checked" not in printed
    assert "m2: the SSH login worked, but 'observe' did not end within 10 s" in printed
    assert voters(machines) == [*NAMES]
