"""A member whose host cannot be read may still vote, so nothing stops, replaces or abandons it."""

import json

import pytest

from etcd_cluster.advice.actions import BringBack, Command, ReplaceHosts, SwitchOff
from etcd_cluster.cli.restore import command as restore_command
from etcd_cluster.observe import votes
from tests.walk.administrator import lead_out
from tests.walk.commands import STATUS, UP, Outcome, command, ending
from tests.walk.configuration import Hardware
from tests.walk.etcd import settle
from tests.walk.events import NETWORKS, write_successor
from tests.walk.histories import assert_leads_out, cluster, configure, delete_data, edit_state, killed_when, lose_host
from tests.walk.world import LOGIN_FAULTS, READ_ONLY, Machine, Shift, World

REJECTS, _, CLOSES, SLOW = LOGIN_FAULTS
ALL = ["m1", "m2", "m3"]
RESTORE = ("restore", "--yes", "--from", "m1", "--lost", "m2,m3")
REFUSED = 3


def failing_logins(fault: str, *names: str, size: int = 3, **keys: object) -> World:
    world = cluster(size, **keys)
    for name in names:
        world.machines[name].set_fault(fault)
    return world


def stop(world: World, *names: str) -> None:
    for name in names:
        world.machines[name].stop()
    settle(world)


def fail_disk(world: World, name: str, fault: str) -> None:
    world.machines[name].set_fault(fault)
    world.machines[name].is_beyond_repair = True
    stop(world, name)


def votes_in_status(world: World) -> list[str]:
    _, output = ending(world, *STATUS, "--stack", "s")
    return [member["vote"] for member in json.loads(output)["members"]]


def gives_up_hosts(outcome: Outcome) -> bool:
    fixes = (outcome.fix, *outcome.repairs.values())
    actions = [action for fix in fixes for option in fix for action in option.actions]
    return any(isinstance(action, ReplaceHosts | Command) or "backup" in str(action) for action in actions)


@pytest.mark.parametrize("fault", LOGIN_FAULTS)
def test_status_says_that_members_serve_although_their_logins_fail(fault: str) -> None:
    world = failing_logins(fault, "m2", "m3")

    code, output = ending(world, "status", "--stack", "s")

    assert (code, votes_in_status(world)) == (4, ["votes"] * 3)
    assert "c: 3 of 3 members serving (m2, m3 not checked), leader m1" in output
    assert "etcd serves clients, but" in output
    assert "UNHEALTHY" not in output
    assert not gives_up_hosts(command(world, *STATUS))
    assert_leads_out(world)


@pytest.mark.parametrize("fault", LOGIN_FAULTS)
def test_an_open_client_port_prevents_destructive_advice_if_no_host_is_read(fault: str) -> None:
    world = failing_logins(fault, *ALL)

    assert votes_in_status(world) == ["unknown"] * 3
    assert not gives_up_hosts(command(world, *STATUS))


def test_hosts_that_answer_are_not_given_up_although_nothing_is_known_of_their_members() -> None:
    world = failing_logins(REJECTS, *ALL, networks=NETWORKS)

    [bring_back] = command(world, *STATUS).fix

    assert bring_back.actions[0] == BringBack(members=tuple(ALL))
    for name in ALL:
        world.machines[name].power = "off"
    [_, give_up] = command(world, *STATUS).fix
    assert give_up.actions[0] == SwitchOff(members=tuple(ALL))


