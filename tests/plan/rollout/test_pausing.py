"""A change pauses after its first members."""

import asyncio

from etcd_cluster.apply.converge import converge
from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.planner import plan
from etcd_cluster.plan.steps import Pause, Plan, Refusal, Roll, WaitHealthy
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation
from tests.helpers.desired_states import desired, file_set
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed
from tests.helpers.runs import at

NEW = file_set("faster")


def configured(size: int, pause_after: int, wanted: str = "faster", credentials: str = "leaf") -> Desired:
    made = file_set(wanted, credentials=credentials)
    return copy_with(desired(size, made), pause_after=pause_after)


def having(size: int, *names: str) -> Observation:
    """A healthy cluster in which these members have the new file set."""
    seen, _ = confirmed(size)
    for name in names:
        seen = changed(seen, name, current=NEW.id, settings=NEW.settings, current_restart=NEW.restart)
        seen = changed(seen, name, last_good=NEW.id, running=NEW.id, restart=NEW.restart)
    return seen


def steps(seen: Observation, wanted: Desired) -> Plan:
    told = plan(seen, wanted)
    assert not isinstance(told, Refusal)
    return told


def rolled(told: Plan) -> list[str]:
    return [step.members[0] for step in told if isinstance(step, Roll)]


def test_pause_after_is_the_number_of_members_that_change_before_the_pause() -> None:
    told = steps(having(5), configured(5, 2))
    assert rolled(told) == ["m2", "m3"]
    assert told[-1].members == ("m1", "m4", "m5")
    assert isinstance(told[-1], Pause)
    assert [type(step) for step in steps(having(5, "m2", "m3"), configured(5, 2))] == [Pause]


def test_a_higher_number_changes_more_members_and_zero_changes_all() -> None:
    assert rolled(steps(having(5, "m2"), configured(5, 2))) == ["m3"]
    assert rolled(steps(having(5, "m2"), configured(5, 0))) == ["m3", "m4", "m5", "m1"]


def test_no_member_waits_if_a_majority_has_the_desired_file_set() -> None:
    assert rolled(steps(having(5, "m1", "m2", "m3"), configured(5, 1))) == ["m4", "m5"]
    assert rolled(steps(having(5, "m2"), configured(5, 1, wanted="plain"))) == ["m2"], (
        "a return to the previous file set does not pause"
    )


def test_a_change_without_restarts_does_not_pause() -> None:
    told = steps(having(3), configured(3, 1, wanted="plain", credentials="renewed"))
    assert rolled(told) == ["m2", "m3", "m1"]


def test_unhealthy_members_change_first_and_waiting_members_must_be_healthy() -> None:
    down = {"status": None, "entries": None}
    assert rolled(steps(changed(having(3), "m3", **down), configured(3, 1))) == ["m3"]
    told = steps(changed(having(3, "m2"), "m3", **down), configured(3, 1))
    assert [type(step) for step in told] == [WaitHealthy, Pause]


def test_a_change_pauses_until_pause_after_is_removed() -> None:
    place = at("3.6.14")
    paused = copy_with(desired(3, file_set(release="3.6.16")), pause_after=1)

    def running() -> int:
        return [machine.running for machine in place.machines.values()].count(file_set(release="3.6.16").id)

    for _ in range(2):
        assert [*asyncio.run(converge(paused, place)).waiting] == ["m1", "m3"]
        assert running() == 1
    asyncio.run(converge(copy_with(desired(3, file_set(release="3.6.14")), pause_after=1), place))
    assert running() == 0, "a return to the previous file set does not pause"
    asyncio.run(converge(paused, place))
    assert not asyncio.run(converge(copy_with(paused, pause_after=0), place)).waiting
    assert running() == 3
