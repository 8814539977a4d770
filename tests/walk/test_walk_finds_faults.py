"""The walk finds a dead end again when its repair is taken out of the product."""

from typing import NamedTuple

import pytest

from tests.walk import events
from tests.walk.events import Event
from tests.walk.walk import walk


class Case(NamedTuple):
    """The seed has only this event, so it stays the same when the walk gets new ones."""

    event: Event
    seed: int
    taken_out: dict[str, object]
    finding: str


CASES = {
    "the user etcd does not get its files back": Case(
        events.the_user_is_deleted,
        0,
        {"apply.step.starts_etcd": lambda _: False},
        "law 4",
    ),
    "a host that was reinstalled with its previous key gets no installation": Case(
        events.a_host_is_reinstalled_with_its_key,
        0,
        {"state.inventory.Inventory.missing": lambda *_: ()},
        "law 4: the advice leads in a circle",
    ),
    "a restore does not use the keys of reinstalled hosts": Case(
        events.most_hosts_are_reinstalled,
        0,
        {"stack.logins.with_configured_host_key": lambda member, _: member},
        "law 4: the advice leads in a circle",
    ),
    "the data of a lost stack are moved away without a snapshot": Case(
        events.the_state_is_lost,
        0,
        {"plan.refusals._save_and_restore": lambda *_: ((), ()), "plan.planner.adoption_options": lambda *_: ()},
        "law 3: the advice has lost writes",
    ),
    "a disk that is not mounted is not named": Case(
        events.a_disk_is_not_mounted,
        0,
        {"state.causes.mount_cause": lambda _: None, "advice.faults.mount_fix": lambda *_: ()},
        "law 4",
    ),
    "the plan waits for damaged data": Case(
        events.data_are_damaged,
        0,
        {
            "plan.rollout.rollout.damage_cause": lambda *_: None,
            "plan.preview.preview._issues_for_a_person": lambda *_: [],
        },
        "law 4: the plan is to wait",
    ),
    "hosts of another stack are not recognised": Case(
        events.the_state_is_lost,
        0,
        {"state.observed.Observation.foreign_hosts": lambda *_: ()},
        "law 1",
    ),
    "a stopped member counts as healthy": Case(
        events.etcd_is_stopped,
        0,
        {"state.health._cause": lambda *_: None, "plan.rollout.rollout.can_start": lambda *_: False},
        "law 2",
    ),
}


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_the_walk_passes_with_the_repair_and_fails_without_it(case: Case, monkeypatch: pytest.MonkeyPatch) -> None:
    walk(case.seed, set(), {case.event: 1})
    for name, stand_in in case.taken_out.items():
        monkeypatch.setattr(f"etcd_cluster.{name}", stand_in)
    with pytest.raises(AssertionError, match=f"^seed {case.seed}: {case.finding}.*\\n(.*\\n)*history:"):
        walk(case.seed, set(), {case.event: 1})
