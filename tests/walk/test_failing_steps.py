"""If a step on one member fails, the run stops no other member, and says what has happened."""

import pytest

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.advice.faults import Fault
from etcd_cluster.ssh.script import Script
from tests.helpers.wrapping import one_line
from tests.walk import hosts, observed
from tests.walk.commands import UP, command
from tests.walk.configuration import NAMES, Configuration, Declared
from tests.walk.etcd import settle
from tests.walk.histories import add_m4, cluster, configure, delete_data, fill_database, killed_when
from tests.walk.script_faults import fail, intercept, once_before, stops, typed
from tests.walk.scripts import Shell
from tests.walk.world import World

ALL = ["m1", "m2", "m3"]


def test_no_member_is_upgraded_if_its_data_cannot_be_checked_for_v2_keys(monkeypatch) -> None:
    world = cluster(version="3.5.37")
    configure(world, version="3.6.20")
    fail(monkeypatch, "check_v2store", "input/output error", code=66)
    before = stops(world)

    failed = command(world, *UP)

    assert (failed.code, stops(world)) == (1, before)
    assert "input/output error" in failed.message
    assert "cannot read the data" not in failed.message


def test_a_member_that_keeps_its_previous_process_does_not_count_as_changed(monkeypatch) -> None:
    world = cluster()
    configure(world, settings="other")
    switched = []

    def switch_without_restart(shell: Shell) -> None:
        switched.append(shell.name)
        shell.machine.current = shell.require_file_set()

    monkeypatch.setattr(Shell, "_switch_file_set", switch_without_restart)

    failed = command(world, *UP)

    assert (failed.code, len(switched), world.serving) == (1, 1, ALL)
    assert "it still runs its previous file set" in one_line(failed.message)
    assert {world.machines[name].last_good.settings for name in ALL} == {"plain-2"}


def test_a_promotion_that_etcd_rejects_for_good_is_not_repeated(monkeypatch) -> None:
    world = cluster()
    add_m4(world)
    attempts = fail(monkeypatch, "etcdctl", "Error: etcdserver: member not found", request="member promote")

    failed = command(world, *UP)

    assert (failed.code, len(attempts), world.serving) == (1, 1, ALL)
    assert "member not found" in failed.message


def test_a_learner_that_etcd_does_not_promote_yet_stays_a_learner_until_the_next_run(monkeypatch) -> None:
    world = cluster()
    add_m4(world)
    with monkeypatch.context() as patch:
        fail(patch, "etcdctl", '{"ts":"12:00:01"}\nError: etcdserver: unhealthy cluster', request="member promote")
        failed = command(world, *UP)

    assert "m4 cannot be promoted to a voter: 0 MiB received; etcdserver: unhealthy cluster." in one_line(
        failed.message
    )
    assert world.cluster_of("m4").entries["m4"].learner
    assert (command(world, *UP).code, world.serving) == (0, [*ALL, "m4"])


def test_with_authentication_a_learner_is_promoted_by_a_leader_that_leaves() -> None:
    world = cluster(authentication=True)
    leader = world.cluster_of("m1").leader
    world.machines[leader].power = "silent"
    add_m4(world)
    world.configuration = world.configuration.without(leader)

    command(world, *UP)

    assert "m4" in world.serving


def test_the_files_of_a_running_member_get_their_owner_back_without_a_restart() -> None:
    world = cluster()
    world.machines["m2"].wrong_owner = True
    before = stops(world)
    printed = observed.printed
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(observed, "printed", lambda values: printed(values | {"runs_as": "etcd"}))
        assert command(world, *UP).code == 0
    assert (world.machines["m2"].wrong_owner, stops(world)) == (False, before)


def test_free_space_deletes_no_history_if_the_snapshot_before_it_fails(monkeypatch) -> None:
    world = cluster()
    fill_database(world)
    settle(world)
    size = world.cluster_of("m1").size
    fail(monkeypatch, "snapshot", "input/output error")

    failed = command(world, "free-space")

    assert (failed.code, world.cluster_of("m1").size) == (1, size)
    assert "input/output error" in failed.message
    assert "IN USE" not in failed.message


