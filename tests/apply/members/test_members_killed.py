"""Runs that change the members are killed at any boundary."""

from contextlib import suppress

import pytest

from tests.helpers.bounds import KILL_STEP
from tests.helpers.desired_states import desired, file_set
from tests.helpers.runs import grown, run
from tests.helpers.world import KilledError, world


@pytest.mark.slow
@pytest.mark.parametrize(("before", "after"), [(1, 3), (3, 5), (5, 3), (3, 1)])
def test_a_killed_change_of_the_members_is_finished_by_the_next_run(before: int, after: int) -> None:
    whole = world(before)
    run(whole)
    start = whole.changes
    grown(whole, after)
    run(whole)
    for cut in range(0, 2 * (whole.changes - start), KILL_STEP):
        place = world(before)
        run(place)
        grown(place, after)
        with pytest.raises(KilledError):
            run(place, cut)
        run(place)
        assert sorted(place.listed) == sorted(target.name for target in place.wanted.members)
        assert not place.learners
        assert all(place.healthy(name) for name in place.listed)


def test_a_member_that_lost_its_disk_is_replaced_wherever_the_run_was_killed() -> None:
    for cut in range(12):
        place = world(3)
        run(place)
        place.machines["m2"].rebuild()
        with suppress(KilledError):
            run(place, cut)
        run(place)
        assert all(place.healthy(name) for name in ("m1", "m2", "m3"))
        assert place.machines["m2"].identity


def test_the_time_limit_of_a_run_allows_for_all_members_that_leave() -> None:
    place = world(7)
    run(place)
    place.wanted = desired(1, file_set("faster"))
    run(place)
    assert list(place.listed) == ["m1"]
