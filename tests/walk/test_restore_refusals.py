"""A restore that cannot go on stops no member, and one that has begun says how to end it."""

import io
import os
import sys
from collections.abc import Callable, Iterator

import pytest

from etcd_cluster.advice.actions import Again, MoveAway
from tests.helpers.wrapping import one_line
from tests.walk.accounts import change_users
from tests.walk.commands import UP, Outcome, command
from tests.walk.etcd import settle
from tests.walk.events import enable_by_hand
from tests.walk.histories import (
    add_m4,
    assert_leads_out,
    cluster,
    damage_data,
    delete_data,
    delete_user,
    killed_when,
    lose_host,
    remove_m1,
)
from tests.walk.script_faults import fail, intercept, once_before, stops, typed, without_writes
from tests.walk.world import Machine, Restore, World

ALL = ["m1", "m2", "m3"]
FROM_M1 = ("restore", "--yes", "--from", "m1")
ABORT = ("restore", "--yes", "--abort")


def without_change(world: World, *line: str, code: int = 3) -> Outcome:
    """Run a command that must exit with this code, stop no member, and leave no file on any host."""
    before = world.copy()
    outcome = command(world, *line)
    assert (outcome.code, stops(world)) == (code, stops(before)), outcome.message
    assert without_writes(world) == without_writes(before)
    return outcome


def added_options(outcome: Outcome) -> list[tuple[str, ...]]:
    return [action.add for option in outcome.fix for action in option.actions if isinstance(action, Again)]


def test_a_cluster_without_backups_has_no_latest_one() -> None:
    refused = without_change(cluster(backup=False), "restore", "--yes", "--from", "latest")
    assert "c has no backup store" in refused.message


@pytest.mark.parametrize("backup", [True, False])
def test_a_member_without_data_is_no_source(backup: bool) -> None:
    world = cluster(backup=backup)
    delete_data(world, "m1")
    settle(world)
    refused = without_change(world, *FROM_M1)
    assert "m1 cannot save a snapshot: its host has no data" in refused.message
    assert (("--from", "latest") in added_options(refused)) == backup


def test_a_snapshot_that_cannot_be_saved_leads_to_other_sources() -> None:
    world = cluster()
    damage_data(world, "m1")
    settle(world)
    failed = without_change(world, *FROM_M1, code=1)
    assert added_options(failed) == [("--from", "m2"), ("--from", "latest")]


def test_the_data_of_a_member_whose_files_have_the_wrong_owner_is_restored() -> None:
    world = cluster(1)
    writes = world.machines["m1"].data.writes
    delete_user(world, "m1")
    world.machines["m1"].has_user = True  # somebody has created it again, with another ID
    settle(world)

    done = command(world, *FROM_M1)

    assert "the user etcd must own its files for that" in done.progress
    assert (done.code, world.serving, world.machines["m1"].data.writes >= writes) == (0, ["m1"], True)


def test_a_host_that_cannot_unpack_the_snapshot_stops_the_restore_before_any_member(monkeypatch) -> None:
    world = cluster()
    fail(monkeypatch, "prepare_restore", "snapshot file integrity check failed")
    assert "snapshot file integrity check failed" in without_change(world, *FROM_M1, code=1).message


def test_a_client_that_the_firewall_cannot_block_prevents_a_restore(monkeypatch) -> None:
    world = cluster()
    socket = '0 0 127.0.0.1:40000 127.0.0.1:2379 users:(("{}",pid=9,fd=3))\n'
    intercept(monkeypatch, "clients", lambda name, _: socket.format("kube-apiserver" if name == "m2" else "etcdctl"))
    refused = without_change(world, *FROM_M1)
    assert refused.message.startswith("kube-apiserver on the host of m2 uses etcd at 127.0.0.1")


def test_a_restore_needs_one_host_that_is_not_lost() -> None:
    world = cluster()
    for name in ALL:
        lose_host(world, name)
    settle(world)
    refused = without_change(world, "restore", "--yes", "--from", "latest", "--lost", "m1,m2,m3")
    assert "a restore needs at least one of the hosts" in refused.message


