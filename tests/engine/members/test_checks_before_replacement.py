"""No host is given up before a plan has seen all of them, and a host that is off stops only what needs it."""

import re
import shlex
from collections.abc import Iterator

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.access import BACKUP
from tests.engine.helpers.members import etcdctl, listed, named, plan, processes, serials, set_members, voters
from tests.engine.helpers.screens import shown
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

NAMES = ("m1", "m2", "m3")
BOTH = (("preview",), ("up", "--yes", "--skip-preview"))
SETTINGS = {"quota": "16MiB", "heartbeat_interval": "400ms", "election_timeout": "4s"}  # load starts no election
FILL = "for n in $(seq 80); do printf %0500000d | etcdctl put {key} 2>&1 || break; done"


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("oneplan", 5) as those:
        yield those


@pytest.fixture
def three(stack: Stack, machines: Machines) -> Stack:
    """The configuration of three members. No run has used it."""
    set_members(stack, machines, named(*NAMES))
    stack.configure({"settings": SETTINGS, "limits": {"connect": "3s"}})
    return stack


def assert_refused(stack: Stack, message: str) -> None:
    for arguments in BOTH:
        refused = stack.run(*arguments)
        assert (bool(refused.code), message in refused.text, "Traceback" in refused.text) == (True, True, False), (
            refused.text
        )


def switch_m3(machines: Machines, action: str) -> None:
    lab("machines", action, "--set", machines.name, "m3")
    machines.run("m1", "timeout 60 sh -c 'until etcdctl get anything; do sleep 1; done'")  # m3 may have led


def edit_the_members_after_a_first_run_that_fails_at_a_client(stack: Stack, machines: Machines) -> None:
    login = {key: machines.machines[4][key] for key in ("address", "host_key")}
    client = {"hosts": {"m5": login}, "directory": "/etc/app", "check": "test -e /root/ready", "timeout": "2s"}
    stack.configure({"clients": {"app": client}})
    assert "clients.app.check exited with code 1" in stack.failed_up()
    cluster_id = etcdctl(machines, "m1", "put kept always")["header"]["cluster_id"]
    machines.run("m5", "touch /root/ready")
    set_members(stack, machines, named("m4"))
    assert_refused(stack, "Add m1, m2, m3 to the configuration again")
    machines.run("m4", "test ! -e /opt/etcd")
    assert f"{cluster_id:x}" in stack.pulumi("stack", "export", "--show-secrets")
    set_members(stack, machines, named(*NAMES))
    stack.up()
    assert stack.output("cluster_id") == f"{cluster_id:x}"


def paste_a_wrong_host_key(stack: Stack, machines: Machines) -> None:
    before, right = processes(machines, *NAMES), machines.machines[1]["host_key"]
    stack.set_key("members.m2.host_key", machines.machines[3]["host_key"])
    assert_refused(stack, f"etcd-cluster:members.m2.host_key {shlex.quote(right)}")
    assert processes(machines, *NAMES) == before
    stack.set_key("members.m2.host_key", right)
    stack.pulumi("preview", "--expect-no-changes")


def renew_and_free_space_while_a_host_is_off(stack: Stack, machines: Machines) -> None:
    issued, before = serials(machines, *NAMES), processes(machines, "m1", "m2")
    switch_m3(machines, "kill")
    stack.set_key("certificates.leaf.validity", "300d")
    assert "were skipped: m3" in stack.up()
    assert all(set(now).isdisjoint(issued[name]) for name, now in serials(machines, "m1", "m2").items())

    assert "space exceeded" in machines.run("m1", FILL.format(key="same"))
    refused = stack.attempt_operation("free-space")
    assert (refused.returncode, "free-space --allow-interruption" in refused.stderr) == (3, True), refused.stderr
    assert "were skipped: m3" in stack.operation("free-space", "--allow-interruption").stderr
    etcdctl(machines, "m2", "put again possible")
    assert processes(machines, "m1", "m2") == before

    switch_m3(machines, "start")
    assert "were skipped" not in stack.up()
    assert set(serials(machines, "m3")["m3"]).isdisjoint(issued["m3"])
    assert voters(machines) == list(NAMES)


@pytest.mark.soak
def test_a_cluster_outlives_a_failed_first_run_a_wrong_host_key_and_a_host_that_is_off(
    three: Stack, machines: Machines
) -> None:
    edit_the_members_after_a_first_run_that_fails_at_a_client(three, machines)
    paste_a_wrong_host_key(three, machines)
    renew_and_free_space_while_a_host_is_off(three, machines)


@pytest.mark.soak
def test_healthy_members_move_only_to_hosts_that_pass_the_preflight(three: Stack, machines: Machines) -> None:
    three.up()
    before, hosts = processes(machines, *NAMES), machines.config("test")["members"]
    three.configure({"members": {"m1": hosts["m1"], "m2": hosts["m4"], "m3": hosts["m5"]}})
    machines.run("m5", "mv /usr/sbin/nft /root")
    assert_refused(three, "the new host of m3 is not ready")
    assert processes(machines, *NAMES) == before
    machines.run("m5", "mv /root/nft /usr/sbin")
    assert plan(three.pulumi("preview")).startswith("m2 leaves its previous host, then m3 leaves its previous host")
    etcdctl(machines, "m1", "put kept always")
    three.up()
    assert machines.run("m5", "etcdctl get kept --print-value-only") == "always\n"
    assert voters(machines, "m5") == list(NAMES)
    assert f"https://{hosts['m4']['address']}:2380" in str(listed(machines))
    three.pulumi("preview", "--expect-no-changes")


@pytest.mark.soak
def test_backups_begin_and_the_quota_grows_while_a_host_is_off(three: Stack, machines: Machines) -> None:
    lab("restic")
    three.up()
    switch_m3(machines, "kill")
    three.configure({"backup": BACKUP})
    assert "were skipped: m3" in three.pulumi("up", "--yes")
    etcdctl(machines, "m1", "put kept always")
    three.operation("backup")
    lab("release", "3.7.5")
    three.configure({"release": {"version": "3.7.5", "directory": ".cache/release/3.7.5"}})
    assert "all members must be healthy before an upgrade" in three.failed_up()
    three.configure({"release": machines.config("test")["release"]})
    assert "space exceeded" in machines.run("m1", FILL.format(key="key$n"))
    three.set_key("settings.quota", "64MiB")
    assert "converge --allow-interruption" in three.failed_up()
    three.operation("converge", "--allow-interruption")
    etcdctl(machines, "m2", "put again possible")
    switch_m3(machines, "start")
    three.up()
    three.operation("status")
    machines.run("m3", "systemctl is-active etcd-backup.timer")
    three.pulumi("preview", "--expect-no-changes")


@pytest.mark.soak
def test_a_member_moves_after_the_printed_start_of_another(three: Stack, machines: Machines) -> None:
    three.up()
    hosts = machines.config("test")["members"]
    machines.run("m3", "systemctl stop etcd")
    three.configure({"members": {"m1": hosts["m1"], "m2": hosts["m4"], "m3": hosts["m3"]}})
    [start] = re.findall(r"on m3, run as root: (.+?) Then run", one_line(shown(three.failed_up())))
    machines.run("m3", start)
    three.up()
    assert voters(machines, "m4") == list(NAMES)