def test_free_space_says_how_to_do_without_a_snapshot_that_does_not_fit_on_the_disk(monkeypatch) -> None:
    def no_space(name: str, script: Script) -> None:
        fault = Fault("no_space_for_snapshot", {"needed": "9000000", "free": "0", "path": "/opt/etcd/snapshots"})
        raise ScriptError(name, script.name, 66, str(fault), fault)

    world = cluster()
    fill_database(world)
    settle(world)
    size = world.cluster_of("m1").size
    intercept(monkeypatch, "snapshot", no_space)

    failed = command(world, "free-space")

    assert (failed.code, world.cluster_of("m1").size) == (1, size)
    assert "IN USE" in failed.message


def test_a_member_that_becomes_the_leader_during_a_backup_is_not_rebooted_as_the_leader(monkeypatch) -> None:
    world, leaders = cluster(), []
    assert world.cluster_of("m2").leader != "m2"
    busy = ["backup"]

    def elect_m2(*_: object) -> str:
        if busy:
            world.cluster_of("m2").leader = "m2"
        return busy.pop() if busy else ""

    intercept(monkeypatch, "is_busy", elect_m2)
    once_before(monkeypatch, "reboot", lambda name: leaders.append(world.cluster_of(name).leader))

    code, output = typed(world, "reboot", "m2")

    assert (code, world.machines["m2"].boots, world.serving) == (0, 1, ALL), output
    assert "m2 has become the leader" in output
    assert leaders in (["m1"], ["m3"])


def test_no_other_host_is_rebooted_while_one_hangs_in_its_shutdown(monkeypatch) -> None:
    world = cluster()
    monkeypatch.setattr(Shell, "_reboot", Shell._stop)
    monkeypatch.setattr(hosts, "SLEEP", 1000)

    failed = command(world, "reboot")

    assert (failed.code, len(world.serving)) == (1, 2), failed.message
    assert "etcd has stopped, and its host shuts down" in one_line(failed.message)


def test_a_run_ends_without_a_restart_of_the_leader_if_leadership_does_not_move(monkeypatch) -> None:
    world = cluster()
    leader = world.cluster_of("m1").leader
    before = stops(world)[leader]
    configure(world, settings="other")
    intercept(monkeypatch, "etcdctl", lambda _, script: "" if "move-leader" in script.values["ARGUMENTS"] else None)

    failed = command(world, *UP)

    assert (failed.code, stops(world)[leader], world.serving) == (1, before, ALL)
    assert "the plan is not empty after more steps than a change needs" in failed.message


def test_the_check_of_a_rotation_restarts_no_member_while_a_link_is_broken(monkeypatch) -> None:
    world = cluster()
    configure(world, generation=2)
    assert [command(world, *UP).code for _ in range(2)] == [0, 0]
    before = stops(world)
    intercept(monkeypatch, "try_links", lambda _, script: script.values["TARGETS"].split()[0])

    refused = command(world, *UP, "--skip-preview")

    assert (refused.code, stops(world), world.stack.completed.phase) == (3, before, "sign"), refused.message
    assert "is not interrupted" in one_line(refused.message)


def test_an_unfinished_bootstrap_that_has_lost_data_needs_every_host_before_it_is_given_up() -> None:
    world = killed_when(lambda now: len(now.serving) == 3, World(Configuration(tuple(map(Declared, NAMES[:3])))))
    delete_data(world, "m1")
    world.machines["m3"].power = "silent"
    settle(world)

    refused = command(world, *UP, "--skip-preview")

    assert refused.code == 3
    assert "When every host answers, the refusal lists the steps that keep the data" in one_line(refused.message)


def test_no_member_restarts_while_the_only_one_that_can_cancel_a_downgrade_is_cut_off(monkeypatch) -> None:
    def not_downgraded(now: World) -> list[str]:
        return [name for name in now.serving if now.machines[name].running.release != "3.5.40"]

    world = cluster()
    configure(world, version="3.5.40", downgrade="3.5")
    world = killed_when(lambda now: len(not_downgraded(now)) == 1, world)
    [last], before, observe = not_downgraded(world), stops(world), Shell._observe
    configure(world, version="3.6.20", downgrade="", settings="other")

    def observe_cut_off(shell: Shell) -> str:
        seen = world.copy()
        if shell.name == last:
            seen.cluster_of(last).joined = ()
        return observe(Shell(seen, shell.name, shell.script))

    monkeypatch.setattr(Shell, "_observe", observe_cut_off)

    failed = command(world, *UP)

    assert "cancel the downgrade to etcd 3.5" in failed.progress
    assert f"no member that can take this request ({last}) has quorum" in failed.message
    assert (failed.code, stops(world), world.cluster_of(last).downgrade) == (1, before, 5)