def test_an_alarm_in_the_snapshot_does_not_keep_the_restored_cluster_from_accepting_writes(monkeypatch) -> None:
    world = cluster()

    def raise_alarm(name: str) -> None:
        world.clusters[world.machines[name].restore.beside.cluster].alarm = True

    once_before(monkeypatch, "replace_data", raise_alarm)
    assert (command(world, *FROM_M1).code, world.serving) == (0, ALL)


@pytest.fixture
def during_question(monkeypatch: pytest.MonkeyPatch) -> Iterator[Callable[[Callable[[], object]], None]]:
    """Lets an event happen while the restore waits for its answer, which then confirms it."""
    pipe = os.pipe()

    def answer_after(event: Callable[[], object]) -> None:
        class Answer(io.StringIO):
            def fileno(self) -> int:
                return pipe[0]

            def readline(self, *_: object) -> str:
                if not self.tell():
                    event()
                return super().readline()

        monkeypatch.setattr(sys, "stdin", Answer("c\nm3\n"))

    yield answer_after
    for descriptor in pipe:
        os.close(descriptor)


def test_a_host_that_fails_during_the_question_stops_the_restore(during_question) -> None:
    world = cluster()
    before = world.copy()
    during_question(lambda: setattr(world.machines["m3"], "power", "silent"))

    code, output = typed(world, "restore", "--from", "m1")

    assert (code, stops(world), world.serving) == (3, stops(before), ALL), output
    assert "a restore needs the hosts of all members" in output
    assert [world.machines[name].restore for name in ("m1", "m2")] == [Restore(), Restore()]


def test_a_restore_does_not_replace_the_data_that_another_one_has_restored_during_the_question(during_question) -> None:
    world, restored = cluster(), []

    def restore() -> None:
        assert command(world, "restore", "--yes", "--from", "m2").code == 0
        restored.append(world.copy())

    during_question(restore)

    code, output = typed(world, "restore", "--from", "m1")

    assert (code, world.machines, world.serving) == (3, restored[0].machines, ALL), output
    assert "another run changed the cluster in the meantime" in output


def unfinished(**keys: object) -> World:
    """Return a cluster whose restore was killed after it had stopped all members."""
    return killed_when(lambda now: all(now.machines[name].restore.begun for name in ALL), cluster(**keys), FROM_M1)


def test_an_abort_does_not_skip_a_host_that_answers() -> None:
    assert (
        "the hosts of m3 answer, so they are not lost" in without_change(unfinished(), *ABORT, "--lost", "m3").message
    )


def test_an_abort_needs_every_host_that_is_not_named_as_lost() -> None:
    world = unfinished()
    lose_host(world, "m3")
    assert ("--lost", "m3") in added_options(without_change(world, *ABORT))


def test_an_abort_returns_no_data_after_a_host_has_failed_on_the_way(monkeypatch) -> None:
    world = unfinished()
    once_before(monkeypatch, "begin_abort", lambda _: setattr(world.machines["m3"], "power", "silent"))

    code, output = typed(world, *ABORT)

    assert (code, "these are unreachable: m3" in output) == (3, True), output
    assert "returned" not in {machine.restore.undo for machine in world.machines.values()}
    world.machines["m3"].power = "on"
    assert (command(world, *ABORT).code, world.serving) == (0, ALL)


def test_an_unfinished_restore_does_not_turn_off_the_configured_authentication() -> None:
    refused = without_change(unfinished(authentication=True), *FROM_M1, "--disable-auth")
    assert "--disable-auth contradicts the configuration, which has authentication on" in refused.message


def test_a_restore_that_most_hosts_have_lost_can_only_be_aborted() -> None:
    world = unfinished()
    data = world.machines["m1"].data
    world.machines |= {"m2": Machine(), "m3": Machine()}

    refused = without_change(world, *FROM_M1)

    assert "m2, m3 lost the restored data, and the other members are not a majority" in one_line(refused.message)
    assert "--abort" in refused.fix[0].actions[0].arguments
    aborted = command(world, *ABORT)
    assert (aborted.code, world.machines["m1"].data, world.is_restoring) == (0, data, False)
    assert "etcd-cluster status" in aborted.message
    assert_leads_out(world)


