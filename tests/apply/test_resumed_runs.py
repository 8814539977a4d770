import json
from contextlib import suppress
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from etcd_cluster.advice.errors import NotHealthyError, OperationError, RefusalError
from etcd_cluster.state.recorded import RolloutOutput
from tests.helpers.bounds import KILL_STEP, bound
from tests.helpers.desired_states import desired, file_set
from tests.helpers.runs import run
from tests.helpers.world import KilledError, World, world


def assert_converged(place: World, output: RolloutOutput) -> None:
    result = json.loads(output.as_json())
    assert set(result["members"]) == set(place.machines)
    for machine in place.machines.values():
        assert machine.identity is not None
        assert machine.initial is not None
        assert 'initial-cluster-state: "existing"' in machine.initial
        assert json.loads(machine.identity)["cluster_id"] == result["cluster_id"]
    assert len({machine.data for machine in place.machines.values()}) == 1


def boundaries(size: int) -> list[int]:
    """All boundaries between two changes of an undisturbed bootstrap."""
    place = world(size)
    run(place)
    return list(range(2 * place.changes))


@pytest.mark.slow
@pytest.mark.parametrize("size", [1, 3, 5])
def test_a_bootstrap_killed_at_any_boundary_is_finished_by_the_next_run(size: int) -> None:
    assert len(boundaries(size)) == 6 * size
    for cut in boundaries(size):
        place = world(size)
        with pytest.raises(KilledError):
            run(place, cut)
        assert_converged(place, run(place))


def test_one_member_of_a_new_cluster_serves_its_peers_before_the_others_start() -> None:
    place = world(3)
    run(place)
    assert place.done[3:6] == [("await_serving", "m1"), ("start", "m2"), ("start", "m3")]


@pytest.mark.slow
def test_a_bootstrap_killed_at_any_two_boundaries_is_finished_by_the_third_run() -> None:
    for first in boundaries(2)[::KILL_STEP]:
        for second in boundaries(2):
            place = world(2)
            for cut in (first, second):
                try:
                    run(place, cut)
                except KilledError:
                    continue
            assert_converged(place, run(place))


def test_a_converged_cluster_is_not_changed() -> None:
    place = world(3)
    first = run(place)
    changes = place.changes
    assert run(place) == replace(first, done=[])
    assert place.changes == changes


def test_a_roll_killed_at_any_boundary_is_finished_by_the_next_run() -> None:
    whole = world(3)
    run(whole)
    before = whole.changes
    whole.wanted = desired(3, file_set("faster"))
    run(whole)
    for cut in range(2 * (whole.changes - before)):
        place = world(3)
        run(place)
        place.wanted = desired(3, file_set("faster"))
        with pytest.raises(KilledError):
            run(place, cut)
        assert_converged(place, run(place))
        assert {machine.running for machine in place.machines.values()} == {file_set("faster").id}


EVENTS = st.tuples(st.integers(0, 40), st.sampled_from(["none", "rebuild", "off", "on", "down"]), st.integers(0, 4))


@pytest.mark.slow
@settings(max_examples=bound(quick=20, full=100), deadline=None)
@given(size=st.sampled_from([1, 2, 3, 5]), events=st.lists(EVENTS, max_size=6))
def test_no_step_is_unsafe_after_any_events_between_killed_runs(size: int, events: list[tuple[int, str, int]]) -> None:
    place = world(size)
    for cut, event, number in events:
        with suppress(KilledError, OperationError):
            run(place, cut)
        happen(place, event, f"m{number % size + 1}")
    for machine in place.machines.values():
        machine.reachable = True
    if any(event == "rebuild" for _, event, _ in events):
        with suppress(RefusalError, NotHealthyError):  # two machines may have lost their data
            assert_converged(place, run(place))
    else:
        assert_converged(place, run(place))


def test_a_bootstrap_that_failed_on_a_bad_setting_is_finished_by_the_next_run() -> None:
    place = world(3, file_set("odd"))
    place.bad_settings = {("m3", "odd")}
    with pytest.raises(NotHealthyError, match="etcd on m3 crashes repeatedly") as failed:
        run(place)
    assert "it crashed" in str(failed.value)
    tokens = {machine.data for machine in place.machines.values() if machine.data}
    place.wanted = desired(3, file_set("even"))
    assert_converged(place, run(place))
    assert {machine.data for machine in place.machines.values()} == tokens


def test_an_unhealthy_new_file_set_is_rolled_back_and_no_other_member_is_changed() -> None:
    place = world(3)
    run(place)
    place.wanted = desired(3, file_set("odd"))
    place.bad_settings = {(name, "odd") for name in place.machines}
    before = len(place.done)
    with pytest.raises(NotHealthyError, match="is healthy again"):
        run(place)
    assert {machine.running for machine in place.machines.values()} == {file_set().id}
    assert len({name for _, name in place.done[before:]}) == 1


def test_an_unhealthy_file_set_of_a_killed_run_is_rolled_back_by_the_next_run() -> None:
    for cut in (1, 2, 3):
        place = world(3)
        run(place)
        place.wanted = desired(3, file_set("odd"))
        place.bad_settings = {(name, "odd") for name in place.machines}
        with suppress(KilledError, NotHealthyError):
            run(place, cut)
        with pytest.raises(NotHealthyError, match="is healthy again"):
            run(place)
        assert {machine.running for machine in place.machines.values()} == {file_set().id}


def test_a_rollback_uses_the_last_good_file_set_and_not_the_previous_one() -> None:
    place = world(3)
    run(place)
    place.bad_settings = {(name, settings) for name in place.machines for settings in ("odd", "odder")}
    place.wanted = desired(3, file_set("odd"))
    with pytest.raises(KilledError):
        run(place, 1)
    place.wanted = desired(3, file_set("odder"))
    with pytest.raises(NotHealthyError, match="was rolled back, and is healthy again"):
        run(place)
    assert {machine.current for machine in place.machines.values()} == {file_set().id}


def test_the_leader_is_rolled_last_and_leadership_moves_before() -> None:
    place = world(3)
    run(place)
    place.wanted = desired(3, file_set("faster"))
    before = len(place.done)
    run(place)
    rolled = [("switch_file_set", "m2"), ("switch_file_set", "m3"), ("etcdctl", "m1"), ("switch_file_set", "m1")]
    assert [done for done in place.done[before:] if done[0] != "mark_last_good"] == rolled


def test_no_cluster_is_bootstrapped_while_a_host_is_unreachable() -> None:
    place = world(3)
    place.machines["m2"].reachable = False
    with pytest.raises(RefusalError, match="m2: switched off"):
        run(place)
    assert place.changes == 0


def happen(place: World, event: str, name: str) -> None:
    machine = place.machines[name]
    match event:
        case "rebuild":
            machine.rebuild()
        case "off":
            machine.reachable, machine.running = False, None
        case "on":
            machine.reachable = True
        case "down":
            machine.wanted, machine.running = False, None
