"""What an adoption does if the members differ, if a script fails, or if the last run was interrupted."""

import json
from dataclasses import replace

import pytest

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.ssh.script import Script
from tests.helpers.wrapping import one_line
from tests.walk.commands import UP, command
from tests.walk.etcd import settle
from tests.walk.histories import cluster, configure, killed_when
from tests.walk.program.state import Stack
from tests.walk.script_faults import fail, intercept, once_before, stops
from tests.walk.scripts import Shell
from tests.walk.world import World

ALL = ["m1", "m2", "m3"]


@pytest.fixture
def world() -> World:
    world = cluster()
    configure(world, adopt=world.stack.cluster_id)
    world.stack, world.previous = Stack(2), None
    return world


def stages(world: World) -> dict[str, str]:
    return {name: one.kept.stage for name, one in world.machines.items() if one.kept and one.kept.stage}


def checksum(value: int, revision: int = 9) -> str:
    return json.dumps([{"HashKV": {"header": {"revision": revision}, "hash": value}}])


def answer_hashkv(monkeypatch: pytest.MonkeyPatch, answer, *, is_compacted: bool = False) -> None:
    """Let `answer` give the checksum of each member. A compacted cluster has one only for its newest revision."""

    def hashkv(name: str, script: Script) -> str | None:
        if "hashkv" not in script.values["ARGUMENTS"]:
            return None
        if is_compacted and not script.values["ARGUMENTS"].endswith("--rev=0"):
            raise ScriptError(name, script.name, 1, "etcdserver: mvcc: required revision has been compacted")
        return answer(name)

    intercept(monkeypatch, "adoption_request", hashkv)


@pytest.mark.parametrize("is_compacted", [False, True])
def test_no_member_is_taken_over_if_one_has_other_data(world: World, is_compacted: bool, monkeypatch) -> None:
    answer_hashkv(monkeypatch, lambda name: checksum(8 if name == "m2" else 7), is_compacted=is_compacted)
    before = stops(world)

    refused = command(world, *UP)

    assert (refused.code, stops(world), stages(world)) == (3, before, {})
    assert "Their checksums are: m1 7, m2 8, m3 7. No member was taken over." in one_line(refused.message)


def test_checksums_of_different_revisions_are_read_again(world: World, monkeypatch) -> None:
    late = [checksum(8, revision=10)]
    answer_hashkv(monkeypatch, lambda _: late.pop() if late else checksum(7), is_compacted=True)

    done = command(world, *UP)

    assert (done.code, stages(world)) == (0, dict.fromkeys(ALL, "taken"))
    assert "the members were not at one revision" in done.progress


def test_no_member_is_taken_over_if_the_checksums_cannot_be_read(world: World, monkeypatch) -> None:
    fail(monkeypatch, "adoption_request", "input/output error", request="hashkv")
    before = stops(world)

    failed = command(world, *UP)

    assert (failed.code, stops(world), stages(world)) == (1, before, {})
    assert "input/output error" in failed.message


def test_a_member_is_given_back_if_its_takeover_fails_after_the_stop(world: World, monkeypatch) -> None:
    file_sets = [machine.running for machine in world.machines.values()]
    take_over = Shell._adoption_take_over

    def fail_at_the_end(shell: Shell) -> None:
        take_over(shell)
        shell.machine.stop()
        shell.require(None, "Failed to reload daemon")

    monkeypatch.setattr(Shell, "_adoption_take_over", fail_at_the_end)

    message = one_line(command(world, *UP).message)

    assert "was given back to its former etcd, and is healthy again" in message
    assert "Failed to reload daemon" in message
    assert ([machine.running for machine in world.machines.values()], world.serving) == (file_sets, ALL)


def test_a_member_is_not_given_back_while_another_run_has_its_host(world: World, monkeypatch) -> None:
    fail(monkeypatch, "adoption_take_over", "another run has the lock", code=75)
    given_back = fail(monkeypatch, "adoption_give_back", "another run has the lock", code=75)

    failed = command(world, *UP)

    assert (failed.code, given_back, world.serving) == (1, [], ALL)
    assert "another run has the lock" in failed.message


def test_a_healthy_member_is_not_given_back_because_another_one_has_failed(monkeypatch) -> None:
    world = cluster(5)
    configure(world, adopt=world.stack.cluster_id)
    world.stack, world.previous = Stack(2), None
    once_before(monkeypatch, "adoption_take_over", lambda name: world.machines["m4" if name == "m5" else "m5"].stop())

    failed = command(world, *UP)

    assert (failed.code, list(stages(world).values()), len(world.serving)) == (1, ["begun"], 4)
    assert "given back" not in failed.message


def test_a_member_that_votes_again_after_a_killed_run_is_not_restarted(world: World) -> None:
    world = killed_when(stages, world)
    [name] = stages(world)
    before = stops(world)[name]

    assert command(world, *UP).code == 0
    assert (stops(world)[name], stages(world)) == (before, dict.fromkeys(ALL, "taken"))


def test_the_next_run_finishes_giving_a_member_back_before_it_takes_over_any(world: World, monkeypatch) -> None:
    world = killed_when(stages, world)
    [name] = stages(world)
    machine = world.machines[name]
    machine.kept = replace(machine.kept, stage="returning")
    machine.stop()
    settle(world)
    before_takeover = []
    once_before(monkeypatch, "adoption_take_over", lambda _: before_takeover.append((stages(world), world.serving)))

    assert command(world, *UP).code == 0
    assert before_takeover == [({}, ALL)]
    assert stages(world) == dict.fromkeys(ALL, "taken")


def test_a_member_whose_former_etcd_still_runs_is_not_recorded_as_taken_over(world: World, monkeypatch) -> None:
    take_over = Shell._adoption_take_over

    def keep_process(shell: Shell) -> None:
        running = shell.machine.running
        take_over(shell)
        shell.machine.running = running

    monkeypatch.setattr(Shell, "_adoption_take_over", keep_process)

    message = one_line(command(world, *UP).message)

    assert "its former etcd still runs" in message
    assert (stages(world), world.serving) == ({}, ALL)


def test_a_member_with_another_id_than_its_former_etcd_is_given_back(world: World) -> None:
    world = killed_when(stages, world)
    [name] = stages(world)
    machine = world.machines[name]
    machine.kept = replace(machine.kept, record=json.dumps(json.loads(machine.kept.record) | {"member_id": "abc"}))

    failed = command(world, *UP)

    assert "it has another ID than before" in one_line(failed.message)
    assert (failed.code, stages(world), world.serving) == (1, {}, ALL)


def test_no_member_is_stopped_if_an_interrupted_takeover_has_lost_its_record(world: World) -> None:
    world = killed_when(stages, world)
    [name] = stages(world)
    machine = world.machines[name]
    machine.identity, machine.initial = machine.kept.identity, machine.kept.initial
    machine.current = machine.running = machine.kept.file_set
    machine.kept = replace(machine.kept, record="")
    before = stops(world)

    failed = command(world, *UP)

    assert f"the former etcd of {name} does not run any more" in one_line(failed.message)
    assert (failed.code, stops(world), world.serving) == (1, before, ALL)
