"""Members whose hosts reject the SSH login keep their vote, and a host with a failed disk can be given up."""

import json
import re
from collections.abc import Iterator
from dataclasses import replace

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.members import etcdctl, named, processes, set_members, voters, wait_until
from tests.engine.helpers.screens import shown, status
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.released import V0_9_0, checkout
from tests.helpers.wrapping import one_line
from tests.soak.hosts import BREAK_LOGIN, MAKE_READ_ONLY, REPAIR_LOGIN

pytestmark = pytest.mark.soak

NAMES = ("m1", "m2", "m3")
SETTINGS = {"heartbeat_interval": "400ms", "election_timeout": "4s"}  # load starts no election
DESTRUCTIVE = re.compile("restore|from a backup|another host|lost for good")
RESTORE = ("restore", "--yes", "--from", "m1", "--lost", "m2,m3")


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("nologin", 5) as those:
        yield replace(those, by_console=True)


@pytest.fixture
def three(stack: Stack, machines: Machines) -> Stack:
    """The configuration of three members. No run has used it."""
    set_members(stack, machines, named(*NAMES))
    stack.configure({"settings": SETTINGS, "limits": {"connect": "3s"}})
    return stack


def create(stack: Stack, machines: Machines) -> None:
    stack.up()
    etcdctl(machines, "m1", "put kept always")


def run_on(machines: Machines, command: str, *names: str) -> None:
    for name in names:
        machines.run(name, command)


def move(stack: Stack, machines: Machines, **places: str) -> None:
    """Put these members on other machines."""
    hosts = machines.config("test")["members"]
    stack.configure({"members": {name: hosts[places.get(name, name)] for name in NAMES}})


def votes(stack: Stack) -> list[str]:
    return [member["vote"] for member in json.loads(stack.attempt_operation("status", "--json").stdout)["members"]]


def assert_healthy(stack: Stack, machines: Machines, machine: str) -> None:
    stack.operation("status")
    assert voters(machines, machine) == list(NAMES)
    assert machines.run(machine, "etcdctl get kept --print-value-only") == "always\n"


def tell_the_truth_and_replace_no_voter(stack: Stack, machines: Machines) -> None:
    before = processes(machines, *NAMES)
    screen = one_line(status(stack))
    assert "3 of 3 members serving (m2, m3 not checked)" in screen
    assert not DESTRUCTIVE.search(screen)
    assert votes(stack) == ["votes"] * 3

    move(stack, machines, m2="m4", m3="m5")
    assert "m2 cannot leave yet" in shown(stack.failed_up())
    assert processes(machines, *NAMES) == before
    move(stack, machines)
    stack.pulumi("preview", "--expect-no-changes")


def start_the_stopped_member_instead_of_a_second_cluster(stack: Stack, machines: Machines) -> None:
    machines.run("m1", "systemctl stop etcd")
    machines.run("m2", "timeout 60 sh -c 'until etcdctl get anything; do sleep 1; done'")  # m1 may have led
    screen = one_line(status(stack))
    assert "That run starts m1" in screen
    assert not DESTRUCTIVE.search(screen)

    refused = stack.attempt_operation(*RESTORE)
    assert (refused.returncode, "etcd may still run on m2, m3" in refused.stderr) == (3, True), refused.stderr
    stack.up()
    assert voters(machines) == list(NAMES)


def test_two_members_whose_hosts_reject_the_key_are_neither_replaced_nor_left_out(three: Stack, machines) -> None:
    create(three, machines)
    run_on(machines, BREAK_LOGIN["rejects the key"], "m2", "m3")
    tell_the_truth_and_replace_no_voter(three, machines)
    start_the_stopped_member_instead_of_a_second_cluster(three, machines)

    machines.run("m1", BREAK_LOGIN["rejects the key"])
    screen = one_line(status(three))
    assert ("etcd accepts connections, but" in screen, DESTRUCTIVE.search(screen)) == (True, None)

    run_on(machines, REPAIR_LOGIN, *NAMES)
    move(three, machines, m2="m4", m3="m5")
    three.up()
    assert_healthy(three, machines, "m5")


def test_voters_leave_before_their_uninstall_in_a_replacement_that_the_last_release_began(
    three: Stack, machines: Machines, tmp_path_factory: pytest.TempPathFactory
) -> None:
    three.program = checkout(tmp_path_factory.mktemp("released"), V0_9_0)
    create(three, machines)
    run_on(machines, BREAK_LOGIN["rejects the key"], "m2", "m3")
    move(three, machines, m2="m4", m3="m5")
    assert "no access to the host" in three.failed_up()
    three.program = PROJECT
    assert "cannot leave yet" in shown(three.failed_up())
    run_on(machines, REPAIR_LOGIN, "m2", "m3")

    output = three.up()

    assert "m2 may still be a member, so it must leave first" in output
    assert_healthy(three, machines, "m5")
    run_on(machines, "test ! -e /opt/etcd/current", "m2", "m3")


def test_hosts_with_failed_disks_are_replaced_although_sshd_answers(three: Stack, machines: Machines) -> None:
    create(three, machines)
    places = {}
    for name, successor, fault in (("m2", "m4", "rejects the key"), ("m3", "m5", "closes connections")):
        machines.run(name, f"systemctl stop etcd; {BREAK_LOGIN[fault]}")
        machines.run("m1", "timeout 60 sh -c 'until etcdctl get anything; do sleep 1; done'")
        assert f"write `address` and `host_key` of another host for {name}" in one_line(status(three))
        assert votes(three)[NAMES.index(name)] == "down"
        places[name] = successor
        move(three, machines, **places)

        assert f"which still has the keys of {name}" in one_line(three.up())

        assert_healthy(three, machines, successor)


def test_a_restore_leaves_out_a_host_with_a_read_only_disk(three: Stack, machines: Machines) -> None:
    create(three, machines)
    lab("machines", "kill", "--set", machines.name, "m3")
    machines.run("m2", f"systemctl stop etcd; {MAKE_READ_ONLY}; systemctl start --no-block etcd")
    wait_until("the restore is offered", lambda: "restore --from m1 --lost m2,m3" in status(three))

    three.operation(*RESTORE)

    assert "of another host for m3" in one_line(status(three))
    move(three, machines, m2="m4", m3="m5")
    three.up()
    assert_healthy(three, machines, "m4")
