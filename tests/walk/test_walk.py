"""Seeded histories that cross all features. WALKS=1000 runs more of them, SEED=17 repeats one."""

import pytest

from tests.helpers.bounds import walk_seeds
from tests.walk import events
from tests.walk.configuration import CLIENT_HOSTS, Hardware
from tests.walk.states import seen_states
from tests.walk.walk import walk

SEEDS = walk_seeds(quick=8, full=80)


@pytest.mark.slow
def test_no_command_breaks_a_law_and_the_advice_leads_out_of_every_state(capsys: pytest.CaptureFixture[str]) -> None:
    seen_states.clear()
    solved = set()
    for seed in SEEDS:
        walk(seed, solved)
    with capsys.disabled():
        print(f"\n{len(SEEDS)} walks, {len(seen_states)} states, {len(solved)} ways out")  # noqa: T201
    assert len(solved) >= len(SEEDS), "the walks end too early"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("weights", "keys"),
    [
        (events.EVENTS | {events.what_happens_to_data_changes: 20, events.pulumi_destroy: 10}, {}),
        (events.EVENTS | {events.the_networks_change: 20}, {"clients": CLIENT_HOSTS}),
        (events.on_vms(events.EVENTS) | {events.the_protection_changes: 20}, {"vms": Hardware()}),
        (events.EVENTS | {events.the_cluster_is_taken_out_of_its_program: 20}, {}),
    ],
    ids=["on_leave", "client_networks", "protect_data", "removal"],
)
def test_the_laws_hold_for_a_cluster_whose_keys_are_arguments_in_a_program(weights: dict, keys: dict) -> None:
    solved = set()
    for seed in SEEDS[: max(1, len(SEEDS) // 8)]:
        walk(seed, solved, weights, in_program=True, **keys)
