"""A member is removed by its address, so the one that has its name now keeps running."""

import asyncio

from etcd_cluster.apply.members.removal import remove_member
from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.cluster import observe
from tests.helpers.desired_states import desired
from tests.helpers.runs import run
from tests.helpers.world import world


def test_the_host_that_has_the_name_of_a_removed_member_is_not_stopped() -> None:
    place = world(4)
    run(place)
    place.done.clear()
    observation = asyncio.run(observe(desired(3), place))
    previous = copy_with(observation.member_list[-1], name="m2")  # at the address of m4

    asyncio.run(remove_member(previous, observation["m1"], observation, desired(3), place))

    assert (list(place.listed), place.up()) == (["m1", "m2", "m3"], ["m1", "m2", "m3"])
    assert "stop" not in dict(place.done)