def test_a_restore_that_has_opened_a_port_is_not_aborted_although_most_hosts_have_lost_it() -> None:
    world = killed_when(lambda now: now.machines["m1"].restore.undo == "impossible", cluster(), FROM_M1)
    world.machines |= {"m2": Machine(), "m3": Machine()}
    settle(world)

    refused = without_change(world, *FROM_M1)

    assert refused.fix[0].actions[0] == MoveAway(members=("m1",), paths=("/opt/etcd/restore",))
    assert_leads_out(world)


def test_a_member_that_was_removed_during_a_restore_gets_the_restored_data_before_it_leaves() -> None:
    world = unfinished()
    remove_m1(world)
    assert command(world, *UP, "--skip-preview").code == 3

    assert (command(world, "restore", "--yes").code, world.serving) == (0, ALL)
    assert (command(world, *UP).code, world.serving) == (0, ["m2", "m3"])


def test_an_unfinished_restore_that_keeps_the_users_of_its_snapshot_does_not_ignore_disable_auth() -> None:
    world = cluster(other_client="")
    for user in ("admin", *(f"{name}-tools" for name in ALL)):
        change_users(world, "m1", f"user add --no-password {user}", f"user grant-role {user} root")
    enable_by_hand(world, "m1")
    settle(world)
    world = killed_when(lambda now: now.is_restoring, world, FROM_M1)

    refused = without_change(world, *FROM_M1, "--disable-auth")

    assert "It keeps authentication on, so --disable-auth cannot apply to it" in one_line(refused.message)


def test_a_restore_is_refused_if_a_host_fails_while_the_snapshot_is_unpacked(monkeypatch) -> None:
    world = cluster()
    before = stops(world)
    once_before(monkeypatch, "prepare_restore", lambda _: world.machines["m3"].set_fault("rejects the key"))
    code, output = typed(world, *FROM_M1)
    assert (code, stops(world)) == (3, before), output
    assert "a restore needs the hosts of all members" in output


def test_a_restore_of_an_earlier_version_that_most_hosts_have_lost_must_be_done_by_hand() -> None:
    world = unfinished()
    world.machines["m1"].restore.undo = ""  # that version kept nothing for an abort
    world.machines |= {"m2": Machine(), "m3": Machine()}

    refused = without_change(world, *FROM_M1)

    assert [action.task for option in refused.fix for action in option.actions] == ["restore_by_hand"]


def test_a_restore_that_no_host_could_start_is_not_called_unfinished(monkeypatch) -> None:
    world = cluster()
    before = stops(world)
    fail(monkeypatch, "begin_restore", "Input/output error")

    failed = command(world, *FROM_M1)

    assert (failed.code, stops(world), world.serving) == (1, before, ALL)
    assert "Input/output error" in failed.message
    assert "not finished" not in one_line(failed.message)


def test_a_removed_member_must_be_configured_again_to_get_the_files_that_a_restore_needs() -> None:
    world = cluster()
    delete_user(world, "m1")
    world.machines["m2"].stop()
    remove_m1(world)
    settle(world)

    refused = without_change(world, "restore", "--yes", "--from", "m3")

    assert "add m1 to the configuration again" in one_line(refused.message).lower()


def test_a_member_that_a_refused_run_has_recorded_as_removed_still_gets_the_restored_data() -> None:
    world = unfinished()
    remove_m1(world)
    add_m4(world)
    world.machines["m1"].power = "silent"  # otherwise the run is refused before it records the new members
    assert command(world, *UP, "--skip-preview").code == 3
    world.machines["m1"].power = "on"

    done = command(world, "restore", "--yes")

    assert (done.code, world.serving, world.is_restoring) == (0, ALL, False), done.message