def test_a_healthy_cluster_is_not_asked_about_votes(monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster()
    monkeypatch.delattr(votes, "_ask_about")

    assert [command(world, *line).code for line in (STATUS, UP)] == [0, 0]
    assert votes_in_status(world) == ["votes"] * 3


@pytest.mark.parametrize("fault", LOGIN_FAULTS)
def test_two_voters_move_only_when_their_logins_work_again(fault: str) -> None:
    world = failing_logins(fault, "m2", "m3")
    write_successor(world, "m2")
    write_successor(world, "m3")

    assert (command(world, *UP).code, world.serving) == (REFUSED, ALL)

    for machine in world.machines.values():
        machine.set_fault("")
    assert (command(world, *UP).code, world.serving, world.successors) == (0, ALL, {})


@pytest.mark.parametrize("fault", LOGIN_FAULTS)
def test_a_single_voter_without_login_leaves_through_its_peers(fault: str) -> None:
    world = failing_logins(fault, "m3")
    write_successor(world, "m3")

    done = command(world, *UP)

    assert (done.code, world.serving, world.successors) == (0, ALL, {})
    assert "etcd was not stopped" in done.progress


def test_the_only_member_is_not_replaced_while_its_host_rejects_the_key() -> None:
    world = failing_logins(REJECTS, "m1", size=1)
    write_successor(world, "m1")

    assert (command(world, *UP).code, world.serving) == (REFUSED, ["m1"])


@pytest.mark.parametrize("size", [2, 3])
def test_vacate_lets_members_leave_whose_leave_an_earlier_run_has_skipped(size: int) -> None:
    """Pulumi does not repeat `leave`, and 0.9.0 has left such states."""
    world = cluster(size)
    for name in ALL[1:size]:
        write_successor(world, name)
        edit_state(world, f"c-{name}-membership", pending_replacement=True)
        edit_state(world, f"c-{name}-lifecycle-shutdown", pending_replacement=size != 2)

    done = command(world, *UP)

    assert (done.code, world.serving, world.successors) == (0, ALL[:size], {})
    assert "m2 may still be a member, so it must leave first" in done.progress


def test_vacate_refuses_with_a_way_out_if_the_member_cannot_leave_any_more() -> None:
    world = cluster()
    write_successor(world, "m2")
    edit_state(world, "c-m2-membership", pending_replacement=True)
    world.shifts = (Shift(0, "m3", REJECTS),)

    assert (command(world, *UP).code, world.serving) == (REFUSED, ALL)
    assert_leads_out(world)


@pytest.mark.parametrize("fault", [REJECTS, CLOSES, READ_ONLY])
def test_a_host_with_a_failed_disk_is_replaced_with_a_warning(fault: str) -> None:
    world = cluster()
    fail_disk(world, "m3", fault)
    assert votes_in_status(world) == ["votes", "votes", "down"]
    assert ReplaceHosts(members=("m3",)) in command(world, *STATUS).fix[-1].actions
    write_successor(world, "m3")

    done = command(world, *UP)

    assert (done.code, world.serving) == (0, ALL)
    assert "etcd was not uninstalled from this host" in done.progress


@pytest.mark.parametrize("fault", LOGIN_FAULTS)
def test_no_restore_leaves_out_members_that_answer(fault: str) -> None:
    world = failing_logins(fault, "m2", "m3")
    stop(world, "m1")

    refused = command(world, *RESTORE)

    assert (refused.code, world.quorums, len(world.clusters)) == (REFUSED, 1, 1)
    assert refused.fix[-1].actions[0] == SwitchOff(members=("m2", "m3"))
    assert (command(world, *UP).code, world.serving) == (0, ALL)


def test_status_offers_to_start_the_stopped_member_if_the_others_serve_without_login() -> None:
    world = failing_logins(REJECTS, "m2", "m3")
    stop(world, "m1")

    status = command(world, *STATUS)

    assert "2 of 3 members serving" in status.message
    assert [option.actions[0].action for option in status.fix] == ["pulumi", "bring_back"]


@pytest.mark.parametrize("line", [UP, ("leave", "m2")])
def test_no_refusal_denies_the_quorum_of_members_without_login(line: tuple[str, ...]) -> None:
    world = failing_logins(REJECTS, "m2", "m3")
    delete_data(world, "m1")
    settle(world)

    refused = command(world, *line)

    assert (refused.code, refused.fix[0].actions[0].action) == (REFUSED, "bring_back")
    assert "without quorum" not in refused.message


@pytest.mark.parametrize("change", ["a lost host comes back", "a member is removed"])
def test_a_restore_checks_the_members_again_after_its_question(change: str, monkeypatch: pytest.MonkeyPatch) -> None:
    world = cluster(5)
    for name in ("m4", "m5"):
        world.machines[name].power = "off"
    stop(world, "m4", "m5")

    def answer(_: object) -> None:
        if change == "a member is removed":
            for machine in world.machines.values():
                machine.files = machine.files.replace("192.0.2.5 m5\n", "")
            return
        world.machines["m4"].power, world.machines["m4"].login = "on", REJECTS
        world.machines["m4"].start()
        settle(world)

    monkeypatch.setattr(restore_command, "ask_for_consent", answer)
    monkeypatch.setattr("etcd_cluster.cli.shared.gate.is_unattended", lambda: False)

    code, _ = ending(world, "restore", "--from", "m1", "--lost", "m4,m5", "--stack", "s")

    assert (code, world.is_restoring) == (REFUSED, False)
    assert not any(machine.restore.prepared for machine in world.machines.values())


def test_a_restore_can_leave_out_a_host_with_a_read_only_disk() -> None:
    world = cluster()
    fail_disk(world, "m2", READ_ONLY)
    lose_host(world, "m3")
    settle(world)
    refused = command(world, "restore", "--yes", "--from", "m1", "--lost", "m3")
    assert (refused.code, refused.fix[-1].actions[0].add) == (REFUSED, ("--lost", "m2,m3"))

    assert command(world, *STATUS).fix[-1].actions[-1].arguments[-2:] == ("--lost", "m2,m3")
    assert "etcd cannot be disabled on m2" in command(world.copy(), *RESTORE).message
    assert_leads_out(world)


@pytest.mark.parametrize("names", [["m1", "m2"], ["m2", "m3"], ALL])
def test_vms_that_are_shut_off_can_be_replaced_although_the_cluster_has_no_quorum(names: list[str]) -> None:
    world = cluster(vms=Hardware())
    for name in names:
        world.machines[name].power = "off"
    stop(world, *names)
    configure(world, vms=Hardware(memory=2), skipped=("domain",))

    done = command(world, *UP)

    assert (done.message, world.serving) == ("", ALL)


def test_an_unread_vm_is_not_deleted_while_it_may_have_the_last_copy() -> None:
    world = cluster(vms=Hardware())
    for name in ("m2", "m3"):
        world.machines[name] = Machine()
    world.machines["m1"].power = "off"
    stop(world, "m1")

    assert ending(world, "leave", "m1", "--stack", "s")[0] == REFUSED


def test_a_run_that_is_killed_after_a_member_has_left_does_not_remove_it_again() -> None:
    world = cluster()
    write_successor(world, "m2")

    world = killed_when(lambda now: now.stack.members["m2"].has_left, world)

    assert "c-m2-membership" in str(world.stack.exported())
    lead_out(world, UP)
